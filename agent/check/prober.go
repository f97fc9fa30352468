package check

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Prober runs the probes of one round, within probe.Notes.Run. Its error is a failure with a reason for the user, such as "connection
// refused".
//
// It returns when the context is done. The context's deadline is the check's timeout. It is called concurrently, but only
// once at a time for the same check.
type Prober interface {
	Server(ctx context.Context, check probe.ServerCheck) error
	Script(ctx context.Context, script spec.CheckScript) error
}

// AlwaysHealthy is a Prober that sends nothing and finds everything healthy, for the memory data plane.
type AlwaysHealthy struct{}

// Server implements Prober.
func (AlwaysHealthy) Server(context.Context, probe.ServerCheck) error { return nil }

// Script implements Prober.
func (AlwaysHealthy) Script(context.Context, spec.CheckScript) error { return nil }
