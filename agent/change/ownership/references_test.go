package ownership

import (
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// The real server refers to the script.
var script, referrer = spec.KindCheckScript.Named("c"), server.Named(st.Key(1))

func withReference(changes given) spec.Desired {
	return st.With(state(changes), st.Server(1, `"health_check":{"script":{"name":"c"}}`))
}

func dropsScript(n *spec.PlanNote) { n.Creates = spec.DroppedReference(script) }

func scriptDeletion(plan string) spec.Change {
	n := spec.PlanNote{PlanIntent: spec.PlanIntent{Plan: plan, Workspace: "here", Run: "earlier", Destroys: true}, At: now}
	return n.Put(spec.OwnershipKey(script.Kind, script.Name))
}

func TestReferrerRemainsUnlessTheDeletingPlanDropsItsReference(t *testing.T) {
	for name, c := range map[string]struct {
		plan    string
		given   given
		remains bool
	}{
		"no note":                     {spec.AnyPlan, nil, true},
		"no plan":                     {"", nil, false},
		"another change":              {spec.AnyPlan, given{note(server, collides)}, true},
		"dropped":                     {spec.AnyPlan, given{note(server, dropsScript)}, false},
		"dropped by its group":        {spec.AnyPlan, given{note(group, dropsScript)}, false},
		"dropped by the same plan":    {spec.AnyPlan, given{scriptDeletion("p"), note(server, dropsScript)}, false},
		"dropped by a discarded plan": {spec.AnyPlan, given{scriptDeletion("q"), note(server, dropsScript)}, true},
		"plan ID of the drop":         {"p", given{note(server, dropsScript)}, false},
		"plan ID of another plan":     {"q", given{note(server, dropsScript)}, true},
	} {
		got := resource("r", c.plan).RemainingReferrers(withReference(c.given), script)
		if slices.Equal(got, []spec.Subject{referrer}) != c.remains {
			t.Errorf("%s: %v remain", name, got)
		}
	}
}

func TestEveryReferrerNeedsAPlanThatDropsItsReference(t *testing.T) {
	d := withReference(given{note(server, dropsScript, otherPlan, elsewhere)})
	if !PlansDropReferences(d, script, []spec.Subject{referrer}) {
		t.Error("the note of another workspace does not count")
	}
	if PlansDropReferences(d, script, []spec.Subject{referrer, spec.KindVRRPInstance.Named("vi")}) {
		t.Error("a referrer without a note is ignored")
	}
}
