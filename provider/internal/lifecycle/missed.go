package lifecycle

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// missedChange describes a write that skipped a director.
func (r *clusterResource[Spec, State, M]) missedChange(director, key string, o ownership.Owner) spec.MissedChange {
	owners := slices.DeleteFunc(append([]string{o.ID}, o.ImportedFrom...), func(id string) bool { return id == "" })
	return spec.MissedChange{Director: director, Kind: r.kind.specKind(), Key: key, Owners: owners}
}

// recordMissedWrite has the other directors remember that some were skipped. had are the directors that have prior.
func (r *clusterResource[Spec, State, M]) recordMissedWrite(ctx context.Context, m, prior M, o ownership.Owner,
	skipped, had []string,
) {
	for _, name := range skipped {
		change := r.missedChange(name, m.Key(), o)
		if slices.Contains(had, name) {
			change.Key = prior.Key()
			change.ETag = spec.ETag(prior.ToSpec(name))
		}

		// A rename would have left no object under the key that the director has.
		result := spec.ETag(m.ToSpec(name))
		if change.Key != m.Key() {
			result = ""
		}
		r.missed.Record(ctx, change, result)
	}
}

// noteWritten forgets what directors had missed of an object that they have now got. It may be under several keys.
func (r *clusterResource[Spec, State, M]) noteWritten(ctx context.Context, diags *diag.Diagnostics, targets []*cluster.Director,
	written cluster.Outcomes[Spec], keys ...string,
) {
	for _, key := range keys {
		r.missed.Written(ctx, slices.Collect(maps.Keys(written.Values())), r.kind.id(key))
	}
	r.missed.CleanUp(ctx, diags, targets)
	r.addBookkeepingWarnings(diags)
}

// addBookkeepingWarnings reports failures to send the directors information about each other.
func (r *Run) addBookkeepingWarnings(diags *diag.Diagnostics) {
	r.missed.AddWarnings(diags)
	r.cluster.AddPartnerWarnings(diags)
}

// skipDeletes records the deletes that on_unreachable allows to fail, warns of them, and returns the other failures.
func (r *clusterResource[Spec, State, M]) skipDeletes(ctx context.Context, diags *diag.Diagnostics, prior M, o ownership.Owner,
	failed map[string]error,
) map[string]error {
	remain := map[string]error{}
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		consequence := "the object remains there"
		if r.maySkip(failed[name]) {
			// The director may have missed a rename too, and have the object under its former key.
			for _, key := range slices.Compact([]string{prior.Key(), cmp.Or(o.FormerKey, prior.Key())}) {
				change := r.missedChange(name, key, o)
				change.Deleted = true
				change.ETag = spec.ETag(prior.ToSpec(name))

				remembered := r.missed.Record(ctx, change, "")
				if remembered {
					consequence = "the object stays until the next apply or `lvs-agent catch-up` on that director"
				}
			}
		}
		maps.Copy(remain, r.warnOfUnreachable(diags, map[string]error{name: failed[name]}, consequence))
	}

	r.addBookkeepingWarnings(diags)
	return remain
}

// isLeftOver reports whether a director has the object only because it missed the delete of an earlier resource.
func (r *clusterResource[Spec, State, M]) isLeftOver(ctx context.Context, keepers []*cluster.Director, d *cluster.Director,
	key string,
) bool {
	change, pending := r.missed.Pending(ctx, keepers, d, r.kind.id(key))
	return pending && change.Deleted
}

// showMissed turns what directors have missed into drift, so that the plan has an update that makes up for it.
func (r *clusterResource[Spec, State, M]) showMissed(ctx context.Context, diags *diag.Diagnostics, m M, targets []*cluster.Director,
	statuses map[string]*placement.Status,
) {
	inSync := selectDirectors(targets, func(d *cluster.Director) bool { return statuses[d.Name].State == placement.InSync })
	for _, d := range inSync {
		if _, pending := r.missed.Pending(ctx, targets, d, r.kind.id(m.Key())); pending {
			statuses[d.Name] = &placement.Status{State: placement.Drifted, Drift: "it missed an apply"}
		}
	}

	leftovers := r.missed.PlanCleanup(ctx, diags, targets)
	for _, name := range slices.Sorted(maps.Keys(leftovers)) {
		// If this resource is not on that director, the drift appears on one of its own.
		at := name
		if statuses[name] == nil {
			firstRead := slices.IndexFunc(targets, func(d *cluster.Director) bool { return statuses[d.Name].WasRead() })
			at = targets[max(0, firstRead)].Name
		}
		statuses[at] = statuses[at].WithDrift(leftovers[name])
	}
}
