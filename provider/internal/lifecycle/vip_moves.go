package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove"
)

// VIPs describes a kind whose addresses can move to another object.
type VIPs[Spec any] struct {
	Of func(Spec) []netip.Addr
	// Attributes are those that have the addresses.
	Attributes []string
	// Keep adds some addresses of the previous spec to a planned one, and Drop removes them again.
	Keep func(planned, previous Spec, vips []netip.Addr) Spec
	Drop func(v Spec, vips []netip.Addr) Spec
}

// planMoves announces the VIPs that a change takes or gives up. A replacement gives up none, because its create may need
// the identity of the old object.
func (r *clusterResource[Spec, State, M]) planMoves(ctx context.Context, d *cluster.Director, c edits.Change[Spec]) (err error) {
	replaces := c.Spec == nil && c.PlannedKey != ""
	if r.kind.VIPs == nil || c.Key == "" || replaces {
		return nil
	}

	kind := r.kind.specKind()
	change := vipmove.Change{Present: kind.Named(c.Key)}
	if c.Spec != nil {
		change.Planned = kind.Named(c.PlannedKey)
		change.After, err = change.After.With(spec.Change{Kind: kind, Key: c.PlannedKey, Value: *c.Spec})
		if err != nil {
			return err
		}
	}
	return r.plannedMoves.Record(ctx, r.cluster, d, change)
}

// beginMove returns the part that a write or delete plays in moving VIPs. The caller calls its End.
func (r *clusterResource[Spec, State, M]) beginMove(ctx context.Context, diags *diag.Diagnostics, verb string, m M,
	o vipmove.Object,
) *vipmove.Write {
	if r.kind.VIPs == nil {
		return &vipmove.Write{}
	}

	o.ID = r.kind.id(m.Key())
	if !o.Deletes {
		for _, d := range o.Directors {
			o.VIPs = append(o.VIPs, r.kind.VIPs.Of(m.ToSpec(d.Name))...)
		}
	}

	// This instance's own ID means that Terraform planned the change again during the apply, and dropped the original ID.
	if o.Plan == r.cluster.PlanID() {
		o.Plan = ""
	}

	move, err := r.moves.Begin(ctx, r.cluster, o)
	switch {
	case err != nil:
		diags.AddError(r.unableTo(verb), err.Error())
	case move.Ambiguous:
		diags.AddError(r.unableTo(verb), fmt.Sprintf("One saved plan moves %s to another object and one only removes it, and "+
			"Terraform does not report which it is applying. Run terraform apply without a saved plan, or set plan_id in the provider "+
			"block and plan again.", move.Keeps[0]))
	}
	return move
}

// awaitMove reports whether a written object serves the VIPs that it takes, and if so removes them from their old objects.
func (r *clusterResource[Spec, State, M]) awaitMove(ctx context.Context, diags *diag.Diagnostics, verb string,
	move *vipmove.Write,
) bool {
	if err := move.Await(ctx); err != nil {
		diags.AddError(r.unableTo(verb), err.Error())
		return false
	}

	if err := move.Finish(context.WithoutCancel(ctx)); err != nil {
		// An error would taint a new object that now has the traffic.
		diags.AddWarning("A Moved VIP Remains in Its Old Object", fmt.Sprintf("Two directors may hold the VIP until you apply again: %v", err))
	}

	for _, change := range move.Missed {
		r.missed.Record(context.WithoutCancel(ctx), change, "")
	}
	r.missed.AddWarnings(diags)
	return true
}

// deferRelease arranges for the removal of the addresses that a write has kept. It removes them from the written specs,
// which go into the state: if the move fails, the next plan shows them as drift.
func (r *clusterResource[Spec, State, M]) deferRelease(w *write[Spec], m M, o ownership.Owner, written cluster.Outcomes[Spec]) {
	if len(w.move.Keeps) == 0 {
		return
	}

	final := map[string]Spec{}
	for name, v := range written.Values() {
		final[name] = m.ToSpec(name)
		written[name] = cluster.Outcome[Spec]{Value: r.kind.VIPs.Drop(v, w.move.Keeps)}
	}

	directors, _ := r.cluster.Find(slices.Collect(maps.Keys(final)))
	put := r.putTo(w, m, func(director string) Spec { return final[director] }, o, client.PutOptions{})
	w.move.Defer(func(ctx context.Context) error {
		failed := cluster.InParallel(ctx, directors, put).Errs()
		return errors.Join(slices.Collect(maps.Values(failed))...)
	})
}
