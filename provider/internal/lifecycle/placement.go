package lifecycle

import (
	"context"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// showStalePlacement reports drift where a director expects the object on other directors than the resource specifies,
// which causes false alarms in its status. That happens after an import. Any update corrects the record.
func (r *clusterResource[Spec, State, M]) showStalePlacement(ctx context.Context, m M, o ownership.Owner,
	statuses map[string]*placement.Status,
) {
	want := m.Placement().DirectorNames()
	targets, gone := r.cluster.Find(want)

	// If a director has left the provider block, the plan has an update anyway.
	if len(gone) > 0 {
		return
	}

	for _, d := range targets {
		if statuses[d.Name].State != placement.InSync {
			continue
		}
		s, err := d.Snapshot(ctx)
		if err != nil {
			continue
		}

		// An update does not change another resource's record.
		record := s.OwnershipOf(r.kind.specKind(), m.Key())
		if record.Owner != "" && record.Owner != r.actingID(ctx, d, m.Key(), o) {
			continue
		}

		recorded := slices.DeleteFunc(r.cluster.DirectorNames(), record.Omits)
		extra, missing := sets.Difference(recorded, want), sets.Difference(want, recorded)

		// A new director is not drift. Only the plan knows whether the object extends to it: see hasOutgrownRecord.
		if r.recordsAllDirectors(ctx, d, m.Key(), o) {
			extra = slices.DeleteFunc(extra, func(name string) bool { return s.Partners[name] == "" })
		}

		if len(extra) > 0 || len(missing) > 0 {
			statuses[d.Name] = statuses[d.Name].WithDrift("its record of the object's directors (" + strings.Join(want, ", ") +
				") needs an update, which does not affect traffic")
		}
	}
}

// hasOutgrownRecord reports whether a director needs an update because it expects the object on all directors, and the
// provider has gained one that does not get it.
func (r *clusterResource[Spec, State, M]) hasOutgrownRecord(ctx context.Context, p *planning[M], director string) bool {
	if !p.existed || len(p.names) == len(r.cluster.Directors) || p.before.StatusOn(director).NeedsRepair() {
		return false
	}

	keepsDirectors := slices.Equal(p.names, p.before.DirectorNames())
	return keepsDirectors && r.recordsAllDirectors(ctx, r.cluster.Directors[director], p.prior.Key(), p.owner)
}

// recordsAllDirectors reports whether a director has recorded that this resource puts its object on every director.
func (r *clusterResource[Spec, State, M]) recordsAllDirectors(ctx context.Context, d *cluster.Director, key string, o ownership.Owner) bool {
	s, err := d.Snapshot(ctx)
	if err != nil {
		return false
	}

	record := s.OwnershipOf(r.kind.specKind(), key)
	return record.Owner != "" && record.Owner == o.ID && record.Directors == ""
}
