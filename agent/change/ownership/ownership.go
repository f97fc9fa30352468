// Package ownership decides what a Terraform resource may do with an object: take it over, delete it, or leave it in
// service for another resource. Its functions are pure and know nothing of HTTP. docs/decisions/ownership.md has the
// design.
//
// Only an apply changes the ownership of an object:
//
//   - A create makes its resource the owner. If the object exists, the create needs MayTakeOver or Resource.Adopt.
//   - An update makes its resource the owner, unless the object has another one and the update does not adopt it.
//   - A destroy deletes the object, leaves it to another owner, passes it to the resource that its plan names, or releases it.
//   - A released object has no owner. It stays in service, and any resource may take it over.
package ownership

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Resource is the Terraform resource that sends a request. The zero value is a plain API client.
type Resource struct {
	ID string
	// Plan is the ID of the plan that a delete belongs to, or spec.AnyPlan.
	Plan string
	// Run and Workspace identify where the apply runs, and Run may identify its plan instead: see spec.IsNamedRun.
	Run, Workspace string
	// Replan is the plan ID of the applying provider. Terraform plans each change again during the apply, and the
	// notes of that partial plan do not count.
	Replan string
	// Creates describes the resource that a put creates.
	Creates spec.Fingerprint
	// Directors is what a put records as spec.Ownership.Directors.
	Directors string
	// Adopt takes an object from any owner.
	Adopt bool
	// Undo marks the delete that rolls back a failed create.
	Undo bool
	// Releases marks a delete that leaves the object in service until its VIPs have moved.
	Releases bool
}

// Owns reports whether the resource owns an object, or has a claim to it.
func (r Resource) Owns(d spec.Desired, kind spec.Kind, key string) bool {
	if r.ID == "" {
		return false
	}

	is := d.OwnershipOf(kind, key)
	isOwnClaim := func(n spec.PlanNote) bool { return n.IsClaim(is) && n.To == r.ID }

	return is.Owner == r.ID || d.PlanNotes.Of(kind, key, isOwnClaim) != nil
}

// Foreign reports whether another resource owns an object.
func (r Resource) Foreign(d spec.Desired, kind spec.Kind, key string) bool {
	return d.OwnershipOf(kind, key).Owner != "" && !r.Owns(d, kind, key)
}

// Put returns the changes that make the resource the owner of an object that it writes. An update takes no object
// from another owner.
func (r Resource) Put(d spec.Desired, kind spec.Kind, key string, exists, creates bool) []spec.Change {
	isUpdate := exists && !creates
	if isUpdate && !r.Adopt && r.Foreign(d, kind, key) {
		return nil
	}

	return d.SetOwnerOn(kind, key, r.ID, r.Directors, exists)
}

// MayTakeOver reports whether the resource may create an object that exists.
// Single servers become a group if each of them may be taken over.
func (r Resource) MayTakeOver(d spec.Desired, kind spec.Kind, key string) bool {
	if _, grouped := d.Groups[key]; kind == spec.KindRealServerGroup && !grouped {
		return !slices.ContainsFunc(d.ServersOf(key), func(server spec.ServerKey) bool {
			return !r.MayTakeOver(d, spec.KindRealServer, server.String())
		})
	}

	if r.ID == "" {
		return false
	}
	if d.OwnershipOf(kind, key).Released || r.Owns(d, kind, key) {
		return true
	}

	// Terraform may create the new resource of a move before it destroys the old one.
	return len(r.transfers(d, kind, key)) > 0
}

// MayUngroup reports whether the resource, a single real server, may dissolve the group of its virtual server.
func (r Resource) MayUngroup(d spec.Desired, service string) bool {
	if r.ID == "" {
		return false
	}
	if d.OwnershipOf(spec.KindRealServerGroup, service).Released {
		return true
	}

	return slices.ContainsFunc(r.transfers(d, spec.KindRealServerGroup, service), ungroups)
}

func ungroups(n spec.PlanNote) bool { return n.Ungroup }

// transfers returns the notes that give an object to the resource while its owner still exists.
func (r Resource) transfers(d spec.Desired, kind spec.Kind, key string) []spec.PlanNote {
	is := d.OwnershipOf(kind, key)
	notes, _ := r.selectNotes(d, kind, key, func(n spec.PlanNote) bool {
		switch {
		case !n.Keeps || !n.Current(is) || n.Unbound:
			return false
		case n.To != "":
			return n.To == r.ID
		}
		return n.Creates.Matches(r.Creates)
	})

	// A plan that creates the object without destroying its owner transfers nothing. Its note still takes part in the
	// selection, so that its apply does not follow the note of another plan.
	return slices.DeleteFunc(notes, func(n spec.PlanNote) bool { return !n.Destroys })
}
