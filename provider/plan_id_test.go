package provider

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyAPlanIDWithAValueNamesThePlan(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]bool{`"pull request #7"`: true, `""`: false, "null": false} {
		directors := newDirectors(t, "d1")
		w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors, "plan_id = "+value))
		w.run(t, oneServer().hcl(), "apply", "-auto-approve")

		w.run(t, layout{service: "web", form: "for_each", servers: []int{21, 22}}.hcl(), "plan")

		notes := directors["d1"].store.Desired().PlanNotes.Of(spec.KindVirtualServer, "web", func(n spec.PlanNote) bool { return spec.IsNamedRun(n.Run) })
		if got := len(notes) > 0; got != want {
			t.Errorf("plan_id = %s: the director has seen an ID: %t", value, got)
		}
	}
}

func TestSavedPlanIsAppliedAsThePipelinesGuideDescribes(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1")
	w := terraformWorkspace(t, "../examples/guides/pipelines", providerBlock(directors))
	w.write(t, "main.tf", oneServer().hcl())
	w.must(t, "apply", "-auto-approve")

	w.write(t, "main.tf", layout{service: "web", form: "for_each", servers: []int{21, 22}}.hcl())
	w.must(t, "plan", "-var", "plan_id=0b6f1c52", "-out=tfplan")
	isNamed := func(n spec.PlanNote) bool { return spec.IsNamedRun(n.Run) }
	if len(directors["d1"].store.Desired().PlanNotes.Of(spec.KindVirtualServer, "web", isNamed)) == 0 {
		t.Error("the director has not seen the ID")
	}

	w.must(t, "apply", "tfplan")
	w.must(t, "plan", "-detailed-exitcode")
}
