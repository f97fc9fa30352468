package daemon

import (
	"context"
	"log/slog"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// BeginAnew is the former name of RestoreEmpty.
//
// Deprecated: Use [RestoreEmpty].
func BeginAnew(c config.Config) (before string, err error) { return RestoreEmpty(c) }

// Succeed is the former name of NewSuccessor.
//
// Deprecated: Use [NewSuccessor].
func Succeed(ctx context.Context, c config.Config, version string, log *slog.Logger, from *handover.Predecessor) (*Agent, error) {
	return NewSuccessor(ctx, c, version, log, from)
}

// Seen returns the status of the whole virtual server for a virtual or real server, and Status for any other kind.
//
// Deprecated: Use [Agent.StatusOf], which returns only the status of the object.
func (a *Agent) Seen(ctx context.Context, kind spec.Kind, key string) spec.Status {
	if kind != spec.KindVirtualServer && kind != spec.KindRealServer {
		return a.Status(ctx)
	}
	name, _, _ := strings.Cut(key, "/")
	return a.StatusOf(ctx, spec.KindVirtualServer, name)
}
