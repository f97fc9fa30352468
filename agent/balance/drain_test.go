package balance

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	service          = "-A -t 192.0.2.100:80 -s wrr"
	first1           = "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1"
	second0          = "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 0"
	second1          = "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1"
	testDrainTimeout = spec.Duration(30 * time.Second)
)

// End makes the director its own Drains.
func (d *director) End(ended map[spec.ServerKey]spec.Drain) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for key := range ended {
		d.ended = append(d.ended, key.Address.String())
	}
	return nil
}

func (d *director) wantsEnded(servers ...string) {
	d.t.Helper()
	synctest.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	if diff := cmp.Diff(servers, d.ended); diff != "" {
		d.t.Errorf("drains that ended (-want +got):\n%s", diff)
	}
}

// connect sets the connections of server b.
func (d *director) connect(c ipvs.Connections) { d.connectTo(tcp("192.0.2.100:80"), c) }

func (d *director) connectTo(service ipvs.ServiceKey, c ipvs.Connections) {
	d.table.SetConnections(ipvs.DestinationKey{Service: service, Address: netip.MustParseAddrPort(b)}, c)
}

// removing returns the state after the removal of server b was requested.
func removing(t *testing.T, d spec.Desired, timeout spec.Duration) spec.Desired {
	t.Helper()
	after, err := d.With(d.RemoveServer(server(b), timeout, time.Now())...)
	if err != nil {
		t.Fatal(err)
	}
	return after
}

// inMaintenance returns the state in which server b is in maintenance.
func inMaintenance(d spec.Desired) spec.Desired {
	d = d.Clone()
	d.Drains.Put(server(b), spec.Drain{Since: time.Now()})
	return d
}

func TestRemoval_WaitsForTheLastConnection(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Active: 2, Inactive: 5})
		d.Set(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout))
		d.sync()
		d.wants(service, first1, second0)
		status, _, _ := d.Status(t.Context())
		got := status["web"].RealServers[b]
		if got.Drain == nil || got.Drain.Kind != spec.DrainRemoval || !got.Drain.Deadline.Equal(time.Now().Add(30*time.Second)) || got.ConnectionsLeft != 2 {
			t.Errorf("status is %+v, drain %+v", got, got.Drain)
		}
		time.Sleep(10 * time.Second)
		d.wants(service, first1, second0)
		d.wantsEnded()
		d.connect(ipvs.Connections{Inactive: 7})
		time.Sleep(drainPoll)
		d.wants(service, first1)
		d.wantsEnded(b)
		if status, _, _ := d.Status(t.Context()); len(status["web"].RealServers) != 1 {
			t.Errorf("servers in status are %v, want one", status["web"].RealServers)
		}
		d.writes(0, func() { time.Sleep(time.Minute) })
		d.wantsEnded(b)
	})
}

// A request runs its own pass, so Run has to continue the drain that it starts.
func TestRemoval_StartedByARequestCompletesWithTheLastConnection(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		time.Sleep(time.Millisecond) // Run has nothing left to do
		d.connect(ipvs.Connections{Active: 2})
		d.SetDesired(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout), "web")
		if err := d.SyncServices(t.Context(), "web"); err != nil {
			t.Fatal(err)
		}
		d.connect(ipvs.Connections{})
		time.Sleep(drainPoll + time.Millisecond)
		d.wants(service, first1)
		d.wantsEnded(b)
	})
}

func TestRemoval_WithoutConnectionsCompletesSynchronously(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		var seen []string
		d.table.Refuse(func(op ipvs.Op) error { seen = append(seen, op.String()); return nil })
		d.Set(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout))
		d.sync()
		d.wantsEnded(b)
		// Set weight 0 before counting connections, because a client may have just connected.
		want := []string{"ipvsadm -e -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 0", "ipvsadm -d -t 192.0.2.100:80 -r 192.0.2.22:80"}
		if diff := cmp.Diff(want, seen); diff != "" {
			t.Errorf("operations (-want +got):\n%s", diff)
		}
	})
}

func TestRemoval_CompletesAtItsDeadline(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		d.Set(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout))
		time.Sleep(29900 * time.Millisecond)
		d.wants(service, first1, second0)
		time.Sleep(200 * time.Millisecond)
		d.wants(service, first1)
		d.wantsEnded(b)
	})
}

// The last packets of a connection may be in flight when the kernel no longer counts it as active.
func TestRemoval_LingersForTheLastPackets(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Inactive: 1})
		d.Set(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout))
		d.sync()
		d.wants(service, first1, second0)
		time.Sleep(2 * drainLinger)
		d.wants(service, first1)
	})
}

