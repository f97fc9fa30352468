package spec

import (
	"slices"
	"strings"
	"time"
)

// UnmanagedObject is an object that an API client created, and that no Terraform resource manages.
type UnmanagedObject struct {
	Subject
	Creator   string   `json:"creator" doc:"name of the token, certificate or user that created it"`
	ClaimedBy []string `json:"claimed_by,omitempty" doc:"credentials that have imported the object but cannot write it; only their own snapshots omit it"`
}

// importLifetime is how long an import counts before a refresh confirms it. The plan with the import may have been discarded.
const importLifetime = time.Hour

// MarkUnmanaged returns the change that records who created an object without Terraform. The first write of a resource clears it.
func MarkUnmanaged(kind Kind, key, creator string) []Change {
	if creator == "" {
		return nil
	}
	return []Change{{Kind: KindOwnership, Key: OwnershipKey(kind, key), Value: Ownership{Creator: creator}}}
}

// Unmanaged returns the unmanaged objects in order.
func (d Desired) Unmanaged(now time.Time) (all []UnmanagedObject) {
	for scope, owned := range d.Ownerships {
		for rest, is := range owned {
			if is.Creator == "" {
				continue
			}

			kind, key := parseOwnershipKey(strings.TrimSuffix(scope+"/"+rest, "/"))
			claims := d.PlanNotes.Of(kind, key, func(n PlanNote) bool { return n.claimsObject(now) })

			// A credential that cannot write the object hides it only from itself: see UnmanagedFor.
			if !slices.ContainsFunc(claims, func(n PlanNote) bool { return !n.ReadOnly }) {
				all = append(all, UnmanagedObject{kind.Named(key), is.Creator, callersOf(claims)})
			}
		}
	}

	slices.SortFunc(all, func(a, b UnmanagedObject) int { return strings.Compare(a.String(), b.String()) })
	return all
}

// claimsObject reports whether the note shows that a resource manages its object.
func (n PlanNote) claimsObject(now time.Time) bool {
	recentImport := n.Manages == ManagedByImport && now.Sub(n.At) < importLifetime
	importByOlderProvider := n.Unbound && n.To != ""
	return n.Manages == ManagedInState || recentImport || importByOlderProvider
}

func callersOf(notes []PlanNote) (callers []string) {
	for _, n := range notes {
		if n.Caller != "" {
			callers = append(callers, n.Caller)
		}
	}
	slices.Sort(callers)
	return slices.Compact(callers)
}

// UnmanagedFor returns the objects that a caller has not claimed.
func UnmanagedFor(caller string, all []UnmanagedObject) []UnmanagedObject {
	return slices.DeleteFunc(slices.Clone(all), func(o UnmanagedObject) bool { return slices.Contains(o.ClaimedBy, caller) })
}

// Management specifies how a resource manages an object that it has never written to.
type Management string

// The values of PlanIntent.Manages.
const (
	ManagedByImport Management = "import"
	ManagedInState  Management = "state"
)
