package ownership

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Basis is how a director has found the plans that a request may belong to.
type Basis int

const (
	// Exact means that the request identifies its plan. There can still be several candidates, because a pipeline may
	// reuse a plan_id, and another credential may guess one.
	Exact Basis = iota + 1
	// Inferred means that the plans were made by the Terraform process of the request, or in its workspace.
	Inferred
	// Presumed means that the plans were made elsewhere, so the request may have nothing to do with them.
	Presumed
)

// PlanQuery specifies what a caller of SelectPlans needs to know about an object. P represents a plan, or a part of one.
type PlanQuery[P any] struct {
	Kind spec.Kind
	Key  string
	// Relevant selects the notes that the caller understands.
	Relevant func(spec.PlanNote) bool
	// Read converts notes, oldest first, to the plans among them that can account for the request.
	Read func([]spec.PlanNote) []P
}

// SelectPlans returns the plans that the apply of a resource may be following. It is the only way in which a request
// finds its plan.
func SelectPlans[P any](r Resource, d spec.Desired, q PlanQuery[P]) (candidates []P, basis Basis) {
	notesWhere := func(match func(spec.PlanNote) bool) []spec.PlanNote {
		return d.PlanNotes.Of(q.Kind, q.Key, func(n spec.PlanNote) bool { return match(n) && q.Relevant(n) })
	}

	if r.KnowsPlan() {
		return q.Read(notesWhere(func(n spec.PlanNote) bool { return n.Plan == r.Plan })), Exact
	}

	// Any note shows that the director has seen the plan_id, even one that the caller has no use for. Without one, the
	// director may have missed the plan, or the value may have changed since.
	if spec.IsNamedRun(r.Run) && d.PlanNotes.Of(q.Kind, q.Key, r.sharesRun) != nil {
		return q.Read(notesWhere(r.sharesRun)), Exact
	}

	return infer(r, notesWhere(func(n spec.PlanNote) bool { return !r.replanned(n) }), q.Read)
}

// selectNotes is SelectPlans for callers that work with single notes.
func (r Resource) selectNotes(d spec.Desired, kind spec.Kind, key string, relevant func(spec.PlanNote) bool) ([]spec.PlanNote, Basis) {
	unchanged := func(notes []spec.PlanNote) []spec.PlanNote { return notes }
	return SelectPlans(r, d, PlanQuery[spec.PlanNote]{Kind: kind, Key: key, Relevant: relevant, Read: unchanged})
}

// KnowsPlan reports whether Terraform has passed the random ID of the plan to the request.
func (r Resource) KnowsPlan() bool { return r.Plan != "" && r.Plan != spec.AnyPlan }

// sharesRun reports whether a note is from a complete plan with the run ID of the request.
func (r Resource) sharesRun(n spec.PlanNote) bool {
	return r.Run != "" && n.Run == r.Run && !r.replanned(n)
}

// replanned reports whether a note is from the partial plan that the apply itself makes.
func (r Resource) replanned(n spec.PlanNote) bool { return n.Plan == r.Replan }

// ForgetReplan returns the changes that delete the notes which the apply itself has left as caller. No apply needs them.
// If run IDs repeat, as they can in containers, the next apply would prefer them to its own plan.
func (r Resource) ForgetReplan(d spec.Desired, caller string) []spec.Change {
	if r.Replan == "" {
		return nil
	}

	return d.PlanNotes.DeleteAll(func(n spec.PlanNote) bool { return r.replanned(n) && n.Caller == caller })
}
