package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// trippedDirectors has the directors on which this apply makes a tracker fail. They cover for no other director, even
// before their status shows the failure.
type trippedDirectors struct {
	mu    longlock.Mutex
	names []string
}

// permitTrips returns the directors that rejected a dry run because a tracker would fail there, provided that others
// accepted it and can serve the VIPs. Such a change is how an operator moves traffic off a sick director.
func (r *clusterResource[Spec, State, M]) permitTrips(ctx context.Context, diags *diag.Diagnostics, key string, dryRuns cluster.Outcomes[bool]) []string {
	tripping := slices.DeleteFunc(slices.Sorted(maps.Keys(dryRuns)), func(d string) bool { return !client.TripsTracker(dryRuns[d].Err) })
	if len(tripping) == 0 || r.kind.AtStake == nil {
		return nil
	}
	r.tripped.mu.Lock()
	defer r.tripped.mu.Unlock()
	now := serving.Cluster(r.cluster.CurrentSnapshots(ctx))
	others := slices.DeleteFunc(slices.Collect(maps.Keys(dryRuns.Values())), func(d string) bool {
		return now[d] == nil || slices.Contains(r.tripped.names, d)
	})
	directors, _ := r.cluster.Find(tripping)
	for _, d := range directors {
		if now[d.Name] == nil || !r.covered(now, d.Name, d.KeyOf(r.kind.id(key)), others) {
			return nil
		}
	}
	for _, d := range tripping {
		diags.AddWarning(fmt.Sprintf("%s %s Trips a Tracker on %s", r.kind.Title, key, d), fmt.Sprintf("%v\n\nThe change is "+
			"accepted because another director can serve the VIPs. Unless this is intended, repair %s to restore redundancy.", dryRuns[d].Err, d))
	}
	r.tripped.names = append(r.tripped.names, tripping...)
	return tripping
}

// covered reports whether each VIP that a director may lose has another director that is ready for it, and on which the
// object is in the same state now.
func (r *clusterResource[Spec, State, M]) covered(now serving.Cluster, director, key string, others []string) bool {
	fails := func(d string) bool {
		why, _ := r.kind.Failure(now[d], key)
		return why != ""
	}
	vips := r.kind.AtStake(now[director], key)
	return len(vips) > 0 && !slices.ContainsFunc(vips, func(vip netip.Addr) bool {
		return !slices.ContainsFunc(others, func(d string) bool { return fails(d) == fails(director) && now.Ready(d, vip).Verdict == serving.Yes })
	})
}