func TestRemoval_OverUDPWaitsForInactiveConnectionsToo(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		udp := with(plain(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Protocol = spec.UDP })
		d.Set(udp)
		d.sync()
		key := ipvs.AddressKey(ipvs.UDP, netip.MustParseAddrPort("192.0.2.100:80"))
		d.connectTo(key, ipvs.Connections{Inactive: 3})
		d.Set(removing(t, udp, testDrainTimeout))
		time.Sleep(10 * time.Second)
		d.wantsEnded()
		d.connectTo(key, ipvs.Connections{})
		time.Sleep(drainPoll)
		d.wantsEnded(b)
	})
}

func TestRemoval_IsImmediateWhereWeight0DoesNotKeepClientsAway(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		hashed := with(plain(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Scheduler = "dh" })
		d.Set(hashed)
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		d.writes(1, func() { d.Set(removing(t, hashed, testDrainTimeout)) })
		d.wantsEnded(b)
		d.Set(inMaintenance(hashed))
		d.wants("-A -t 192.0.2.100:80 -s dh", first1)
	})
}

func TestRemoval_HashingSchedulerFallsBackMeanwhile(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		for _, scheduler := range []string{"sh", "mh"} {
			hashed := with(plain(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Scheduler = scheduler })
			strict, lent := "-A -t 192.0.2.100:80 -s "+scheduler, "-A -t 192.0.2.100:80 -s "+scheduler+" -b "+scheduler+"-fallback"
			d.Set(hashed)
			d.sync()
			d.connect(ipvs.Connections{Active: 1})
			d.Set(inMaintenance(hashed))
			d.wants(lent, first1, second0)
			d.Set(hashed)
			d.wants(strict, first1, second1)
			d.Set(removing(t, hashed, testDrainTimeout))
			d.wants(lent, first1, second0)
			d.connect(ipvs.Connections{})
			time.Sleep(drainPoll + drainLinger)
			d.wantsEnded(b)
			d.ended = nil
			d.wants(strict, first1)
		}
	})
}

func TestRemoval_ServerThatComesBackTakesConnectionsImmediately(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(web(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		d.Set(removing(t, web(weights{a: 1, b: 1}), testDrainTimeout))
		time.Sleep(5 * time.Second)
		d.wants(service, first1, second0)
		d.checks.set(b, spec.HealthUnknown) // not checked since
		d.Set(web(weights{a: 1, b: 1}))
		d.wants(service, first1, second1)
		time.Sleep(time.Minute)
		d.wants(service, first1, second1)
		d.wantsEnded()
	})
}

func TestRemoval_ServerThatComesBackLaterIsCheckedFirst(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(web(weights{a: 1, b: 1}))
		d.sync()
		d.Set(removing(t, web(weights{a: 1, b: 1}), testDrainTimeout))
		d.wants(service, first1)
		d.checks.set(b, spec.HealthUnknown)
		d.Set(web(weights{a: 1, b: 1}))
		d.wants(service, first1)
	})
}

// Check results do not affect a server that is being removed.
func TestRemoval_IsNotChangedByHealthChecks(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		removed := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.OnFailure = spec.Remove })
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(removed)
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		d.Set(removing(t, removed, testDrainTimeout))
		d.sync()
		d.writes(0, func() {
			d.checks.set(b, spec.Unhealthy)
			d.Trigger()
			synctest.Wait()
			d.checks.set(b, spec.Healthy)
			d.Trigger()
		})
		d.wants(service, first1, second0)
	})
}

func TestRemoval_KeepsItsDeadlineThroughARestart(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		leaving := removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout)
		d.Set(leaving)
		d.sync()
		time.Sleep(20 * time.Second)
		d.restart(drift.Repair)
		d.writes(0, func() { d.Set(leaving) })
		time.Sleep(9 * time.Second)
		d.wantsEnded()
		time.Sleep(2 * time.Second)
		d.wants(service, first1)
		d.wantsEnded(b)
	})
}

// on_stop = "release" takes the service away, and with it what a drain waits for. Maintenance is the operator's.
func TestServerPutAgain_CancelsItsRemovalButNotItsMaintenance(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		both := plain(weights{a: 1, b: 1})
		d.Set(both)
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		for what, desired := range map[string]spec.Desired{"a drain": removing(t, both, testDrainTimeout), "maintenance": inMaintenance(both)} {
			d.Set(desired)
			d.sync()
			d.wants(service, first1, second0)
			d.stop()
			if err := d.Release(t.Context()); err != nil {
				t.Errorf("release during %s: %v", what, err)
			}
			d.wants()
			d.wantsEnded()
			d.start(t, drift.Repair)
			d.Set(desired)
			d.sync()
			if what == "maintenance" {
				d.wants(service, first1, second0)
				d.wantsEnded()
			} else {
				d.wants(service, first1)
				d.wantsEnded(b)
				d.ended = nil
			}
		}
	})
}

