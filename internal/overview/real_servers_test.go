package overview

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type statuses = []spec.RealServerStatus

// pairWith returns a pair whose service web has these servers, from 192.0.2.21:80 on. The active director d2 sorts last.
func pairWith(onActive, onBackup statuses) spec.Cluster {
	vip := netip.MustParsePrefix("192.0.2.100/24")
	director := func(name string, state spec.InstanceState, servers statuses) spec.ClusterDirector {
		web := spec.VirtualServerStatus{Scheduler: "wrr", RealServers: map[string]spec.RealServerStatus{}}
		web.State, web.Identity.Address = spec.ServiceUp, vip.Addr()
		for i, s := range servers {
			web.RealServers[fmt.Sprintf("192.0.2.%d:80", 21+i)] = s
		}

		var instance spec.VRRPInstanceStatus
		instance.State, instance.VirtualAddresses = state, []netip.Prefix{vip}
		return spec.ClusterDirector{Name: name, Status: &spec.Status{
			Name: name, IPVS: spec.IPVSStatus{Available: true},
			VRRPInstances:  map[string]spec.VRRPInstanceStatus{"web": instance},
			VirtualServers: map[string]spec.VirtualServerStatus{"web": web},
		}}
	}
	return spec.Cluster{Directors: []spec.ClusterDirector{director("d1", spec.InstanceBackup, onBackup), director("d2", spec.InstanceActive, onActive)}}
}

func weighted(weight int, rate uint64) spec.RealServerStatus {
	return spec.RealServerStatus{Healthy: true, Weight: weight, ConnectionRate: rate}
}

func atLimit() spec.RealServerStatus {
	return spec.RealServerStatus{
		Healthy: true, Weight: 1, ActiveConnections: 1, InactiveConnections: 19, Limit: spec.ConnectionLimit{Upper: 20, Lower: 15, Reached: true},
	}
}

func refusing() spec.RealServerStatus {
	s := atLimit()
	s.Limit.Refuses = true
	return s
}

func TestHealthAndTrafficAreSeparateFacts(t *testing.T) {
	t.Parallel()
	maintenance := &spec.DrainState{Kind: spec.DrainMaintenance}
	up, idle, failing := weighted(1, 0), weighted(0, 0), spec.RealServerStatus{Reason: "connection refused"}
	drained := spec.RealServerStatus{Healthy: true, Drain: maintenance, ConnectionsLeft: 2}
	drainedAndFailing := spec.RealServerStatus{Reason: "connection refused", Drain: maintenance}
	const undo = "lvs-agent drain --undo web 192.0.2.21:80"

	for name, test := range map[string]struct {
		active, backup spec.RealServerStatus
		health         string
		gets           spec.Verdict
		reason         TrafficReason
		text, undo     string
	}{
		"in service":          {up, up, "healthy", spec.VerdictYes, InService, "in service", ""},
		"weight 0":            {idle, idle, "healthy", spec.VerdictNo, ZeroWeight, "weight 0", ""},
		"failing":             {failing, failing, "unhealthy", spec.VerdictNo, FailedCheck, "failed check", ""},
		"failing on a backup": {up, failing, "unhealthy on d1", spec.VerdictYes, InService, "in service", ""},
		"drained":             {drained, drained, "healthy", spec.VerdictNo, Maintenance, "in maintenance, 2 left", undo},
		"drained and failing": {drainedAndFailing, drainedAndFailing, "unhealthy", spec.VerdictNo, Maintenance, "in maintenance, 0 left", undo},
		"drained on a backup": {up, drained, "healthy", spec.VerdictYes, InService, "in service; drained only on d1", undo},
		"at its limit": {
			atLimit(), up, "healthy", spec.VerdictNo, AtLimit, "at upper_threshold 20: 1 open + 19 closed or inactive, resumes below 15", "",
		},
	} {
		s := RealServers(pairWith(statuses{test.active}, statuses{test.backup}))["web"][0]
		got := s.Traffic
		if s.Health.String() != test.health || got.Gets != test.gets || got.Reason != test.reason || got.Text != test.text || got.Undo != test.undo {
			t.Errorf("%s: %s, %+v", name, s.Health, got)
		}
	}
}

func TestSharesAreThoseOfTheActiveDirector(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		servers statuses
		want    []string
	}{
		"little traffic":     {statuses{weighted(95, 3), weighted(5, 1)}, []string{"95% expected", "5% expected"}},
		"enough traffic":     {statuses{weighted(95, 75), weighted(5, 25)}, []string{"75% measured", "25% measured"}},
		"green is live":      {statuses{weighted(0, 0), weighted(1, 0)}, []string{"0% expected", "100% expected"}},
		"a small canary":     {statuses{weighted(999, 0), weighted(1, 0)}, []string{">99% expected", "<1% expected"}},
		"one server is full": {statuses{atLimit(), weighted(1, 0)}, []string{"0% expected", "100% expected"}},
		"none is in service": {statuses{weighted(0, 80), weighted(0, 80)}, []string{"", ""}},
	} {
		c := pairWith(test.servers, statuses{weighted(1, 500), weighted(1, 0)})

		var got []string
		for _, s := range RealServers(c)["web"] {
			got = append(got, s.Share.String())
		}
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestNoShareIsGuessed(t *testing.T) {
	t.Parallel()
	even := statuses{weighted(1, 0), weighted(1, 0)}
	scheduled := func(scheduler string, servers statuses) spec.Cluster {
		c := pairWith(servers, even)
		for _, d := range c.Directors {
			web := d.Status.VirtualServers["web"]
			web.Scheduler = scheduler
			d.Status.VirtualServers["web"] = web
		}
		return c
	}
	backupAlone := pairWith(even, even)
	backupAlone.Directors = backupAlone.Directors[:1]

	for name, c := range map[string]spec.Cluster{
		"sed":                   scheduled("sed", even),
		"sh with a full server": scheduled("sh", statuses{refusing(), weighted(1, 0)}),
		"a backup alone":        backupAlone,
	} {
		if got := RealServers(c)["web"][1].Share; got != (Share{}) {
			t.Errorf("%s: the share is %s", name, got)
		}
	}
}

func TestOnlyALimitThatRefusesClientsIsAnOutage(t *testing.T) {
	t.Parallel()
	free, full := statuses{weighted(1, 0), weighted(1, 0)}, statuses{atLimit(), atLimit()}
	for name, test := range map[string]struct {
		active, backup statuses
		want           Sign
	}{
		"all are full":           {full, free, SignBad},
		"the other has weight 0": {statuses{atLimit(), weighted(0, 0)}, free, SignBad},
		"one is full":            {statuses{atLimit(), weighted(1, 0)}, free, SignOK},
		"one is full with sh":    {statuses{refusing(), weighted(1, 0)}, free, SignBad},
		"full only on a backup":  {free, full, SignOK},
	} {
		if got := ProblemsOf(pairWith(test.active, test.backup)).Sign(); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

func TestConnectionLimitExplainsFailingProbes(t *testing.T) {
	t.Parallel()
	full := statuses{atLimit(), atLimit()}
	c := pairWith(full, full)
	c.Serving = &spec.Serving{Problems: spec.Warnings{{
		Code: spec.WarningNotServed, Object: spec.KindVirtualServer.Named("web"), Director: "d2", Reason: string(serving.PathFails), Message: "refused",
	}}}

	want := "d2: virtual server web refuses new clients: every real server in service is at its connection limit, such as 192.0.2.21:80 at " +
		"upper_threshold 20: 1 open + 19 closed or inactive, resumes below 15"
	if diff := cmp.Diff(want, Diagnose(c, ProblemsOf(c)).Cause.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
