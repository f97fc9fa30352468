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
	if r.Plan != spec.AnyPlan {
		return d.PlanNotes.Of(kind, key, func(n spec.PlanNote) bool { return n.Keeps && n.Plan == r.Plan }), true
	}
	is := d.OwnershipOf(kind, key)
	notes, moved := r.closest(d.PlanNotes.Of(kind, key, func(n spec.PlanNote) bool {
		if n.Unbound != r.unbound() || n.Unbound && (n.ReadOnly || n.Expired(now)) {
			return false
		}
		// An object without an owner may have notes about resources that owned it long ago.
		return n.Destroys && (n.Owner == r.ID || n.Current(is) && (is.Owner != "" || n.Run == r.Run))
	}))
	keeps := map[string]bool{} // by plan
	for _, n := range notes {
		if n.Keeps {
			heirs, keeps[n.Plan] = append(heirs, n), true
		}
	}
	return heirs, !moved && !slices.ContainsFunc(notes, func(n spec.PlanNote) bool { return !keeps[n.Plan] })
}

// ServersAreManaged reports whether every real server of a virtual server has a Terraform resource to delete it.
func (r Resource) ServersAreManaged(d spec.Desired, service string) bool {
	managed := func(kind spec.Kind, key string) bool {
		is := d.OwnershipOf(kind, key)
		return is.Owner != "" || is.Released || d.PlanNotes.Of(kind, key, func(n spec.PlanNote) bool {
			if n.Unbound {
				return r.unbound() && n.To != "" && (!n.ReadOnly || n.Plan == r.Plan)
			}
			return n.Destroys && (n.Plan == r.Plan || r.Plan == spec.AnyPlan && n.Workspace == r.Workspace)
		}) != nil
	}
	if _, grouped := d.Groups[service]; grouped {
		return managed(spec.KindRealServerGroup, service)
	}
	return !slices.ContainsFunc(d.ServersOf(service), func(server spec.ServerKey) bool {
		return !managed(spec.KindRealServer, server.String())
	})
}
