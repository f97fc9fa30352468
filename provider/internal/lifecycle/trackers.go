package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// trippedDirectors has the directors on which this apply makes a tracker fail. They cover for no other director, even
// before their status shows the failure.
//
// The list only grows. mu is held from reading the snapshots until the decision is recorded, so that two resources cannot
// each trip the director that the other one relies on.
type trippedDirectors struct {
	mu    longlock.Mutex
	names []string
}

// permitTrips returns the directors that rejected a dry run because a tracker would fail there, provided that others
// accepted it and can serve the VIPs. Such a change is how an operator moves traffic off a sick director.
func (r *clusterResource[Spec, State, M]) permitTrips(ctx context.Context, diags *diag.Diagnostics, w *write[Spec], key string,
	dryRuns cluster.Outcomes[bool],
) []string {
	var tripping []string
	for _, d := range slices.Sorted(maps.Keys(dryRuns)) {
		if client.TripsTracker(dryRuns[d].Err) {
			tripping = append(tripping, d)
		}
	}
	if len(tripping) == 0 || r.kind.AtStake == nil {
		return nil
	}

	// New weights make no tracker fail, so only a move of the VIPs can do harm.
	effect, onlyReweighs := r.reweighing(ctx, w, key, dryRuns)
	if onlyReweighs && effect.MovesTo == "" {
		return tripping
	}

	r.tripped.mu.Lock()
	defer r.tripped.mu.Unlock()

	now := serving.Cluster(r.cluster.CurrentSnapshots(ctx))
	var successors []string
	for d := range dryRuns.Values() {
		mayWin := !onlyReweighs || d == effect.MovesTo
		if mayWin && now[d] != nil && !slices.Contains(r.tripped.names, d) {
			successors = append(successors, d)
		}
	}

	lag, timeout := awaitReplication(ctx, r.cluster, now, tripping)
	directors, _ := r.cluster.Find(tripping)
	for _, d := range directors {
		if now[d.Name] == nil || !r.covered(now, lag, d.Name, d.KeyOf(r.kind.id(key)), successors) {
			if onlyReweighs {
				diags.AddError(r.unableTo("Update"), fmt.Sprintf("With the new weights, the VIPs of %s would move to director %s, "+
					"which is not ready to serve them. To see why, run lvs-agent status --cluster.", key, effect.MovesTo))
			}
			if timeout != nil {
				diags.AddWarning("A Replica Is Behind", "The VIPs cannot move to a database that lacks earlier writes: "+timeout.Error()+".")
			}
			return nil
		}
	}

	for _, d := range tripping {
		diags.AddWarning(
			fmt.Sprintf("%s %s Trips a Tracker on %s", r.kind.Title, key, d),
			fmt.Sprintf("%v\n\nThe change is accepted because another director can serve the VIPs. "+
				"Unless this is intended, repair %s to restore redundancy.", dryRuns[d].Err, d),
		)
	}
	r.tripped.names = append(r.tripped.names, tripping...)
	return tripping
}

// Reweighing is the effect of other weights for the same trackers.
type Reweighing struct {
	// MovesTo is the director that the weights give the VIPs to, or "" if they move none.
	MovesTo string
}

// reweighing returns false if a write changes more about the trackers than their weights, or if that is unknown.
func (r *clusterResource[Spec, State, M]) reweighing(ctx context.Context, w *write[Spec], key string, dryRuns cluster.Outcomes[bool],
) (Reweighing, bool) {
	if r.kind.Reweigh == nil {
		return Reweighing{}, false
	}

	directors, _ := r.cluster.Find(slices.Collect(maps.Keys(dryRuns)))
	reachable := selectDirectors(directors, func(d *cluster.Director) bool { return !r.maySkip(dryRuns[d.Name].Err) })
	present := cluster.InParallel(ctx, reachable, func(ctx context.Context, d *cluster.Director) (*spec.Object[Spec, State], error) {
		return r.kind.collection(d.Client).Get(ctx, d.KeyOf(r.kind.id(key)))
	})

	if len(present.Errs()) > 0 {
		return Reweighing{}, false
	}
	return r.kind.Reweigh(present.Values(), w.want)
}

// covered reports whether each VIP that a director may lose has a successor that is ready for it.
func (r *clusterResource[Spec, State, M]) covered(now serving.Cluster, lag rules.Lag, director, key string, successors []string) bool {
	fails := func(d string) bool {
		why, _ := r.kind.Failure(now[d], key)
		return why != ""
	}

	vips := r.kind.AtStake(now[director], key)
	for _, vip := range vips {
		// A dry run rejects only a regression, so its success is evidence only where the object starts in the same state.
		covers := func(successor string) bool {
			return fails(successor) == fails(director) && rules.MayApply(now, successor, vip, lag)
		}
		if !slices.ContainsFunc(successors, covers) {
			return false
		}
	}

	return len(vips) > 0
}
