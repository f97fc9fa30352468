package vrrp_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// awaiting starts an engine with a startup hold.
func awaiting(t *testing.T, network vrrp.Network, atMost time.Duration) *director {
	t.Helper()
	d := start(t, network, "192.0.2.11/24", &link.MemoryLedger{}, func(c *vrrp.Config) { c.StartupHold = atMost })
	d.services.set("awaited", true)
	return d
}

func TestStartupHold_DoesNotPreemptBeforeRealServersAreChecked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := vrrp.NewMemoryNetwork()
		peer := start(t, network, "192.0.2.12/24", &link.MemoryLedger{})
		peer.set(web(instance(100)))
		eventually(t, "the peer is active", peer.is(spec.InstanceActive))
		d := awaiting(t, network, time.Hour)
		d.set(web(instance(150)))
		eventually(t, "it heard enough adverts to take over", func() bool { return d.status().AdvertsReceived > 8 })
		if !d.is(spec.InstanceBackup)() || peer.status().BecameActive != 1 {
			t.Errorf("it is %s, the peer %s", d.status().State, peer.status().State)
		}
		if got, want := d.status().Reason, "waiting for the first checks of mail, web, until "; !strings.HasPrefix(
			got,
			want,
		) {
			t.Errorf("reason %q, want %q and a time", got, want)
		}
		d.services.set("awaited", false)
		d.engine.Trigger()
		eventually(t, "it is active", d.is(spec.InstanceActive))
		if got := d.status().Reason; got != "" {
			t.Errorf("reason %q of an active one", got)
		}

		// The hold applies once after a start. Later the state does not depend on it.
		d.services.set("awaited", true)
		d.engine.Trigger()
		d.machine.SetFailure("eth0", "interface eth0 is down")
		eventually(t, "it is in fault", d.is(spec.InstanceFault))
		d.machine.SetFailure("eth0", "")
		eventually(t, "it is active again", d.is(spec.InstanceActive))
	})
}

func TestStartupHold_DelaysATakeoverUpToALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const hold = time.Second
		d := awaiting(t, vrrp.NewMemoryNetwork(), hold)
		began := time.Now()
		d.set(web(instance(150)))
		eventually(t, "it is active", d.is(spec.InstanceActive))
		if waited := time.Since(began); waited < hold {
			t.Errorf("it waited %s, want %s at least", waited, hold)
		}
	})
}

// incompatible is the instance after a change that makes it drop the adverts of routers without the change.
func incompatible(priority int) map[string]spec.VRRPInstance {
	v := instance(priority)
	v.VirtualRouterID++
	return web(v)
}

func TestHold_KeepsABackupThatReceivesNoAdvertsFromTakingOver(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := vrrp.NewMemoryNetwork()
		d1 := start(t, network, "192.0.2.11/24", &link.MemoryLedger{})
		d2 := start(t, network, "192.0.2.12/24", &link.MemoryLedger{})
		d1.set(web(instance(150)))
		d2.set(web(instance(100)))
		eventually(t, "d1 is active", d1.is(spec.InstanceActive))
		eventually(t, "d2 is backup", d2.is(spec.InstanceBackup))

		if err := d1.engine.Hold("web", time.Hour); !errors.Is(err, vrrp.ErrActive) || d1.status().Reason != "" {
			t.Errorf("the active one: error %v, %+v", err, d1.status())
		}
		if err := d2.engine.Hold("web", time.Hour); err != nil {
			t.Fatal(err)
		}
		d2.set(incompatible(100)) // the change restarts the instance
		sent := d1.status().AdvertsSent
		eventually(
			t,
			"d1 sent enough adverts for d2 to take over",
			func() bool { return d1.status().AdvertsSent > sent+12 },
		)
		if got := d2.status(); got.State != spec.InstanceBackup || got.BecameActive != 0 ||
			!strings.Contains(got.Reason, "held back on request") {
			t.Errorf("d2 is %+v", got)
		}

		d1.set(incompatible(150))
		eventually(t, "d1 is active again", d1.is(spec.InstanceActive))
		d2.engine.EndHold("web")
		eventually(t, "d2 hears d1", func() bool { return d2.status().ActiveRouter == "192.0.2.11" })
		if got := d2.status(); got.BecameActive != 0 || got.Reason != "" {
			t.Errorf("d2 is %+v", got)
		}
		d1.stop()
		eventually(t, "d2 takes over", d2.is(spec.InstanceActive))
	})
}

func TestHold_Expires(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const hold = time.Second
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
		began := time.Now()
		if err := d.engine.Hold("web", hold); err != nil {
			t.Fatal(err)
		}
		d.set(web(instance(150)))
		eventually(t, "it is active", d.is(spec.InstanceActive))
		if waited := time.Since(began); waited < hold {
			t.Errorf("it waited %s, want %s at least", waited, hold)
		}
	})
}

func TestHoldAgainstSplitBrainAndRequestedHoldAreIndependent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
		wantHeld := func(reason string, errs ...error) {
			t.Helper()
			d.set(web(instance(150)))
			eventually(t, "it is backup", d.is(spec.InstanceBackup))
			if got, err := d.status(), errors.Join(errs...); err != nil || !strings.Contains(got.Reason, reason) {
				t.Fatalf("%+v, %v; want the reason %q", got, err, reason)
			}
		}
		wantHeld("on request", d.engine.Hold("web", time.Hour), d.engine.PreventSplitBrain("web", time.Nanosecond))
		err := errors.Join(d.engine.PreventSplitBrain("web", time.Hour), d.engine.Hold("web", time.Nanosecond))
		d.engine.EndHold("web")
		wantHeld("another director is active", err)
	})
}
