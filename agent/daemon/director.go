package daemon

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The methods in this file implement httpapi.Director.

// Check reports the fields of an object that this host cannot support.
func (a *Agent) Check(ctx context.Context, v any) spec.FieldErrors { return a.admitter.Check(ctx, v) }

// Apply applies an object that is in the store, and returns after the kernel was read back. The error concerns only that
// object. The components log failures of other objects, and retry. Without a kind, it applies all objects.
func (a *Agent) Apply(ctx context.Context, kind spec.Kind, key string) error {
	return a.applier.Await(ctx, kind, key)
}

// Status returns the current status.
func (a *Agent) Status(ctx context.Context) spec.Status { return a.reporter.Status(ctx) }

// Measure returns Status without virtual servers, and an iterator over those, sorted by name.
func (a *Agent) Measure(ctx context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus]) {
	return a.reporter.Measure(ctx)
}

// StatusOf returns the part of Status that contains one object. It neither reads the kernel's table nor visits other objects.
func (a *Agent) StatusOf(ctx context.Context, kind spec.Kind, key string) spec.Status {
	return a.reporter.StatusOf(ctx, kind, key)
}

// Refresh reads the kernel's table again, unless that was done a moment ago.
func (a *Agent) Refresh(ctx context.Context) { a.sys.Balancer.Refresh(ctx) }

// Ready reports why the director is not ready, or nil.
func (a *Agent) Ready() error {
	if err := a.sys.Store.Degraded(); err != nil {
		return fmt.Errorf("degraded: %w", err)
	}
	if !a.applier.Started() {
		return errors.New("the stored state is not applied yet")
	}
	return nil
}

// Alive returns if the components still respond, and blocks otherwise.
func (a *Agent) Alive() {
	a.sys.Engine.Status()
	a.sys.Store.Desired()
}

// Warnings returns the warnings that any local user may see, as text. Status has all of them, with their codes.
func (a *Agent) Warnings() []string { return a.reporter.Warnings(report.Local).Strings() }

// WithdrawDelay returns the longest time for which a stop waits after it has withdrawn the anycast addresses.
func (a *Agent) WithdrawDelay() (longest time.Duration) {
	for _, v := range a.sys.Store.Desired().AnycastAddresses {
		longest = max(longest, v.WithdrawDelay.Std())
	}
	return longest
}
