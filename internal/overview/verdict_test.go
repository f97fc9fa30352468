package overview

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func verdictOn(directors ...spec.ClusterDirector) string {
	return ProblemsOf(spec.Cluster{Directors: directors}).Verdict(directors)
}

func warningsOf(messages ...string) spec.WarningFields {
	var all spec.Warnings
	for _, message := range messages {
		all = append(all, spec.Warning{Code: spec.WarningStateUnwritable, Message: message})
	}
	return all.Fields()
}

func TestProblemsAreCounted(t *testing.T) {
	t.Parallel()
	well := spec.Status{
		IPVS:          spec.IPVSStatus{Available: true},
		VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: spec.VRRPInstanceState{State: spec.InstanceBackup}}},
		VirtualServers: map[string]spec.VirtualServerStatus{"web": {
			VirtualServerState: spec.VirtualServerState{State: spec.ServiceUp},
			RealServers: map[string]spec.RealServerStatus{
				"new":            {RealServerState: spec.RealServerState{Reason: spec.NotCheckedYet}},
				"in maintenance": {RealServerState: spec.RealServerState{Reason: "no answer", Drain: &spec.DrainState{Kind: spec.DrainMaintenance}}},
			},
		}},
		AnycastStatus: spec.AnycastStatus{AnycastAddresses: map[string]spec.AnycastAddressState{"web": {State: spec.AnycastWithdrawn, Failover: true}}},
	}
	if got := verdictOn(spec.ClusterDirector{Status: &well}); got != spec.AllIsWell {
		t.Errorf("nothing is wrong, and it says %q", got)
	}
	unhealthy := spec.Status{
		Degraded: "the disk is broken",
		VRRPInstances: map[string]spec.VRRPInstanceStatus{
			"web": {VRRPInstanceState: spec.VRRPInstanceState{State: spec.InstanceFault}, WarningFields: warningsOf("a stranger")},
		},
		VirtualServers: map[string]spec.VirtualServerStatus{
			"web":  {VirtualServerState: spec.VirtualServerState{State: spec.ServiceDown}},
			"mail": {VirtualServerState: spec.VirtualServerState{State: spec.ServiceDegraded}},
		},
		CheckScripts:  map[string]spec.CheckScriptStatus{"gateway": {}},
		AnycastStatus: spec.AnycastStatus{AnycastAddresses: map[string]spec.AnycastAddressState{"web": {State: spec.AnycastNoPeer}}},
	}
	want := "degraded, no IPVS, 2 virtual servers down, 1 VRRP instance in fault, 1 check script failing, " +
		"1 anycast address not advertised, 1 warning"
	if diff := cmp.Diff(want, verdictOn(spec.ClusterDirector{Status: &unhealthy})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestVerdictDescribesClusterProblems(t *testing.T) {
	t.Parallel()
	is := func(name string, state spec.InstanceState, warnings ...string) spec.ClusterDirector {
		return spec.ClusterDirector{Name: name, Status: &spec.Status{
			IPVS: spec.IPVSStatus{Available: true}, WarningFields: warningsOf(warnings...),
			VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: spec.VRRPInstanceState{State: state}}},
		}}
	}
	dead := spec.ClusterDirector{Name: "d3", Error: "no answer"}
	empty := spec.ClusterDirector{Name: "d5", Status: &spec.Status{IPVS: spec.IPVSStatus{Available: true}}}
	for want, directors := range map[string][]spec.ClusterDirector{
		"no director has anything to serve: run terraform apply": {empty, empty},

		spec.AllIsWell:               {is("d1", spec.InstanceActive), is("d2", spec.InstanceBackup)},
		"web is active on d1 and d2": {is("d1", spec.InstanceActive), is("d2", spec.InstanceActive)},
		"web is not active on any reachable director; d3 cannot be reached": {is("d1", spec.InstanceBackup), dead},
		"1 warning":                     {is("d1", spec.InstanceActive, "full"), is("d2", spec.InstanceBackup, "full")},
		"d1: 2 warnings; d2: 1 warning": {is("d1", spec.InstanceActive, "full", "old"), is("d2", spec.InstanceBackup, "old")},
		"d2 and d4: 1 warning":          {is("d1", spec.InstanceActive), is("d2", spec.InstanceBackup, "old"), is("d4", spec.InstanceBackup, "old")},
	} {
		if diff := cmp.Diff(want, verdictOn(directors...)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
	if got := verdictOn(is("d1", spec.InstanceBackup)); got != spec.AllIsWell {
		t.Errorf("a backup that knows no others: %s", got)
	}
}

func TestOnlyAServiceNeedsIPVS(t *testing.T) {
	t.Parallel()
	s := spec.Status{VRRPInstances: map[string]spec.VRRPInstanceStatus{"db": {VRRPInstanceState: spec.VRRPInstanceState{
		State: spec.InstanceFault, LocalService: spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonStandby},
	}}}}
	if got := verdictOn(spec.ClusterDirector{Status: &s}); got != spec.AllIsWell {
		t.Errorf("a standby director without IPVS: %s", got)
	}
	s.VirtualServers = map[string]spec.VirtualServerStatus{"web": {VirtualServerState: spec.VirtualServerState{State: spec.ServiceUp}}}
	if got := verdictOn(spec.ClusterDirector{Status: &s}); got != "no IPVS" {
		t.Errorf("with a virtual server: %q", got)
	}
}

