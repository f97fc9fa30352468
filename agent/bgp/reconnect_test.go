package bgp

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The times of the health check that beginChecked configures.
const (
	checkTimeout  = time.Second
	checkRecovery = 2*10*time.Second + checkTimeout
)

const (
	mayTimeOut   = "its BGP session is back, but the health checks of virtual server mail may still time out"
	notRecovered = "its BGP session is back, but virtual server mail has not recovered yet"
)

// beginChecked starts with a second service at the address, which has a health check.
func (b *bench) beginChecked() {
	b.desired.VirtualServers["mail"] = spec.VirtualServer{Address: vip,
		HealthCheck: &spec.HealthCheck{Interval: spec.Duration(10 * time.Second), Timeout: spec.Duration(checkTimeout), Rise: 2}}
	b.desired.RealServers = spec.Servers[spec.RealServer]{"mail": {netip.MustParseAddrPort("192.0.2.21:25"): {}}}
	b.begin()
	b.wants("at first", spec.AnycastAdvertised, "", preferredRoute())
}

// reconnect loses the session, and gets it back after a while.
func (b *bench) reconnect() {
	b.t.Helper()
	b.unresponsive = true
	b.again()
	b.wants("without a session", spec.AnycastNoPeer, "BGP peer router: it does not answer", lastResortRoute())
	if _, addresses := b.Status(); !addresses[b.name()].IsTrouble() {
		b.t.Error("an address without a session is not reported as trouble")
	}
	elapse(time.Hour)
	b.again()
	b.unresponsive = false
	b.again()
}

func elapse(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestReconnect_WaitsForChecksInFlight(t *testing.T) {
	onBench(t, func(b *bench) {
		b.beginChecked()
		b.reconnect()
		elapse(checkTimeout - time.Millisecond)
		b.wants("while a check may time out", spec.AnycastLastResort, mayTimeOut, lastResortRoute())
		if _, addresses := b.Status(); addresses["web"].IsTrouble() {
			t.Error("the wait is reported as trouble")
		}
		elapse(time.Millisecond)
		b.wants("after the timeout", spec.AnycastAdvertised, "", preferredRoute())
		b.down = "mail"
		b.again()
		b.wants("when one service fails later", spec.AnycastAdvertised, "", preferredRoute())
	})
}

// After a short cut only some services are down, and some go down after the session is back.
func TestReconnect_WaitsUntilEveryServiceRecovers(t *testing.T) {
	for name, fail := range map[string]func(*bench){
		"down":            func(b *bench) { b.down = "mail" },
		"failing open":    func(b *bench) { b.lastResort, b.recovering = "mail", "mail" },
		"missing servers": func(b *bench) { b.recovering = "mail" },
	} {
		t.Run(name, func(t *testing.T) {
			onBench(t, func(b *bench) {
				b.beginChecked()
				b.reconnect()
				elapse(checkTimeout / 2)
				b.again()
				fail(b)
				b.again()
				elapse(checkRecovery / 2)
				b.wants("before it recovers", spec.AnycastLastResort, notRecovered, lastResortRoute())
				b.again()
				b.down, b.lastResort, b.recovering = "", "", ""
				b.again()
				b.wants("when it has recovered", spec.AnycastAdvertised, "", preferredRoute())
			})
		})
	}
}

func TestReconnect_NeverWithdrawsAndIsBounded(t *testing.T) {
	onBench(t, func(b *bench) {
		v := b.desired.AnycastAddresses["web"]
		v.OnFailure = spec.Withdraw
		b.desired.AnycastAddresses["web"], b.down = v, "mail"
		b.beginChecked()
		b.reconnect()
		b.rename("www")
		elapse(checkTimeout + checkRecovery - time.Millisecond)
		route := lastResortRoute()[vip]
		route.Peers = b.desired.AnycastAddresses["www"].Peers
		b.wants("within the recovery time", spec.AnycastLastResort, notRecovered, map[netip.Addr]Route{vip: route})
		elapse(time.Millisecond)
		route.LastResort = false
		b.wants("when the service stays down", spec.AnycastAdvertised, "", map[netip.Addr]Route{vip: route})
	})
}

func TestReconnect_DoesNotWaitWithoutHealthChecks(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.happened = nil
		b.reconnect()
		b.wants("when the session is back", spec.AnycastAdvertised, "", preferredRoute())
		want := []string{"bgp_peer established -> down", "anycast_address advertised -> no_peer",
			"bgp_peer down -> established", "anycast_address no_peer -> advertised"}
		if diff := cmp.Diff(want, b.happened); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}

// An upgrade or a changed peer must not move traffic to other directors.
func TestReconnect_IgnoresASessionThatTheAgentRestarts(t *testing.T) {
	onBench(t, func(b *bench) {
		b.beginChecked()
		for _, b.begins = range []bool{true, false} {
			b.again()
		}
		b.wants("after the restart", spec.AnycastAdvertised, "", preferredRoute())
	})
}

func TestReconnect_IgnoresOneRouterOfTwo(t *testing.T) {
	onBench(t, func(b *bench) {
		b.desired.BGPPeers["second"] = spec.BGPPeer{Address: router.Next(), RemoteAS: 65000, LocalAS: wrongAS}
		b.beginChecked()
		v := b.desired.AnycastAddresses["web"]
		v.Peers = []string{"second", "router"}
		b.desired.AnycastAddresses["web"] = v
		b.again()
		if route, announced := b.routers.current().Routes[vip]; !announced || route.LastResort {
			t.Errorf("announced: %t, route: %+v, want a preferred route", announced, route)
		}
	})
}

func TestReconnect_StillVerifiesChanges(t *testing.T) {
	onBench(t, func(b *bench) {
		b.scripts = map[string]spec.CheckScriptStatus{"bad": {CheckScriptState: spec.CheckScriptState{Reason: "exit status 1"}}}
		b.beginChecked()
		b.reconnect()
		wantRegression(b.t, b.editAddress(func(v *spec.AnycastAddress) { v.TrackScripts = []string{"bad"} }), "check script bad fails")
	})
}
