package ownership

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const namedRun = spec.NamedRunPrefix + "hash"

var (
	withID = inRun(namedRun)
	replan = inPlan("replan")
)

func plansOf(notes []spec.PlanNote) string {
	plans := map[string]bool{}
	for _, n := range notes {
		plans[n.Plan] = true
	}
	return st.Flags(plans)
}

func TestSelectionPrefersWhatIdentifiesThePlan(t *testing.T) {
	plain, named := resource("r", ""), resource("r", "")
	named.Run = namedRun
	namedDestroy := named
	namedDestroy.Plan = "q"
	other := note(server, destroys, otherPlan)

	for name, c := range map[string]struct {
		by    Resource
		given given
		want  string
		basis Basis
	}{
		"ID of a destroy":              {namedDestroy, given{note(server, destroys, withID), other}, "q", Exact},
		"plan_id":                      {named, given{note(server, destroys, withID), other}, "p", Exact},
		"plan_id in another directory": {named, given{note(server, destroys, withID, elsewhere), other}, "p", Exact},
		"plan_id on another note":      {named, given{note(server, collides, withID), other}, "", Exact},
		"plan_id used twice":           {named, given{note(server, destroys, withID), note(server, destroys, withID, otherPlan)}, "p q", Exact},
		"plan_id never seen":           {named, given{other}, "q", Inferred},
		"plan_id only in the apply":    {named, given{note(server, destroys, withID, replan), other}, "q", Inferred},
		"same process":                 {plain, given{note(server, destroys, inRun("this")), other}, "p", Inferred},
		"same workspace":               {plain, given{note(server, destroys, elsewhere), other}, "q", Inferred},
		"another workspace":            {plain, given{note(server, destroys, elsewhere)}, "p", Presumed},
		"API client":                   {Resource{}, given{other}, "", Presumed},
	} {
		notes, basis := c.by.selectNotes(state(c.given), server, keyOf(server), func(n spec.PlanNote) bool { return n.Destroys })
		if got := plansOf(notes); got != c.want || basis != c.basis {
			t.Errorf("%s: plans %q on basis %d, want %q on %d", name, got, basis, c.want, c.basis)
		}
	}
}

func TestPlanIDSettlesAnAmbiguousDestroy(t *testing.T) {
	by := resource("old", spec.AnyPlan)
	by.Run = namedRun

	for want, notes := range map[spec.KeptReason]given{
		spec.KeptTransferred: {note(server, moves, withID, elsewhere), note(server, destroys, otherPlan)},
		"":                   {note(server, destroys, withID), note(server, moves, otherPlan)},
	} {
		if got := by.Destroy(state(notes), server, keyOf(server)).Kept; got != want {
			t.Errorf("kept because of %q, want %q", got, want)
		}
	}
}

func TestApplyForgetsOnlyItsOwnSecondPlan(t *testing.T) {
	d := state(given{note(server, destroys), note(server, destroys, replan), removal(replan)})
	all := func(spec.PlanNote) bool { return true }

	if changes := resource("r", "").ForgetReplan(d, "another caller"); changes != nil {
		t.Errorf("another caller deletes %v", changes)
	}

	d = st.With(d, resource("r", "").ForgetReplan(d, "")...)
	left := append(d.PlanNotes.Of(server, keyOf(server), all), d.PlanNotes.Of(spec.KindVRRPInstance, "vi", all)...)
	if got := plansOf(left); got != "p" {
		t.Errorf("plans %q remain, want p", got)
	}
}
