package serving_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// proxy returns a director whose instance vi has no virtual server. local is a verdict and a reason, or "".
func proxy(state spec.InstanceState, local string) *spec.Snapshot {
	s := st.Snapshot(st.With(spec.Desired{}, st.Instance("vi", 100, `"track_scripts":{"db":{}}`)))
	verdict, reason, _ := strings.Cut(local, " ")
	instance := s.VRRPInstances["vi"]
	instance.Status = spec.VRRPInstanceState{State: state, LocalService: spec.Answer{Verdict: spec.Verdict(verdict), Reason: spec.Reason(reason), Detail: reason}}
	s.VRRPInstances["vi"] = instance
	return s
}

func asPrimary(s *spec.Snapshot) *spec.Snapshot {
	s.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{"db": {
		Spec: st.Decode[spec.CheckScript](`"redis":{"port":6379,"role":"primary"}`), Status: spec.CheckScriptState{Passing: true},
	}}
	return s
}

func reportOn(snapshots ...*spec.Snapshot) *spec.Serving {
	var directors []spec.ClusterDirector
	for i, s := range snapshots {
		directors = append(directors, spec.ClusterDirector{Name: fmt.Sprintf("d%d", i+1), Snapshot: s})
	}
	return serving.Report(directors)
}

func TestVIPWithoutVirtualServers(t *testing.T) {
	t.Parallel()
	const active, backup, fault = spec.InstanceActive, spec.InstanceBackup, spec.InstanceFault
	behindKeepalived := proxy(backup, "")
	instance := behindKeepalived.VRRPInstances["vi"]
	instance.Status.ActiveRouter = "192.0.2.99"
	behindKeepalived.VRRPInstances["vi"] = instance
	renamed := proxy(active, "")
	renamed.VRRPInstances = map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"front": renamed.VRRPInstances["vi"]}
	otherPair := proxy(active, "")
	instance = otherPair.VRRPInstances["vi"]
	instance.Spec.VirtualRouterID, instance.Spec.VirtualAddresses = 99, []netip.Prefix{netip.MustParsePrefix("198.51.100.1/24")}
	otherPair.VRRPInstances["vi"] = instance
	onlyIPv4 := proxy(active, "")
	instance = onlyIPv4.VRRPInstances["vi"]
	instance.Status.Path = spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonVIPRefuses}
	onlyIPv4.VRRPInstances["vi"] = instance

	type directors = []*spec.Snapshot
	for name, c := range map[string]struct {
		directors directors
		// want has the reasons for served and redundant, the problems and the number of pieces of advice.
		want string
	}{
		"healthy":                 {directors{proxy(active, ""), proxy(backup, "")}, "ok ok [] 0"},
		"single director":         {directors{proxy(active, "")}, "ok - [] 0"},
		"split brain":             {directors{proxy(active, ""), proxy(active, "")}, "split_brain split_brain [split_brain] 0"},
		"split after a rename":    {directors{proxy(active, ""), renamed}, "split_brain split_brain [split_brain] 0"},
		"same name, another pair": {directors{proxy(active, ""), proxy(backup, ""), otherPair}, "ok ok [] 0"},
		"no holder":               {directors{proxy(fault, ""), proxy(fault, "")}, "no_holder no_holder [not_served] 0"},
		"two replicas":            {directors{proxy(fault, "no standby"), proxy(fault, "no standby")}, "no_holder no_holder [not_served] 0"},
		"election":                {directors{proxy(backup, ""), proxy(fault, "")}, "holder_unknown holder_unknown [serving_unknown] 0"},
		"keepalived holds it":     {directors{behindKeepalived}, "held_elsewhere - [] 0"},
		"holder unreachable":      {directors{proxy(backup, ""), nil}, "unreachable unreachable [] 0"},
		"backup unreachable":      {directors{proxy(active, ""), nil}, "ok unreachable [] 0"},
		"both proxies are dead":   {directors{proxy(active, "no tracker_fails"), proxy(backup, "no tracker_fails")}, "tracker_fails tracker_fails [not_served] 0"},
		"hook has not finished":   {directors{proxy(active, "unknown hook_pending"), proxy(backup, "")}, "hook_pending hook_pending [serving_unknown] 0"},
		"systemd reloads":         {directors{proxy(active, "unknown systemd_busy"), proxy(backup, "unknown systemd_busy")}, "ok ok [] 0"},
		"database is full":        {directors{proxy(active, "unknown check_inconclusive"), proxy(backup, "")}, "check_inconclusive check_inconclusive [serving_unknown] 0"},
		"one VIP refuses":         {directors{onlyIPv4, proxy(backup, "")}, "vip_refuses vip_refuses [serving_unknown] 0"},
		"spare proxy is dead":     {directors{proxy(active, ""), proxy(backup, "no tracker_fails")}, "ok tracker_fails [not_redundant] 0"},
		"spare has no link":       {directors{proxy(active, ""), proxy(fault, "")}, "ok ineligible [not_redundant] 0"},
		"one of two spares":       {directors{proxy(active, ""), proxy(fault, ""), proxy(backup, "")}, "ok ok [] 0"},
		"tracker may be a role":   {directors{proxy(active, ""), proxy(fault, "unknown tracker_unproven")}, "ok tracker_unproven [] 1"},
		"replica":                 {directors{asPrimary(proxy(active, "")), proxy(fault, "no standby")}, "ok standby [] 0"},
		"two primaries":           {directors{asPrimary(proxy(active, "")), asPrimary(proxy(backup, ""))}, "ok ok [multiple_primaries] 0"},
	} {
		report := reportOn(c.directors...)
		v, redundant := report.VRRPInstances["vi"], spec.Reason("-")
		if v.Redundant != nil {
			redundant = v.Redundant.Reason
		}
		if got := fmt.Sprint(v.Served.Reason, " ", redundant, " ", v.Problems, " ", len(report.Advice)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
		if troubled := strings.Contains(troublesOf(report), "vi"); troubled != (v.Problems != nil) {
			t.Errorf("%s: the summary is %q", name, troublesOf(report))
		}
	}
}

