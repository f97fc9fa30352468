package daemon

import (
	"context"
	"errors"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/admit"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/apply"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director implements httpapi.Director. The reporter has its methods that read the status.
type director struct {
	*report.Reporter
	admitter *admit.Admitter
	applier  *apply.Applier
}

// Check reports the fields of an object that this host cannot support.
func (d director) Check(ctx context.Context, v any) spec.FieldErrors { return d.admitter.Check(ctx, v) }

// Apply applies an object that is in the store, and returns after the kernel was read back. The error concerns only that
// object. The components log failures of other objects, and retry. Without a kind, it applies all objects.
func (d director) Apply(ctx context.Context, kind spec.Kind, key string) error {
	return d.applier.Await(ctx, kind, key)
}

// Refresh reads the kernel's table again, unless that was done a moment ago.
func (d director) Refresh(ctx context.Context) { d.Balancer.Refresh(ctx) }

// Ready reports why the director is not ready, or nil.
func (d director) Ready() error {
	if err := d.Store.Degraded(); err != nil {
		return fmt.Errorf("degraded: %w", err)
	}
	if !d.applier.Started() {
		return errors.New("the stored state is not applied yet")
	}
	return nil
}
