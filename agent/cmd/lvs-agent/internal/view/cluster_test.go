package view

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director returns the response of a director that has web in that state, with one real server.
func director(name string, state spec.InstanceState, connections uint64) spec.ClusterDirector {
	return spec.ClusterDirector{Name: name, Status: &spec.Status{
		Name: name, IPVS: spec.IPVSStatus{Available: true},
		VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: spec.VRRPInstanceState{State: state}, Terms: []spec.Term{}}},
		VirtualServers: map[string]spec.VirtualServerStatus{"web": {
			VirtualServerState: spec.VirtualServerState{State: spec.ServiceUp},
			RealServers: map[string]spec.RealServerStatus{
				"192.0.2.21:80": {RealServerState: spec.RealServerState{Healthy: true, Weight: 1}, ActiveConnections: connections},
			},
		}},
	}}
}

func TestDirectorsAreShownSideBySide(t *testing.T) {
	t.Parallel()
	other := director("d2", spec.InstanceBackup, 0)
	other.Status.VirtualServers["mail"] = spec.VirtualServerStatus{VirtualServerState: spec.VirtualServerState{State: spec.ServiceDown}}
	other.Status.AnycastAddresses = map[string]spec.AnycastAddressState{"shop": {State: spec.AnycastAdvertised}}
	other.Status.BGPPeers = map[string]spec.BGPPeerState{"router": {State: spec.PeerEstablished}}
	var got strings.Builder
	PrintCluster(Screen{Writer: &got}, spec.Cluster{Directors: []spec.ClusterDirector{director("d1", spec.InstanceActive, 3), other}})
	want := `d2: 1 virtual server down
CAUSE: d2: virtual server mail is down: it has too few real servers
NEXT: on d2, run: journalctl -u lvs-agent -n 50

d1  no local problem
d2  1 virtual server down

VRRP INSTANCE  d1      d2
web            active  backup

ANYCAST ADDRESS  d1  d2
shop             -   advertised

BGP PEER  d1  d2
router    -   established

VIRTUAL SERVER  REAL SERVER    d1       d2       WEIGHT  OPEN  SHARE          TRAFFIC
mail                           -        down
web                            up       up
                192.0.2.21:80  healthy  healthy  1       3     100% expected  in service

VIP - (web)    d1           d2
  test client  not checked  -
  last served  no record    no record
`
	if diff := cmp.Diff(want, trimLines(got.String())); diff != "" {
		t.Errorf("printed (-want +got):\n%s", diff)
	}
}

func TestDrainedServerShowsItsFailureAndHowToUndo(t *testing.T) {
	t.Parallel()
	c := spec.Cluster{Directors: []spec.ClusterDirector{director("d1", spec.InstanceActive, 0), director("d2", spec.InstanceBackup, 0)}}
	for _, d := range c.Directors {
		d.Status.VirtualServers["web"].RealServers["[2001:db8::22]:80"] = spec.RealServerStatus{
			Reason: "connection refused", Drain: &spec.DrainState{Kind: spec.DrainMaintenance},
		}
	}

	var got strings.Builder
	PrintCluster(Screen{Writer: &got}, c)
	want := `[2001:db8::22]:80  unhealthy  unhealthy  0       0     0% expected    in maintenance, 0 left

To undo a drain, run:
    lvs-agent drain --undo web '[2001:db8::22]:80'
`
	if !strings.Contains(got.String(), want) {
		t.Errorf("want %q in:\n%s", want, &got)
	}
}

func TestClusterShowsTheWarningsThatItCounts(t *testing.T) {
	t.Parallel()
	other := director("d2", spec.InstanceBackup, 0)
	web := other.Status.VirtualServers["web"]
	web.WarningFields = spec.Warnings{{Object: spec.KindVirtualServer.Named("web"), Message: "the list is stale"}}.Fields()
	other.Status.VirtualServers["web"] = web
	var got strings.Builder
	PrintCluster(Screen{Writer: &got}, spec.Cluster{Directors: []spec.ClusterDirector{{Name: "d1", Error: "timeout"}, other}})
	if want := "WARNING: d2: virtual server web: the list is stale\n"; !strings.Contains(got.String(), want) {
		t.Errorf("want %q in:\n%s", want, &got)
	}
}

func TestRevertedDriftIsShownWithoutAnAlarm(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	forwarding := spec.Drift{Kind: spec.KindIPVSSettings, Field: "ip_forward", Actual: "false", Want: "true", Repaired: at}
	d := director("d1", spec.InstanceActive, 0)
	d.Status.Drift = []spec.Drift{forwarding}
	d.Status.RevertedDrift = spec.RevertedDrifts{Latest: []spec.RevertedDrift{{Drift: forwarding, Count: 2, First: at}}, Total: 2}

	var got strings.Builder
	PrintCluster(Screen{Writer: &got}, spec.Cluster{Directors: []spec.ClusterDirector{d}})
	const want = "REVERTED: d1: IPVS settings: ip_forward was false, want true " +
		"(2 times since 2026-01-02 03:04:05 UTC, last at 2026-01-02 03:04:05 UTC), and 1 more\n"
	if !strings.HasPrefix(got.String(), spec.AllIsWell) || !strings.Contains(got.String(), want) {
		t.Errorf("want %q in:\n%s", want, &got)
	}

	if rows := driftTable(*d.Status, at.Add(time.Second)).rows; len(rows) != 1 || rows[0][5] != "1s ago, 2 times" {
		t.Errorf("the director's own table has %q", rows)
	}
}

func TestClusterNamesTheSubjectOfAWarningOnce(t *testing.T) {
	t.Parallel()
	warnings := spec.Warnings{
		{Message: "this director is stale"},
		{Code: spec.WarningPeerStale, Object: spec.Subject{Name: "d2"}, Message: "director d2 has missed changes"},
		{Object: spec.KindCheckScript.Named("proxy"), Message: "check script proxy is flapping"},
	}
	d := director("d1", spec.InstanceActive, 0)
	d.Status.WarningDetails = warnings

	var got strings.Builder
	PrintCluster(Screen{Writer: &got}, spec.Cluster{Directors: []spec.ClusterDirector{d}})

	for _, w := range warnings {
		if want := "WARNING: d1: " + w.Message + "\n"; !strings.Contains(got.String(), want) {
			t.Errorf("want %q in:\n%s", want, &got)
		}
	}
}

func TestClusterNamesEachFailingScriptOnce(t *testing.T) {
	t.Parallel()
	failing := spec.CheckScriptStatus{CheckScriptState: spec.CheckScriptState{Reason: "status 401"}}
	d := director("d1", spec.InstanceActive, 0)
	d.Status.CheckScripts = map[string]spec.CheckScriptStatus{"tracked": failing, "login": failing}
	web := d.Status.VRRPInstances["web"]
	web.Trackers = []spec.TrackerStatus{{Kind: spec.TrackerScript, Name: "tracked", Result: spec.TrackerFailing}}
	d.Status.VRRPInstances["web"] = web

	var got strings.Builder
	PrintCluster(Screen{Writer: &got}, spec.Cluster{Directors: []spec.ClusterDirector{d}})

	for _, want := range []string{"FAILING: d1: check script login: status 401\n", "check script tracked"} {
		if strings.Count(got.String(), want) != 1 {
			t.Errorf("want %q once in:\n%s", want, &got)
		}
	}
}
