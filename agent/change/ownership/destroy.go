package ownership

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Outcome is what happens to an object when its resource is destroyed. The zero value deletes it.
type Outcome struct {
	// Kept is why the object stays in service.
	Kept spec.KeptReason
	// Changes update the ownership of an object that is kept.
	Changes []spec.Change
	// Ambiguous means that the destroy has to fail, because only some of the plans that it may belong to keep the object.
	Ambiguous bool
}

// Destroy decides about an existing object whose resource is destroyed.
func (r Resource) Destroy(d spec.Desired, kind spec.Kind, key string) Outcome {
	if r.ID == "" {
		return Outcome{}
	}
	if r.Undo {
		return r.undoCreate(d, kind, key)
	}

	ownedByGroup := kind == spec.KindRealServer && d.InGroup(key)
	if ownedByGroup || r.Foreign(d, kind, key) {
		// In a planned move, another owner only means that the create came first.
		if r.Transfers(d, kind, key) {
			return Outcome{Kept: spec.KeptTransferred}
		}
		return Outcome{Kept: spec.KeptOtherOwner}
	}

	return r.destroyOwn(d, kind, key)
}

// undoCreate decides about the rollback of a failed create, which must not delete an object that existed before it.
func (r Resource) undoCreate(d spec.Desired, kind spec.Kind, key string) Outcome {
	switch is := d.OwnershipOf(kind, key); {
	case is.Owner != r.ID:
		return Outcome{Kept: spec.KeptOtherOwner}
	case is.TakenOver:
		return Outcome{Kept: spec.KeptTransferred, Changes: d.Release(kind, key)}
	}
	return Outcome{}
}

// destroyOwn decides about an object that no other resource owns.
func (r Resource) destroyOwn(d spec.Desired, kind spec.Kind, key string) Outcome {
	heirs, basis, disputed := r.heirs(d, kind, key)
	if len(heirs) == 0 {
		if r.Releases {
			return Outcome{Kept: spec.KeptTransferred, Changes: d.Release(kind, key)}
		}
		return Outcome{}
	}

	// A group that dissolves is not kept, because each of its servers has its own outcome.
	if kind == spec.KindRealServerGroup {
		if _, grouped := d.Groups[key]; !grouped || slices.ContainsFunc(heirs, ungroups) {
			return Outcome{}
		}
	}

	if disputed {
		return Outcome{Ambiguous: true}
	}

	// If the only plan was made elsewhere, the object stays in service, and the provider warns about it.
	if basis == Presumed {
		return Outcome{Kept: spec.KeptUnknownPlan, Changes: d.Release(kind, key)}
	}

	// An import may make no request during the apply, so the destroy passes the object on to it.
	if heir := heirs[len(heirs)-1].To; heir != "" {
		return Outcome{Kept: spec.KeptTransferred, Changes: d.SetOwner(kind, key, heir, true)}
	}

	return Outcome{Kept: spec.KeptTransferred, Changes: d.Release(kind, key)}
}

// Transfers reports whether the plan that destroys the resource gives an object to another resource.
func (r Resource) Transfers(d spec.Desired, kind spec.Kind, key string) bool {
	heirs, _, _ := r.heirs(d, kind, key)
	return slices.ContainsFunc(heirs, func(n spec.PlanNote) bool { return n.Destroys })
}

// heirs returns the notes by which the plan of a delete keeps an object. They are disputed if the delete may also
// belong to a plan that does not keep it.
func (r Resource) heirs(d spec.Desired, kind spec.Kind, key string) (heirs []spec.PlanNote, _ Basis, disputed bool) {
	if r.Plan == "" {
		return nil, Exact, false
	}

	is := d.OwnershipOf(kind, key)
	notes, basis := r.selectNotes(d, kind, key, func(n spec.PlanNote) bool {
		return r.KnowsPlan() || r.mayBeDestroyedBy(n, is)
	})

	planKeeps := map[string]bool{}
	for _, n := range notes {
		if n.Keeps {
			heirs = append(heirs, n)
			planKeeps[n.Plan] = true
		}
	}
	disputed = slices.ContainsFunc(notes, func(n spec.PlanNote) bool { return !planKeeps[n.Plan] })

	return heirs, basis, disputed
}

// mayBeDestroyedBy reports whether a note is about the destroy of the resource, whose object has the ownership is.
func (r Resource) mayBeDestroyedBy(n spec.PlanNote, is spec.Ownership) bool {
	if !n.Destroys || n.Unbound {
		return false
	}

	// An object without an owner may have notes about resources that owned it long ago.
	recent := is.Owner != "" || n.Run == r.Run
	aboutPresentOwner := n.Current(is) && recent

	return n.Owner == r.ID || aboutPresentOwner
}

// ServersAreManaged reports whether every real server of a virtual server has a Terraform resource to delete it.
func (r Resource) ServersAreManaged(d spec.Desired, service string) bool {
	managed := func(kind spec.Kind, key string) bool {
		is := d.OwnershipOf(kind, key)
		if is.Owner != "" || is.Released {
			return true
		}

		// An import leaves no owner, so only a note shows that the object has a resource.
		return r.planDestroys(d, kind, key)
	}

	if _, grouped := d.Groups[service]; grouped {
		return managed(spec.KindRealServerGroup, service)
	}
	return !slices.ContainsFunc(d.ServersOf(service), func(server spec.ServerKey) bool {
		return !managed(spec.KindRealServer, server.String())
	})
}

// planDestroys reports whether the plan of a delete also destroys the resource of another object.
func (r Resource) planDestroys(d spec.Desired, kind spec.Kind, key string) bool {
	if r.Plan == "" {
		return false
	}

	notes, basis := r.selectNotes(d, kind, key, func(n spec.PlanNote) bool { return n.Destroys && !n.Unbound })

	return len(notes) > 0 && basis != Presumed
}
