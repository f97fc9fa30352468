package lifecycle

import (
	"context"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// showStalePlacement reports drift where a director expects the object on other directors than the resource specifies,
// which causes false alarms in its status. That happens after an import, after a write by an older provider or to an
// older agent, and when the provider gains a director. Any update corrects the record.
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
		if err != nil || !s.RecordsPlacement() {
			continue
		}

		// An update does not change another resource's record.
		record := s.OwnershipOf(r.kind.specKind(), m.Key())
		if record.Owner != "" && record.Owner != r.actingID(ctx, d, m.Key(), o) {
			continue
		}

		recorded := slices.DeleteFunc(r.cluster.DirectorNames(), record.Omits)
		extra, missing := cluster.Without(recorded, want), cluster.Without(want, recorded)
		if len(extra) > 0 || len(missing) > 0 {
			statuses[d.Name] = statuses[d.Name].WithDrift("its record of the object's directors (" + strings.Join(want, ", ") +
				") needs an update, which does not affect traffic")
		}
	}
}
