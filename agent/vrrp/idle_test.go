package vrrp_test

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEngine_MeasuresWakeupLatencyWithoutInstances(t *testing.T) {
	t.Parallel()
	d := start(t, onKernelThreads(), "192.0.2.11/24", &link.MemoryLedger{})
	// The first query interrupts the sleep before its first wakeup. After that, only a query can publish a result.
	eventually(t, "there is a measurement", func() bool {
		time.Sleep(1200 * time.Millisecond)
		return d.engine.WakeupLatency.Worst() > 0
	})
}

func TestEngine_PollsOnlyForWhatTheKernelDoesNotReport(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(*spec.VRRPInstance)
		polls  bool
	}{
		"plain":       {func(*spec.VRRPInstance) {}, false},
		"fault":       {func(v *spec.VRRPInstance) { v.Interface = "missing" }, true},
		"tracker":     {func(v *spec.VRRPInstance) { v.TrackScripts = map[string]spec.Track{"ok": {}} }, false},
		"virtual MAC": {func(v *spec.VRRPInstance) { v.VirtualMAC = true }, true},
		"accept_mode": {func(v *spec.VRRPInstance) { v.AcceptMode = new(false) }, true},
		"route": {func(v *spec.VRRPInstance) {
			v.VirtualRoutes = []spec.VirtualRoute{{Destination: netip.MustParsePrefix("198.51.100.0/24")}}
		}, true},
		"rule": {func(v *spec.VRRPInstance) {
			v.VirtualRules = []spec.VirtualRule{{Priority: 100, From: netip.MustParsePrefix("198.51.100.0/24"), Table: 100}}
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
				d.scripts.pass("ok")
				d.machine.SetFailure("missing", "no such interface")
				v := steady(100)
				tt.change(&v)
				d.set(web(v))
				eventually(t, "it has started", func() bool { return d.status().State != spec.InstanceInitialize })
				if fault := d.status().State == spec.InstanceFault; fault != (name == "fault") {
					t.Fatalf("status: %+v", d.status())
				}
				if got := d.engine.NeedsPolling(); got != tt.polls {
					t.Errorf("polls: %t, want %t", got, tt.polls)
				}
			})
		})
	}
}

// countedInterfaces counts how often the engine inspects an interface.
type countedInterfaces struct {
	vrrp.Interfaces
	inspections atomic.Int64
}

func (c *countedInterfaces) Carrier(iface string) (int, error) {
	c.inspections.Add(1)
	return c.Interfaces.Carrier(iface)
}

func TestEngine_PollsTrackersWithoutReadingTheKernel(t *testing.T) {
	t.Parallel()
	const poll = 5 * time.Second

	synctest.Test(t, func(t *testing.T) {
		var interfaces countedInterfaces
		var partners atomic.Int64
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{}, func(c *vrrp.Config) {
			interfaces.Interfaces, c.Interfaces = c.Interfaces, &interfaces
			c.PartnerCount = func() int { return int(partners.Load()) }
		})
		d.scripts.pass("ok")
		v := steady(100)
		v.TrackScripts = map[string]spec.Track{"ok": {}}
		d.set(web(v))
		eventually(t, "it is active", d.is(spec.InstanceActive))

		// Each minute has one verification, at a time that the test does not know.
		pollsThatInspect := func(polls int) (count int) {
			for range polls {
				before := interfaces.inspections.Load()
				time.Sleep(poll)
				synctest.Wait()
				if interfaces.inspections.Load() > before {
					count++
				}
			}
			return count
		}
		time.Sleep(poll)
		if got := pollsThatInspect(24); got != 2 {
			t.Errorf("the interface was inspected in %d polls of two minutes, want 2", got)
		}

		// None of the following changes comes with a Trigger.
		for range 2 {
			partners.Add(1)
			if pollsThatInspect(1) == 0 {
				t.Error("a new partner caused no update")
			}
		}

		for _, want := range []spec.InstanceState{spec.InstanceFault, spec.InstanceActive, spec.InstanceFault} {
			d.scripts.set("ok", want == spec.InstanceActive)
			if want == spec.InstanceActive {
				time.Sleep(poll) // for the election
			}
			pollsThatInspect(1)
			if got := d.status().State; got != want {
				t.Errorf("the state is %s, want %s", got, want)
			}
		}
	})
}
