package ownership

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Outcome is what happens to an object when its resource is destroyed. The zero value deletes it.
type Outcome struct {
	// Kept is why the object stays in service.
	Kept spec.KeptReason
	// Changes update the ownership of an object that is kept.
	Changes []spec.Change
}

// Destroy decides about an existing object whose resource is destroyed.
func (r Resource) Destroy(d spec.Desired, kind spec.Kind, key string, now time.Time) Outcome {
	if r.ID == "" {
		return Outcome{}
	}
	is := d.OwnershipOf(kind, key)
	if r.Undo {
		switch {
		case is.Owner != r.ID:
			return Outcome{Kept: spec.KeptOtherOwner}
		case is.TakenOver:
			return Outcome{spec.KeptTransferred, d.Release(kind, key)}
		}
		return Outcome{}
	}

	heirs, certain := r.heirs(d, kind, key, now)
	reason := spec.KeptTransferred
	if !certain {
		reason = spec.KeptUnknownPlan
	}
	foreign := r.Foreign(d, kind, key) || kind == spec.KindRealServer && d.InGroup(key)
	_, grouped := d.Groups[key]
	switch {
	case foreign && r.Transfers(d, kind, key, now):
		return Outcome{Kept: spec.KeptTransferred} // the create came first
	case foreign:
		return Outcome{Kept: spec.KeptOtherOwner}
	case len(heirs) == 0 && r.Releases:
		return Outcome{spec.KeptTransferred, d.Release(kind, key)}
	case len(heirs) == 0:
		return Outcome{}
	case kind == spec.KindRealServerGroup &&
		(!grouped || slices.ContainsFunc(heirs, func(n spec.PlanNote) bool { return n.Ungroup })):
		return Outcome{} // each of its servers has its own outcome
	}
	if to := heirs[len(heirs)-1].To; to != "" && certain {
		return Outcome{reason, d.SetOwner(kind, key, to, true)}
	}
	return Outcome{reason, d.Release(kind, key)}
}

// Transfers reports whether the plan that destroys the resource gives an object to another resource.
func (r Resource) Transfers(d spec.Desired, kind spec.Kind, key string, now time.Time) bool {
	heirs, _ := r.heirs(d, kind, key, now)
	return slices.ContainsFunc(heirs, func(n spec.PlanNote) bool { return n.Destroys })
}

// heirs returns the notes by which the plan of a delete keeps an object. They are not certain if the delete may also
// belong to a plan that does not keep it.
func (r Resource) heirs(d spec.Desired, kind spec.Kind, key string, now time.Time) (heirs []spec.PlanNote, certain bool) {
	if r.Plan == "" {
		return nil, true
	}

	is := d.OwnershipOf(kind, key)
	notes, basis := r.selectNotes(d, kind, key, func(n spec.PlanNote) bool { return r.knowsPlan() || r.mayBeDestroyedBy(n, is, now) })

	keeps := map[string]bool{} // by plan
	for _, n := range notes {
		if n.Keeps {
			heirs, keeps[n.Plan] = append(heirs, n), true
		}
	}
	disputed := slices.ContainsFunc(notes, func(n spec.PlanNote) bool { return !keeps[n.Plan] })

	return heirs, basis != Presumed && !disputed
}

// mayBeDestroyedBy reports whether a note is about the destroy of the resource, whose object has the ownership is.
func (r Resource) mayBeDestroyedBy(n spec.PlanNote, is spec.Ownership, now time.Time) bool {
	if !n.Destroys || !r.sameFormat(n) || distrustedUnbound(n, now) {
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
		return is.Owner != "" || is.Released || r.planDestroys(d, kind, key) || r.managedByUnbound(d, kind, key)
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
