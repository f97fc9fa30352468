package ownership

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// infer selects the plans of a request that does not identify its own, by where they were made. It is a guess, and no
// further rule can change that: half of an edit looks the same as the first writes of all of it. Where that
// matters, the request fails, and names plan_id.
func infer[P any](r Resource, notes []spec.PlanNote, read func([]spec.PlanNote) []P) ([]P, Basis) {
	// A Terraform process that has made a plan applies that plan and no other.
	if sameProcess := filter(notes, r.sharesRun); len(sameProcess) > 0 {
		return read(sameProcess), Inferred
	}

	// A saved plan is usually applied where it was made.
	inWorkspace := func(n spec.PlanNote) bool { return n.Workspace == r.Workspace }
	if plans := read(filter(notes, inWorkspace)); len(plans) > 0 {
		return plans, Inferred
	}

	// Otherwise it was moved. A request without a workspace is not from Terraform.
	if r.Workspace == "" {
		return nil, Presumed
	}

	return read(filter(notes, func(n spec.PlanNote) bool { return !inWorkspace(n) })), Presumed
}

func filter(notes []spec.PlanNote, keep func(spec.PlanNote) bool) []spec.PlanNote {
	return slices.DeleteFunc(slices.Clone(notes), func(n spec.PlanNote) bool { return !keep(n) })
}