func TestAProblemOfALaterVersionAlarms(t *testing.T) {
	t.Parallel()
	c := spec.Cluster{
		Directors: []spec.ClusterDirector{{Name: "d1", Status: &spec.Status{VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {}}}}},
		Serving:   &spec.Serving{Problems: spec.Warnings{{Code: "of_a_later_version", Director: "d1", Evidence: "it is hot"}}},
	}

	all := ProblemsOf(c)
	if verdict := all.Verdict(c.Directors); all.IsWell() || all.SeenFrom("d1").IsWell() || verdict != "1 other problem" {
		t.Errorf("the verdict is %q", verdict)
	}
	if incident := Diagnose(c, all); incident.Cause.Evidence != "it is hot" || incident.Next.Command == "" {
		t.Errorf("the incident is %+v", incident)
	}
}

func TestANameIsNotBothUnservedAndInDoubt(t *testing.T) {
	t.Parallel()
	inDoubt := spec.ServiceVerdict{Problems: []spec.WarningCode{spec.WarningServingUnknown}}
	c := spec.Cluster{Serving: &spec.Serving{
		Services:      map[string]spec.ServiceVerdict{"web": {Problems: []spec.WarningCode{spec.WarningNotServed}}},
		VRRPInstances: map[string]spec.ServiceVerdict{"web": inDoubt, "mail": inDoubt},
	}}

	if got := ProblemsOf(c).Verdict(nil); got != "not served: web; not known to be served: mail" {
		t.Errorf("the verdict is %q", got)
	}
}

func TestDriftComesBeforeOnlyTheOutageThatItCanExplain(t *testing.T) {
	t.Parallel()
	forwarding := spec.Drift{Kind: spec.KindIPVSSettings, Name: "default", Field: "net.ipv4.ip_forward", Actual: "0", Want: "1"}
	weight := spec.Drift{Kind: spec.KindRealServer, Name: "mail", Field: "weight", Actual: "0", Want: "1"}

	for _, tt := range []struct {
		drift  spec.Drift
		reason string
		want   spec.WarningCode
	}{
		{forwarding, spec.ReasonPathFails, spec.WarningDrift},
		{forwarding, "checks_fail", spec.WarningNotServed},
		{weight, spec.ReasonPathFails, spec.WarningNotServed},
	} {
		outage := spec.Warning{Code: spec.WarningNotServed, Object: spec.KindVirtualServer.Named("web"), Director: "d1", Reason: tt.reason, Evidence: "x"}
		all := ProblemsOf(spec.Cluster{
			Directors: []spec.ClusterDirector{{Name: "d1", Status: &spec.Status{Drift: []spec.Drift{tt.drift}}}},
			Serving:   &spec.Serving{Problems: spec.Warnings{outage}},
		})
		if all[0].Code != tt.want {
			t.Errorf("with %s and %s, the first problem is %s", tt.drift.Field, tt.reason, all[0].Code)
		}
	}
}
