package serving_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestOutageIsOnlyADoubtIfTheProbeMayBeAtFault(t *testing.T) {
	t.Parallel()
	var unwitnessed spec.Answer
	reached := spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonOK}
	broken := spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails}
	filtered := spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails, Filtered: true}
	responds, noUnit := spec.CheckScriptState{Responds: true}, spec.CheckScriptState{UnitMissing: true}
	stopped, works := spec.CheckScriptState{Stopped: true}, spec.CheckScriptState{Passing: true}

	for name, c := range map[string]struct {
		check spec.CheckScriptState
		path  spec.Answer
		want  string
		// evidence is part of the problem's message.
		evidence string
	}{
		"status 404":                {responds, unwitnessed, "unknown tracker_fails", "only the check's request"},
		"status 404, VIP is down":   {responds, broken, "no tracker_fails", "it is not served"},
		"missing unit":              {noUnit, reached, "unknown tracker_fails", "only the unit's name"},
		"missing unit, no witness":  {noUnit, unwitnessed, "no tracker_fails", "it is not served"},
		"stopped service":           {stopped, reached, "no tracker_fails", "it is not served"},
		"probes fail":               {works, broken, "no path_fails", "it is not served"},
		"firewall blocks the probe": {works, filtered, "unknown path_fails", "the firewall of d1 blocks these probes"},
	} {
		local := "no tracker_fails"
		if c.check.Passing {
			local = ""
		}
		s := withInstance(proxy(spec.InstanceActive, local), func(v *spec.VRRPInstanceState) { v.Path = c.path })
		s.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{
			"db": {Spec: st.Decode[spec.CheckScript](`"tcp":{"port":443}`), Status: c.check},
		}

		report := reportOn(s)
		expect(t, name, report.VRRPInstances["vi"].Served, c.want)
		if got := report.Problems[0].Message; !strings.Contains(got, c.evidence) {
			t.Errorf("%s: the message is %q, want %q", name, got, c.evidence)
		}
	}
}

func TestBlockedProbesOfAVirtualServerPointToItsConnections(t *testing.T) {
	t.Parallel()
	report := reportOn(with(director(spec.InstanceActive, passing), func(s *service) {
		s.Status.Path = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails, Filtered: true}
	}))

	expect(t, "served", report.Services["web"].Served, "unknown path_fails")
	if got := report.Problems[0].Step; got.Command != "lvs-agent connections" {
		t.Errorf("the step is %+v", got)
	}
}

func TestReportListsOnlyTheTCPPortsThatAWitnessReaches(t *testing.T) {
	t.Parallel()
	reached := spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonOK}
	partly := spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonOK, Detail: "one port is not probed"}

	for name, c := range map[string]struct {
		web               spec.Change
		path              spec.Answer
		service, instance []int
	}{
		"all ports":  {st.Web(), reached, []int{80}, []int{443}},
		"UDP":        {st.Web(`"protocol":"udp"`), reached, nil, []int{443}},
		"some ports": {st.Web(), partly, nil, nil},
		"no witness": {st.Web(), spec.Answer{}, nil, nil},
	} {
		s := st.Snapshot(st.State(c.web, st.Instance("vi", 100, `"service_ports":["443","53/udp"]`)), "vi")
		with(s, func(s *service) { s.Status.Path = c.path })
		withInstance(s, func(v *spec.VRRPInstanceState) { v.Path = c.path })

		report := reportOn(s, nil)
		service, instance := report.Services["web"].Ports, report.VRRPInstances["vi"].Ports
		if !slices.Equal(service, c.service) || !slices.Equal(instance, c.instance) {
			t.Errorf("%s: ports %v and %v, want %v and %v", name, service, instance, c.service, c.instance)
		}
	}
}
