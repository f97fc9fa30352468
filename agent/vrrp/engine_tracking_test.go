package vrrp_test

import (
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEngine_TrackedInterfacesChangeThePriority(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
		priority := func(want int) func() bool {
			return func() bool { return d.status().EffectivePriority == want }
		}
		v := instance(150)
		v.TrackInterfaces = map[string]spec.Track{
			"eth1": {Weight: -60},
			"eth2": {Weight: 20},
			"eth3": {Weight: 7, Inverse: true},
		}
		d.set(web(v))
		eventually(t, "all are up", priority(163))
		d.machine.SetFailure("eth1", "interface eth1 has no carrier")
		eventually(t, "eth1 is not", priority(103))
		d.machine.SetFailure("eth2", "interface eth2 is down")
		eventually(t, "neither is eth2", priority(83))
		d.machine.SetFailure("eth3", "interface eth3 is down")
		eventually(t, "nor is eth3", priority(90))

		v.TrackInterfaces = map[string]spec.Track{"eth1": {}}
		d.set(web(v))
		eventually(t, "it is in fault", d.is(spec.InstanceFault))
		if got := d.status().Reason; got != "interface eth1 has no carrier" {
			t.Errorf("reason %q", got)
		}
		d.machine.SetFailure("eth1", "")
		eventually(t, "it is active", d.is(spec.InstanceActive))
		v.TrackInterfaces = map[string]spec.Track{"eth1": {Inverse: true}}
		d.set(web(v))
		eventually(t, "it is in fault", d.is(spec.InstanceFault))
		if got := d.status().Reason; got != "interface eth1 is up" {
			t.Errorf("reason %q", got)
		}
	})
}

func TestEngine_DerivedWeightIsAFaultOnlyIfAllChecksFindTheServiceStopped(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		stopped := &scripts{verdicts: map[string]bool{}}
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{}, func(c *vrrp.Config) {
			c.HasStopped = func(name string) bool { is, _ := stopped.Script(name); return is }
		})
		fail := func(name string, isStopped bool) {
			stopped.set(name, isStopped)
			d.scripts.fail(name)
			d.engine.Trigger()
			synctest.Wait()
		}
		holdsAsLastResort := func() bool { return d.hasVIP() && d.status().EffectivePriority == 1 }

		v, derived := instance(150), spec.Track{Weight: -253, ReplacesFault: true}
		v.TrackScripts = map[string]spec.Track{"http": derived, "https": derived}
		d.set(web(v))

		fail("https", true)
		eventually(t, "one port is closed", holdsAsLastResort)
		fail("http", true)
		eventually(t, "both are closed", d.is(spec.InstanceFault))
		fail("http", false)
		eventually(t, "one responds with an error", holdsAsLastResort)

		v.TrackScripts = map[string]spec.Track{"https": {Weight: -253}}
		d.set(web(v))
		synctest.Wait()
		eventually(t, "the weight is explicit", holdsAsLastResort)

		synctest.Wait()
		begun, ended := d.events.of(spec.EventLastResortBegun), d.events.of(spec.EventLastResortEnded)
		if len(begun) != 2 || len(ended) != 2 || ended[0].State.To != "fault" || begun[1].State.From != "fault" {
			t.Errorf("the last resort has begun with %v, and ended with %v", begun, ended)
		}
	})
}

func TestEngine_TrackedVirtualServersChangeThePriority(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
		priority := func(want int) func() bool {
			return func() bool { return d.status().EffectivePriority == want }
		}
		v := instance(150)
		v.TrackVirtualServers = map[string]spec.Track{"web": {Weight: -60}, "dns": {Weight: 20}}
		d.set(web(v))
		eventually(t, "nothing is known", priority(150))
		setService := func(name string, up bool) {
			d.services.set(name, up)
			d.engine.Trigger()
		}
		setService("dns", true)
		eventually(t, "dns is up", priority(170))
		setService("web", false)
		eventually(t, "web is down", priority(110))
		d.services.forget("web")
		d.services.forget("dns")
		d.engine.Trigger()
		d.set(web(v))
		if !priority(110)() {
			t.Errorf("the last verdicts did not hold: priority %d", d.status().EffectivePriority)
		}

		v.TrackVirtualServers = map[string]spec.Track{"mail": {}}
		d.set(web(v))
		if got := d.status(); got.State != spec.InstanceFault ||
			got.Reason != `virtual server "mail" has not been checked yet` {
			t.Errorf("%s, %q", got.State, got.Reason)
		}
		setService("mail", true)
		eventually(t, "it is active", d.is(spec.InstanceActive))
		setService("mail", false)
		eventually(t, "it is in fault", d.is(spec.InstanceFault))
		if got := d.status().Reason; got != `virtual server "mail" is down` {
			t.Errorf("reason %q", got)
		}
	})
}

func TestEngine_FailOpenLowersThePriorityWithoutFault(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
		d.services.pass("web")
		d.services.set("web fails open", true)
		for weight, want := range map[int]int{0: 1, -60: 90, 20: 150} {
			v := instance(150)
			v.TrackVirtualServers = map[string]spec.Track{"web": {Weight: weight}}
			d.set(web(v))
			eventually(t, "the tracker counts as failing", func() bool { return d.status().EffectivePriority == want })
			eventually(t, "it is active", d.is(spec.InstanceActive))
		}
	})
}

// An agent that has just started has no results. Those of the previous process count until then.
func TestEngine_UsesTrackResultsOfThePreviousProcess(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "traces")
		network := vrrp.NewMemoryNetwork()
		begin := func() *director {
			traces, err := vrrp.OpenTimestamps(path)
			if err != nil {
				t.Fatal(err)
			}
			return start(t, network, "192.0.2.11/24", &link.MemoryLedger{}, func(c *vrrp.Config) { c.Timestamps = traces })
		}
		v := instance(150)
		v.TrackScripts = map[string]spec.Track{"gateway": {}, "disk": {Weight: -30}}
		v.TrackVirtualServers = map[string]spec.Track{"mail": {Weight: -20}}
		d := begin()
		d.scripts.pass("gateway")
		d.scripts.fail("disk")
		d.services.fail("mail")
		d.set(web(v))
		eventually(t, "it is active", d.is(spec.InstanceActive))
		d.stop()

		d = begin()
		d.set(web(v))
		eventually(t, "it takes part", func() bool { return d.status().State != spec.InstanceInitialize })
		if got := d.status(); got.State == spec.InstanceFault || got.EffectivePriority != 100 {
			t.Errorf("%s (%s) with priority %d, want backup with 100", got.State, got.Reason, got.EffectivePriority)
		}
		d.scripts.fail("gateway")
		d.scripts.pass("disk")
		d.engine.Trigger()
		eventually(t, "the next verdicts count", func() bool {
			got := d.status()
			return got.Reason == `check script "gateway" fails` && got.EffectivePriority == 130
		})
		d.stop()

		d = begin()
		d.set(web(v))
		eventually(t, "it takes part", func() bool { return d.status().State != spec.InstanceInitialize })
		if got := d.status(); got.Reason != `check script "gateway" fails` {
			t.Errorf("a failure is forgotten: %s, %q", got.State, got.Reason)
		}
		// A result is forgotten when no instance tracks the object.
		d.set(web(instance(150)))
		d.set(web(v))
		if got := d.status(); got.Reason != `check script "gateway" has not run yet` {
			t.Errorf("after it was not tracked: %s, %q", got.State, got.Reason)
		}
	})
}