func TestVIPDoesNotRepeatTheProblemsOfItsVirtualServers(t *testing.T) {
	t.Parallel()
	balancer := func() *spec.Snapshot {
		return st.Snapshot(st.State(), "vi")
	}
	report := reportOn(balancer(), balancer())
	if len(report.Problems) != 1 || report.Problems[0].Object.Name != "web" || report.VRRPInstances["vi"].Served.Verdict != spec.VerdictNo {
		t.Errorf("%+v", report)
	}
}

func TestDirectorWhoseServiceFailsIsNotReady(t *testing.T) {
	t.Parallel()
	c := serving.Cluster{"d1": proxy(spec.InstanceActive, ""), "d2": proxy(spec.InstanceBackup, "no standby"), "d3": proxy(spec.InstanceBackup, "")}
	if d2, d3 := c.Ready("d2", st.VIP(100)), c.Ready("d3", st.VIP(100)); d2.Verdict != spec.VerdictNo || d3.Verdict != spec.VerdictYes {
		t.Errorf("d2: %+v, d3: %+v", d2, d3)
	}
}

func TestTwoPrimariesBehindAVirtualServer(t *testing.T) {
	t.Parallel()
	for role, want := range map[string]bool{"primary": true, "writable": false} {
		for servers, several := range map[[2]byte]bool{{21, 22}: true, {21, 91}: false} {
			web := st.Web(`"health_check":{"redis":{"role":"` + role + `"}}`)
			c := serving.Cluster{"d1": st.Snapshot(st.With(spec.Desired{}, web, st.Server(servers[0]), st.Server(servers[1])))}
			if _, found := c.MultiplePrimaries("web"); found != (want && several) {
				t.Errorf("role %s with servers %v: %t", role, servers, found)
			}
		}
	}
}

func TestVIPIsNotRedundantWithoutADirectorThatItBelongsOn(t *testing.T) {
	t.Parallel()
	for directors, want := range map[string]string{"": "not_configured", "d1": "-", "d1,d2": "not_configured"} {
		placed := st.Owned(spec.KindVRRPInstance, "vi", spec.Ownership{Owner: "r", Directors: directors})
		holder, empty := st.Snapshot(st.With(spec.Desired{}, st.Instance("vi", 100), placed), "vi"), st.Snapshot(spec.Desired{})
		holder.Partners, empty.Partners = spec.Partners{"d2": "https://192.0.2.12"}, spec.Partners{"d1": "https://192.0.2.11"}
		got := "-"
		if redundant := reportOn(holder, empty).VRRPInstances["vi"].Redundant; redundant != nil {
			got = string(redundant.Reason)
		}
		if got != want {
			t.Errorf("on %q: %s, want %s", directors, got, want)
		}
	}
}

func TestOnlyAVIPThatIsHeldElsewhereIsNotChecked(t *testing.T) {
	t.Parallel()
	for state, want := range map[spec.InstanceState]bool{spec.InstanceActive: false, spec.InstanceFault: true} {
		if notes := fmt.Sprint(reportOn(proxy(state, "")).Notes); strings.Contains(notes, "whether clients reach vi") != want {
			t.Errorf("%s: the notes are %s", state, notes)
		}
	}
}
