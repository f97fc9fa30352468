// Package unmanaged reports the objects that were created through the API and that no resource manages. It never deletes
// one, because it may be serving clients.
package unmanaged

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Object is an unmanaged object with the directors that have it.
type Object struct {
	Type      string   `tfsdk:"type"`
	ImportID  string   `tfsdk:"import_id"`
	Directors []string `tfsdk:"directors"`
	CreatedBy string   `tfsdk:"created_by"`
}

// Find returns the unmanaged objects in snapshots, in order. An object that a resource manages on any director is excluded:
// that resource reports how it differs.
func Find(snapshots map[string]*spec.Snapshot) []Object {
	bySubject := map[spec.Subject]Object{}
	for _, director := range slices.Sorted(maps.Keys(snapshots)) {
		for _, u := range snapshots[director].Unmanaged {
			bySubject[u.Subject] = Object{
				Type:      "lvs_" + string(u.Kind),
				ImportID:  u.Name,
				Directors: append(bySubject[u.Subject].Directors, director),
				CreatedBy: u.Creator,
			}
		}
	}

	all := []Object{}
	for subject, o := range bySubject {
		if !isOwnedThere(snapshots, subject, o.Directors) {
			all = append(all, o)
		}
	}

	slices.SortFunc(all, func(a, b Object) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.ImportID, b.ImportID))
	})
	return all
}

// isOwnedThere reports whether a director knows a resource that puts the object on these directors too.
func isOwnedThere(snapshots map[string]*spec.Snapshot, subject spec.Subject, directors []string) bool {
	for _, s := range snapshots {
		ownership := s.OwnershipOf(subject.Kind, subject.Name)
		excludes := func(director string) bool { return !ownership.BelongsOn(snapshots[director]) }
		if ownership.Owner != "" && !slices.ContainsFunc(directors, excludes) {
			return true
		}
	}
	return false
}

// Claim records on the directors that a resource manages an object that it has never written to, as after an import.
func Claim(ctx context.Context, diags *diag.Diagnostics, directors []*cluster.Director, id cluster.ObjectID,
	resource string, how spec.Management,
) {
	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil || s.Ownerships.Get(id.Kind, id.Key).Creator == "" {
			continue
		}

		// A note replaces an equal one, so the IDs are constant. It stays until a resource writes to the object.
		note := spec.PlanNoteRequest{Kind: id.Kind, Key: id.Key, PlanIntent: spec.PlanIntent{Plan: "import", Manages: how}}
		if how == spec.ManagedInState {
			note.Plan = resource
		}

		if _, err := d.Client.AddPlanNote(ctx, note); err != nil {
			diags.AddWarning("Import Was Not Recorded", err.Error()+"\n\nPlans may report the object as unmanaged until a refresh succeeds.")
		}
	}
}

// Reporter reports once for a plan. The zero value is ready for use.
type Reporter struct {
	mu       longlock.Mutex
	reported map[string]bool // by director
}

// maxListed is how many objects a warning names.
const maxListed = 20

// Report warns of the unmanaged objects on those directors that no earlier call has covered. If they count as drift, it returns
// a description for the director_status of the calling resource. own is that resource's object.
func (r *Reporter) Report(ctx context.Context, diags *diag.Diagnostics, policy cluster.UnmanagedPolicy, directors []*cluster.Director,
	own cluster.ObjectID,
) (drift string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	anyUncovered := slices.ContainsFunc(directors, func(d *cluster.Director) bool { return !r.reported[d.Name] })
	if policy == cluster.UnmanagedIsIgnored || !anyUncovered {
		return ""
	}

	var lines, names []string
	for _, o := range Find(cluster.Snapshots(ctx, directors).Values()) {
		isOwn := o.Type == "lvs_"+string(own.Kind) && o.ImportID == own.Key
		isNew := slices.ContainsFunc(o.Directors, func(d string) bool { return !r.reported[d] })
		if isNew && !isOwn {
			names = append(names, o.Type+" "+o.ImportID)
			lines = append(lines, fmt.Sprintf("  %s %s on %s, created by %q", o.Type, o.ImportID, strings.Join(o.Directors, ", "), o.CreatedBy))
		}
	}

	if r.reported == nil {
		r.reported = map[string]bool{}
	}
	for _, d := range directors {
		r.reported[d.Name] = true
	}
	if lines == nil {
		return ""
	}

	if len(lines) > maxListed {
		lines = append(lines[:maxListed], fmt.Sprintf("  and %d more: see the data source lvs_unmanaged_objects", len(names)-maxListed))
	}
	diags.AddWarning("Directors Have Unmanaged Objects", "These were created through the API, and no resource manages them:\n\n"+
		strings.Join(lines, "\n")+"\n\nAn apply leaves them in service. Import them, or delete them through the API. "+
		`If another tool manages them, set on_unmanaged = "ignore" in the provider.`)

	if policy != cluster.UnmanagedIsDrift {
		return ""
	}
	return "unmanaged objects: " + spec.FirstFew(names)
}
