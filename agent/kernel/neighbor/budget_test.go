package neighbor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
)

func TestEachKindOfPacketLeavesRoomForTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, began := NewBudget(func(iface string) string { return iface[:4] }), time.Now()
		immediately := func(await func(context.Context, string, int) bool, iface string) (sent int) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()
			for await(ctx, iface, 1) {
				sent++
			}
			return sent
		}

		got := []int{immediately(b.AwaitSurvey, "eth0"), immediately(b.AwaitProbe, "eth0.7"), immediately(b.AwaitProbe, "eth1")}
		if diff := cmp.Diff([]int{5, 4, 9}, got); diff != "" {
			t.Error(diff)
		}

		b.LeaveToKernel("eth2.7", 5)
		b.LeaveToKernel("eth2.8", 3)
		if sent := immediately(b.AwaitProbe, "eth2"); sent != 4 {
			t.Errorf("%d probes alongside 8 requests of the kernel", sent)
		}

		for _, want := range []time.Time{time.Now(), began.Add(window)} {
			if got := b.ReserveAnnouncements(map[string]int{"eth0": 2}); !got.Equal(want) {
				t.Errorf("an announcement waits %s, want %s", time.Until(got), time.Until(want))
			}
		}
	})
}

func TestStackedInterfacesShareTheirPort(t *testing.T) {
	var links []netlink.Link
	add := func(name, kind string, parent, master, namespace int) {
		attrs := netlink.LinkAttrs{Index: len(links) + 1, Name: name, ParentIndex: parent, MasterIndex: master, NetNsID: namespace}
		links = append(links, &netlink.GenericLink{LinkAttrs: attrs, LinkType: kind})
	}
	add("bond0", "bond", 0, 2, -1)
	add("br0", "bridge", 0, 0, -1)
	add("br0.7", "vlan", 2, 0, -1)
	add("vrrp.51", "macvlan", 3, 0, -1)
	add("guest", "veth", 1, 2, 0)
	add("net1", "macvlan", 2, 0, 0)
	add("net2", "macvlan", 2, 0, 0)

	want := map[string]string{
		"bond0": "bond0", "br0": "bond0", "br0.7": "bond0", "vrrp.51": "bond0", "guest": "guest", "net1": "0/2", "net2": "0/2",
	}
	if diff := cmp.Diff(want, portsOf(links)); diff != "" {
		t.Error(diff)
	}
}

func TestBudgetGrowsOnlyAboveThreeVIPsOnAPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(func(iface string) string { return iface[:4] })
		for _, c := range []struct {
			loads           map[string]Load
			probes, crowded int
		}{
			{map[string]Load{"eth0": {VIPs: 2}, "eth0.7": {VIPs: 2}}, 18, 0},
			{map[string]Load{"eth0": {VIPs: 2}, "eth0.7": {VIPs: 1}, "eth1": {VIPs: 9}}, 9, 2},
			{map[string]Load{"eth0": {VIPs: 50, Routers: 1}}, 9, 0},
			{map[string]Load{"eth0": {VIPs: 4, Routers: 3}}, 27, 0},
			{nil, 9, 0},
		} {
			time.Sleep(window)
			crowded, probes := b.SetLoads(c.loads), 0

			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			for b.AwaitProbe(ctx, "eth0", 1) {
				probes++
			}
			cancel()

			if probes != c.probes || len(crowded) != c.crowded {
				t.Errorf("%v: %d probes, and %v are crowded", c.loads, probes, crowded)
			}
		}
	})
}
