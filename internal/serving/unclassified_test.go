package serving_test

import (
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestUnclassifiedScript(t *testing.T) {
	t.Parallel()
	passes, fails := spec.CheckScriptState{Passing: true, Reason: "exit status 0"}, spec.CheckScriptState{Reason: "exit status 1"}
	const inDoubt, well = "unknown unknown [serving_unknown] 0", "yes yes [] 0"

	for name, c := range map[string]struct {
		holder, backup spec.CheckScriptState
		tracker        string
		path           spec.Verdict
		// want has the verdicts for served and redundant, the problems and the number of pieces of advice.
		want string
	}{
		"passes":                      {passes, passes, "", "", well},
		"no result yet":               {want: well},
		"fails everywhere":            {fails, fails, "", "", inDoubt},
		"fails everywhere, port open": {fails, fails, "", spec.VerdictYes, inDoubt},
		"fails on the holder":         {fails, passes, "", "", inDoubt},
		"favors the backup":           {fails, passes, "", spec.VerdictYes, well},
		"fails on the backup":         {passes, fails, "", "", "yes unknown [not_redundant] 0"},
		"declared a preference":       {fails, fails, `,"proves_service":false`, "", well},
		"expected to fail":            {fails, fails, `,"inverse":true`, "", well},
	} {
		director := func(state spec.InstanceState, script spec.CheckScriptState) *spec.Snapshot {
			s := proxy(state, "")
			instance := s.VRRPInstances["vi"]
			instance.Spec.TrackScripts["db"] = st.Decode[spec.Track](`"weight":2` + c.tracker)
			instance.Status.Path.Verdict = c.path
			s.VRRPInstances["vi"] = instance
			s.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{
				"db": {Spec: st.Decode[spec.CheckScript](`"process":"haproxy"`), Status: script},
			}
			return s
		}

		report := reportOn(director(spec.InstanceActive, c.holder), director(spec.InstanceBackup, c.backup))
		v := report.VRRPInstances["vi"]
		if got := fmt.Sprint(v.Served.Verdict, " ", v.Redundant.Verdict, " ", v.Problems, " ", len(report.Advice)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestLastResortWithAFailingScriptIsInDoubt(t *testing.T) {
	t.Parallel()
	s := &spec.Snapshot{}
	s.AnycastAddresses = map[string]spec.Object[spec.AnycastAddress, spec.AnycastAddressState]{
		"dns": {Spec: spec.AnycastAddress{TrackScripts: []string{"dig"}}, Status: spec.AnycastAddressState{State: spec.AnycastLastResort}},
	}
	s.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{"dig": {Status: spec.CheckScriptState{Reason: "exit status 9"}}}

	if served := reportOn(s, s).AnycastAddresses["dns"].Served; served.Reason != spec.ReasonTrackerUnproven {
		t.Errorf("served: %+v", served)
	}
}
