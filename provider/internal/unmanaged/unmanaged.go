// Package unmanaged reports what no resource manages: objects that were created through the API, and services that another
// program has put on the address of a virtual server. It never deletes one, because it may be serving clients.
package unmanaged

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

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
