package report

import (
	"context"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/readiness"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRulingIsLoggedOnceEachTimeThatItApplies(t *testing.T) {
	t.Parallel()
	standing := map[string][]spec.Explanation{"web": {
		{Holder: "d2", Ruling: spec.Ruling{Rule: spec.RuleFailedOver, Candidate: "d1"}},
		{Holder: "d2", Ruling: spec.Ruling{Rule: spec.RuleHeld, Candidate: "d3"}},
	}}
	otherCase := map[string][]spec.Explanation{"web": {standing["web"][0]}}
	otherCase["web"][0].Fix = "repair it first"

	logged, want := loggedRulings{}, []int{1, 0, 0, 1, 1}
	for i, all := range []map[string][]spec.Explanation{standing, standing, nil, standing, otherCase} {
		if got := logged.replace(&spec.Snapshot{Name: "d1"}, all)["web"]; len(got) != want[i] {
			t.Errorf("lookup %d logs %+v, want %d lines", i, got, want[i])
		}
	}
}

func TestLookupBuildsASnapshotOnlyIfItCanFindARuling(t *testing.T) {
	t.Parallel()
	active, backup := spec.VRRPInstanceState{State: spec.InstanceActive}, spec.VRRPInstanceState{State: spec.InstanceBackup}
	held, failedOver := backup, backup
	held.Ruling = spec.Ruling{Rule: spec.RuleHeld, Candidate: "d1"}
	failedOver.Failover = true

	for name, c := range map[string]struct {
		status    spec.VRRPInstanceState
		others    serving.Cluster
		hasRuling bool
	}{
		"active":                 {status: active},
		"backup":                 {status: backup},
		"held":                   {status: held},
		"failed over":            {status: failedOver, hasRuling: true},
		"an unreachable partner": {status: active, others: serving.Cluster{"d2": nil}, hasRuling: true},
	} {
		own := &spec.Snapshot{Name: "d1"}
		own.VRRPInstances = map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"web": {Status: c.status}}

		built := false
		news := loggedRulings{}.lookUp(t.Context(), readiness.Sources{
			Others: func(context.Context) serving.Cluster { return c.others },
			Self: func(context.Context) *spec.Snapshot {
				built = true
				return own
			},
		}, map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: c.status}})
		if found := len(news) > 0; built != c.hasRuling || found != c.hasRuling {
			t.Errorf("%s: built a snapshot: %v, found %+v", name, built, news)
		}

		// The shortcut must lose nothing.
		if missed := (loggedRulings{}).replace(own, rules.Explain(serving.Cluster{"": own})); !built && len(missed) > 0 {
			t.Errorf("%s: missed %+v", name, missed)
		}
	}
}
