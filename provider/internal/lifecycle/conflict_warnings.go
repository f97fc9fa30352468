package lifecycle

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove"
)

// warnOfConflicts reports the conflicts of a dry run, except for those that the plan resolves. They are no errors, because the
// resource of the other object may be planned later. It may wait for that resource.
func (r *clusterResource[Spec, State, M]) warnOfConflicts(ctx context.Context, resp *resource.ModifyPlanResponse, p *planning[M],
	found map[string]error,
) {
	if len(found) == 0 {
		return
	}

	outcomeOn := r.conflictOutcomes(ctx, p.plan)
	directors := slices.Collect(maps.Keys(found))
	remainsOn := func(director string) bool { return outcomeOn(director) == conflicts.Remains }

	// Without a refresh, this may be an apply, which does not plan its destroys again.
	mayWait := r.impact.IsRefreshed() && !p.repeated && !resp.Diagnostics.HasError()
	if mayWait {
		r.impact.Await(ctx, func() bool { return !slices.ContainsFunc(directors, remainsOn) })
	}

	maps.DeleteFunc(found, func(director string, _ error) bool { return outcomeOn(director) == conflicts.Resolved })

	summary, hint := r.kind.Title+" Conflicts With Another Object", r.conflictHint()
	diagnostic.FromErrors(resp.Plan.Schema.Type(), p.plan.ConfigPointer, found).AddWarnings(&resp.Diagnostics, summary, "\n\n"+hint)
}

// conflictOutcomes returns a function that judges the conflict of an object on a director, and does not block.
func (r *clusterResource[Spec, State, M]) conflictOutcomes(ctx context.Context, m M) func(director string) conflicts.Outcome {
	if r.kind.VIPs == nil && r.kind.Naming.Endpoint == nil {
		return func(string) conflicts.Outcome { return conflicts.Undecided }
	}

	var movedByPlan []netip.Addr
	if r.kind.VIPs != nil && !r.impact.IsRefreshed() {
		movedByPlan = vipmove.Planned(ctx, r.cluster)
	}

	directors, _ := r.cluster.Find(m.Placement().DirectorNames())
	snapshots := cluster.Snapshots(ctx, directors).Values()

	return func(director string) conflicts.Outcome {
		if snapshots[director] == nil {
			return conflicts.Undecided
		}

		d, v := r.cluster.Directors[director], m.ToSpec(director)
		id := r.kind.id(m.Key())
		key := d.KeyOf(id)

		return r.conflicts.OutcomeOf(conflicts.Present{
			ID: id, Director: director, Snapshot: snapshots[director],
			Fits:   func(others spec.Desired) bool { return len(r.kind.descriptor.Fit(others, key, v).Conflicts) == 0 },
			Moving: slices.Concat(movedByPlan, r.plannedMoves.Moving(d)),
		})
	}
}

func (r *clusterResource[Spec, State, M]) conflictHint() string {
	const hint = "The apply fails here unless it changes that object first."
	if r.kind.VIPs != nil {
		return hint + " An address that this plan removes from that object is no conflict: it moves in either order."
	}
	if r.kind.Naming.Endpoint != nil {
		return hint + " If this plan destroys that object's resource, a new resource with the same endpoint takes it over."
	}
	return hint
}
