package ownership

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Providers before 0.3.0 leave unbound notes, which describe neither the resource that a plan creates nor where the plan
// was made. Because such a note matches any request of such a provider, it expires, and counts for less if its caller
// cannot write. This file has all rules about them.

// unbound reports whether the request comes from a provider that leaves unbound notes.
func (r Resource) unbound() bool { return r.Workspace == "" }

// sameFormat reports whether a note is of the format that the provider of the request leaves.
func (r Resource) sameFormat(n spec.PlanNote) bool { return n.Unbound == r.unbound() }

// importedByUnbound reports whether an older provider has imported an object for the resource.
func (r Resource) importedByUnbound(d spec.Desired, kind spec.Kind, key string) bool {
	is := d.OwnershipOf(kind, key)

	return d.PlanNotes.Of(kind, key, func(n spec.PlanNote) bool {
		trusted := !n.ReadOnly || r.unbound()
		return n.Unbound && n.To == r.ID && n.Current(is) && trusted
	}) != nil
}

// managedByUnbound reports whether the older provider that sends the request has imported an object for any resource.
func (r Resource) managedByUnbound(d spec.Desired, kind spec.Kind, key string) bool {
	return r.unbound() && d.PlanNotes.Of(kind, key, func(n spec.PlanNote) bool {
		trusted := !n.ReadOnly || n.Plan == r.Plan
		return n.Unbound && n.To != "" && trusted
	}) != nil
}

// unboundPermitsCreate reports whether an unbound note lets a create take its object over. Older providers plan moves of
// real servers with a read-only token, so such a note permits a create that changes nothing.
func unboundPermitsCreate(n spec.PlanNote, kind spec.Kind, unchanged bool, now time.Time) bool {
	isServer := kind == spec.KindRealServer || kind == spec.KindRealServerGroup
	harmless := isServer && unchanged
	trusted := !n.ReadOnly || harmless

	return trusted && !n.Expired(now)
}

// distrustedUnbound reports whether a note is unbound, and too weak to keep an object whose destroy names no plan.
func distrustedUnbound(n spec.PlanNote, now time.Time) bool {
	if !n.Unbound {
		return false
	}

	return n.ReadOnly || n.Expired(now)
}