func TestRemoval_IsNotLongerAfterTheClockJumpedBack(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		leaving := removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout)
		drain, _ := leaving.Drains.Get(server(b))
		drain.Since = drain.Since.Add(time.Hour)
		leaving.Drains.Put(server(b), drain)
		d.Set(leaving)
		time.Sleep(31 * time.Second)
		d.wantsEnded(b)
	})
}

// After a reboot the kernel's table is empty: there is nothing that would have to drain.
func TestDeadline_IsMonotonic(t *testing.T) {
	t.Parallel()
	now := time.Now()
	d := spec.Drain{Server: &spec.RealServer{}, Since: now.Round(0).Add(-10 * time.Second), Timeout: spec.Duration(30 * time.Second)} // as it is read from disk
	got := deadline(d, now)
	if got.String() == got.Round(0).String() {
		t.Errorf("%v is wall time", got)
	}
	if left := got.Sub(now); left < 19*time.Second || left > 21*time.Second {
		t.Errorf("it is over in %s, want 20s", left)
	}
}

func TestRemoval_IsImmediateForAServerThatIsNotInTheTable(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout))
		d.wants(service, first1)
		d.wantsEnded(b)
	})
}

func TestRemoval_CompletesWithItsService(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		leaving := removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout)
		d.Set(leaving)
		d.sync()
		gone := leaving.Clone()
		clear(gone.VirtualServers)
		clear(gone.RealServers)
		d.Set(gone)
		d.wants()
		d.wantsEnded(b)
	})
}

func TestRemoval_ContinuesUnderThePolicyReport(t *testing.T) {
	onDirector(t, drift.Report, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		d.Set(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout))
		d.wants(service, first1, second0)
		d.operator("192.0.2.100:80", b, 5) // it remains, and is reported
		time.Sleep(31 * time.Second)
		d.wants(service, first1)
		d.wantsEnded(b)
	})
}

func TestRemoval_CompletesOnlyWhenTheServerIsGoneFromTheTable(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.table.Refuse(func(op ipvs.Op) error {
			if strings.HasPrefix(op.String(), "ipvsadm -d") {
				return syscall.ENOMEM
			}
			return nil
		})
		d.Set(removing(t, plain(weights{a: 1, b: 1}), testDrainTimeout))
		if err := d.Sync(t.Context()); !errors.Is(err, syscall.ENOMEM) {
			t.Errorf("error is %v, want %v", err, syscall.ENOMEM)
		}
		d.wantsEnded()
		d.table.Refuse(nil)
		time.Sleep(10 * time.Second)
		d.wantsEnded(b)
	})
}

func TestMaintenance_TakesAServerOutOfTheQuorumUntilItIsUndone(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		want := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Quorum.Weight = 2 })
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(want)
		d.sync()
		d.connect(ipvs.Connections{Active: 4})
		d.Set(inMaintenance(want))
		d.sync()
		d.wants(service, first1, second0)
		time.Sleep(24 * time.Hour)
		d.wants(service, first1, second0)
		if up, _ := d.Service("web"); up {
			t.Error("the service is up without its quorum")
		}
		status, _, differences := d.Status(t.Context())
		got := status["web"].RealServers[b]
		if got.Drain == nil || got.Drain.Kind != spec.DrainMaintenance || !got.Drain.Deadline.IsZero() || got.ConnectionsLeft != 4 || !got.Healthy {
			t.Errorf("status is %+v, drain %+v", got, got.Drain)
		}
		if len(differences) != 0 || status["web"].LiveWeight != 1 {
			t.Errorf("drift is %v and live weight %d, want none and 1", differences, status["web"].LiveWeight)
		}
		d.restart(drift.Repair)
		d.writes(0, func() { d.Set(inMaintenance(want)) })
		d.Set(want)
		d.wants(service, first1, second1)
		d.wantsEnded()
	})
}

func TestRemoval_SeveralEndIndependently(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		want := plain(weights{a: 1, b: 1})
		d.Set(want)
		d.sync()
		d.connect(ipvs.Connections{Active: 1})
		want = removing(t, want, testDrainTimeout)
		want, err := want.With(want.RemoveServer(server(a), testDrainTimeout, time.Now())...)
		if err != nil {
			t.Fatal(err)
		}
		d.Set(want)
		d.sync()
		d.wants(service, second0)
		d.wantsEnded(a)
		time.Sleep(31 * time.Second)
		d.wants(service)
		d.wantsEnded(slices.Concat([]string{a}, []string{b})...)
		if ended := d.events.Since(time.Time{}, spec.EventDrainEnded); len(ended) != 2 {
			t.Errorf("ends of drains were told: %v, want 2", ended)
		}
	})
}
