package ownership

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RemainingReferrers returns the objects that still refer to a target once the plan that deletes it is fully applied.
// d is the state before the delete.
func (r Resource) RemainingReferrers(d spec.Desired, target spec.Subject) []spec.Subject {
	// Without a plan, nothing distinguishes a mistake from the first half of a rename.
	if r.Plan == "" || !target.Kind.IsReferable() {
		return nil
	}

	// A plan that keeps a reference leaves no note on the referrer, so that of a discarded plan would be selected. The
	// notes on the target, if there are any, show which plans can cause this delete.
	deletes, _ := r.selectNotes(d, target.Kind, target.Name, func(n spec.PlanNote) bool { return n.Destroys })
	isCandidate := func(n spec.PlanNote) bool {
		return len(deletes) == 0 || slices.ContainsFunc(deletes, func(other spec.PlanNote) bool { return other.Plan == n.Plan })
	}

	drops := dropsReferenceTo(target)
	hasNote := func(object spec.Subject) bool {
		notes, _ := r.selectNotes(d, object.Kind, object.Name, func(n spec.PlanNote) bool { return drops(n) && isCandidate(n) })
		return len(notes) > 0
	}

	return withoutNoted(d.References()[target], hasNote)
}

// PlansDropReferences reports whether each of the referrers has a plan that removes its reference to a target.
func PlansDropReferences(d spec.Desired, target spec.Subject, referrers []spec.Subject) bool {
	drops := dropsReferenceTo(target)
	hasNote := func(object spec.Subject) bool { return d.PlanNotes.Of(object.Kind, object.Name, drops) != nil }

	return len(withoutNoted(referrers, hasNote)) == 0
}

func dropsReferenceTo(target spec.Subject) func(spec.PlanNote) bool {
	dropped := spec.DroppedReference(target)
	return func(n spec.PlanNote) bool { return n.Creates == dropped }
}

// withoutNoted returns the referrers that have no note. The note of a group covers all of its servers.
func withoutNoted(referrers []spec.Subject, hasNote func(spec.Subject) bool) []spec.Subject {
	return slices.DeleteFunc(slices.Clone(referrers), func(from spec.Subject) bool {
		service, _, isServer := strings.Cut(from.Name, "/")
		groupHasNote := isServer && hasNote(spec.KindRealServerGroup.Named(service))

		return groupHasNote || hasNote(from)
	})
}
