package vrrp_test

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func unicastMember(priority int, source, peer string) map[string]spec.VRRPInstance {
	v := instance(priority)
	v.UnicastSource, v.UnicastPeers, v.UnicastTTL = netip.MustParseAddr(source), []netip.Addr{netip.MustParseAddr(peer)}, 255
	return web(v)
}

func TestEngine_AnnouncesWhenARouterWhoseAdvertsItDropsIsGone(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		leave  func(*director, *vrrp.MemoryNetwork)
		within time.Duration
	}{
		"it resigns": {func(d *director, _ *vrrp.MemoryNetwork) { d.set(nil) }, 2 * interval},
		"it falls silent": {func(_ *director, n *vrrp.MemoryNetwork) {
			n.SetDelivery(func(_, _, _ string, _ netip.Addr) (time.Duration, bool) { return 0, false })
		}, 6 * interval},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := vrrp.NewMemoryNetwork()
				member := start(t, network.Host("d1"), "192.0.2.11/24", &link.MemoryLedger{})
				former := start(t, network.Host("d2"), "192.0.2.12/24", &link.MemoryLedger{})
				member.set(unicastMember(150, "192.0.2.11", "192.0.2.13"))
				former.set(unicastMember(100, "192.0.2.12", "192.0.2.11"))
				eventually(t, "both are active", func() bool { return member.hasVIP() && former.hasVIP() })

				time.Sleep(10 * time.Second)
				synctest.Wait()
				announced := len(member.machine.Announced())
				time.Sleep(10 * time.Second)
				synctest.Wait()
				if len(member.machine.Announced()) != announced {
					t.Error("it announced the VIP while the other router was still active")
				}

				test.leave(former, network)
				time.Sleep(test.within)
				synctest.Wait()
				if len(member.machine.Announced()) == announced {
					t.Error("it did not announce the VIP, so neighbors keep sending to the other router")
				}
			})
		})
	}
}

func TestEngine_DeletedInstanceLeavesNoWaitForItsLink(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := vrrp.NewMemoryNetwork()
		network.SetForwarding(func() bool { return false }) // no other host sends anything
		d := start(t, network, "192.0.2.11/24", &link.MemoryLedger{}, func(c *vrrp.Config) { c.LinkUpHold = time.Minute })
		working := map[string]spec.VRRPInstance{"outside": sides(150)["outside"]}

		d.set(working)
		d.machine.SetFailure("eth1", "interface eth1 is down")
		d.set(sides(150))
		d.set(working)
		d.machine.SetFailure("eth1", "")
		time.Sleep(2 * time.Minute)

		d.set(sides(150))
		if s := d.engine.Status()["outside"]; s.State != spec.InstanceActive {
			t.Errorf("the working member is %s: %s", s.State, s.Reason)
		}
	})
}
