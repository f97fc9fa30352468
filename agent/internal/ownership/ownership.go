// Package ownership decides what a Terraform resource may do with an object: take it over, delete it, or leave it in
// service for another resource. Its functions are pure and know nothing of HTTP. docs/decisions/ownership.md has the
// design.
package ownership

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Resource is the Terraform resource that sends a request. The zero value is a plain API client.
type Resource struct {
	ID string
	// Plan is the ID of the plan that a delete belongs to, or spec.AnyPlan.
	Plan string
	// Run and Workspace identify where the apply runs. Older providers send neither.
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

// unbound reports whether the request comes from a provider that leaves unbound notes.
func (r Resource) unbound() bool { return r.Workspace == "" }

// Owns reports whether the resource owns an object, or an older provider imported the object for it.
func (r Resource) Owns(d spec.Desired, kind spec.Kind, key string) bool {
	is := d.OwnershipOf(kind, key)
	return r.ID != "" && (is.Owner == r.ID || d.PlanNotes.Of(kind, key, func(n spec.PlanNote) bool {
		return n.Unbound && n.To == r.ID && n.Current(is) && (!n.ReadOnly || r.unbound())
	}) != nil)
}

// Foreign reports whether another resource owns an object.
func (r Resource) Foreign(d spec.Desired, kind spec.Kind, key string) bool {
	return d.OwnershipOf(kind, key).Owner != "" && !r.Owns(d, kind, key)
}

// Put returns the changes that make the resource the owner of an object that it writes. An update takes no object
// from another owner.
func (r Resource) Put(d spec.Desired, kind spec.Kind, key string, exists, creates bool) []spec.Change {
	if exists && !creates && !r.Adopt && r.Foreign(d, kind, key) {
		return nil
	}
	return d.SetOwnerOn(kind, key, r.ID, r.Directors, exists)
}

// MayTakeOver reports whether the resource may create an object that exists. unchanged means that its spec stays the same.
// Single servers become a group if each of them may be taken over.
func (r Resource) MayTakeOver(d spec.Desired, kind spec.Kind, key string, unchanged bool, now time.Time) bool {
	if _, grouped := d.Groups[key]; kind == spec.KindRealServerGroup && !grouped {
		return !slices.ContainsFunc(d.ServersOf(key), func(server spec.ServerKey) bool {
			return !r.MayTakeOver(d, spec.KindRealServer, server.String(), unchanged, now)
		})
	}
	return r.ID != "" &&
		(d.OwnershipOf(kind, key).Released || r.Owns(d, kind, key) || len(r.transfers(d, kind, key, unchanged, now)) > 0)
}

// MayUngroup reports whether the resource, a single real server, may dissolve the group of its virtual server.
func (r Resource) MayUngroup(d spec.Desired, service string, now time.Time) bool {
	return r.ID != "" && (d.OwnershipOf(spec.KindRealServerGroup, service).Released ||
		slices.ContainsFunc(r.transfers(d, spec.KindRealServerGroup, service, false, now),
			func(n spec.PlanNote) bool { return n.Ungroup }))
}

// transfers returns the notes that give an object to the resource while its owner still exists.
func (r Resource) transfers(d spec.Desired, kind spec.Kind, key string, unchanged bool, now time.Time) []spec.PlanNote {
	is := d.OwnershipOf(kind, key)
	notes, _ := r.closest(d.PlanNotes.Of(kind, key, func(n spec.PlanNote) bool {
		switch {
		case !n.Keeps || !n.Current(is) || n.Unbound != r.unbound():
			return false
		case n.To != "":
			return n.To == r.ID
		case n.Unbound:
			// Older providers plan moves of real servers with a read-only token. Such a note permits no change.
			servers := kind == spec.KindRealServer || kind == spec.KindRealServerGroup
			return !n.Expired(now) && (!n.ReadOnly || servers && unchanged)
		}
		return n.Creates.Matches(r.Creates)
	}))
	return slices.DeleteFunc(notes, func(n spec.PlanNote) bool { return !n.Destroys })
}

// closest selects the notes of the plan that is being applied, for a request without a plan ID: those of the same
// Terraform process, or else those of the same workspace. If there are none, a saved plan was moved, and all count.
func (r Resource) closest(notes []spec.PlanNote) (selected []spec.PlanNote, moved bool) {
	notes = slices.DeleteFunc(notes, func(n spec.PlanNote) bool { return n.Plan == r.Replan })
	for _, elsewhere := range []func(spec.PlanNote) bool{
		func(n spec.PlanNote) bool { return r.Run == "" || n.Run != r.Run },
		func(n spec.PlanNote) bool { return n.Workspace != r.Workspace },
	} {
		if near := slices.DeleteFunc(slices.Clone(notes), elsewhere); len(near) > 0 {
			return near, false
		}
	}
	return notes, true
}

// NotesOfApply selects the notes that may belong to the plan which the resource is applying. Those from other workspaces
// are returned separately: they can only belong to a saved plan that was moved.
func (r Resource) NotesOfApply(notes []spec.PlanNote) (near, elsewhere []spec.PlanNote) {
	if r.Plan != "" && r.Plan != spec.AnyPlan {
		return slices.DeleteFunc(notes, func(n spec.PlanNote) bool { return n.Plan != r.Plan }), nil
	}
	var sameRun []spec.PlanNote
	for _, n := range notes {
		switch {
		case n.Plan == r.Replan:
		case r.Run != "" && n.Run == r.Run:
			sameRun = append(sameRun, n)
		case n.Workspace == r.Workspace:
			near = append(near, n)
		case !r.unbound():
			elsewhere = append(elsewhere, n)
		}
	}
	if sameRun != nil {
		return sameRun, nil
	}
	return near, elsewhere
}
