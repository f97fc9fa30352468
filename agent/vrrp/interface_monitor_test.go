package vrrp_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// outside is in the adverts of eth0 and on another interface.
var outside = netip.MustParsePrefix("198.51.100.1/26")

// elsewhere returns an instance with the address outside on an interface.
func elsewhere(v spec.VRRPInstance, iface string) spec.VRRPInstance {
	v.VirtualAddresses = append(slices.Clone(v.VirtualAddresses), outside)
	v.AddressOptions = map[netip.Prefix]spec.AddressOptions{outside: {Interface: iface}}
	return v
}

// startOutside is start with an interface eth2, which has an address of its own.
func startOutside(t *testing.T, network vrrp.Network, n string, ledger link.Ledger) *director {
	t.Helper()
	d := start(t, network, "192.0.2."+n+"/24", ledger)
	d.machine.SetOwnAddress("eth2", netip.MustParsePrefix("198.51.100."+n+"/26"))
	return d
}

// has reports whether an interface of the host has the address outside.
func (d *director) has(iface string) bool {
	for line := range strings.Lines(d.machine.String()) {
		if fields := strings.Fields(line); fields[0] == iface && slices.Contains(fields, outside.String()) {
			return true
		}
	}
	return false
}

func TestEngine_83_AddressOnAnotherInterfaceFollowsTheVRRPState(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := vrrp.NewMemoryNetwork()
		d1, d2 := startOutside(t, network, "11", &link.MemoryLedger{}), startOutside(t, network, "12", &link.MemoryLedger{})
		d1.set(web(elsewhere(instance(150), "eth2")))
		d2.set(web(elsewhere(instance(100), "eth2")))
		eventually(t, "d1 is active", func() bool { return d1.is(spec.InstanceActive)() && d1.has("eth2") })
		eventually(t, "it announced both addresses", func() bool {
			return slices.Equal(d1.machine.Announced(), []string{"eth0 192.0.2.100", "eth2 198.51.100.1"})
		})
		eventually(t, "d2 follows", func() bool { return d2.status().AdvertsReceived > 0 && d2.is(spec.InstanceBackup)() })
		if got := d2.status(); d2.has("eth2") || len(got.Oddities)+len(got.Drops) > 0 {
			t.Errorf("the backup: %+v\n%s", got, d2.machine)
		}

		d1.machine.RemoveExternally("eth2", outside)
		eventually(t, "the address is back", func() bool { return d1.has("eth2") && d1.status().AddressesRestored == 1 })

		d1.machine.SetFailure("eth2", "interface eth2 has no carrier")
		eventually(t, "d1 is in fault", d1.is(spec.InstanceFault))
		if diff := cmp.Diff("interface eth2 has no carrier: the address 198.51.100.1/26 is configured on it", d1.status().Reason); diff != "" {
			t.Error(diff)
		}
		eventually(t, "d2 took over", func() bool { return d2.is(spec.InstanceActive)() && d2.has("eth2") && !d1.has("eth2") })
		d1.machine.SetFailure("eth2", "")
		eventually(t, "d1 is active again", func() bool { return d1.is(spec.InstanceActive)() && d1.has("eth2") })
		eventually(t, "d2 yielded", func() bool { return d2.is(spec.InstanceBackup)() && !d2.has("eth2") })
	})
}

func TestEngine_83_AddressMovesToAnotherInterfaceInPlace(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := startOutside(t, vrrp.NewMemoryNetwork(), "11", &link.MemoryLedger{})
		d.set(web(elsewhere(steady(150), "")))
		eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive)() && d.has("eth0") })
		eventually(t, "both are announced", func() bool { return len(d.machine.Announced()) == 2 })
		for _, iface := range []string{"eth2", "eth3", "eth0"} {
			d.set(web(elsewhere(steady(150), iface)))
			eventually(t, "the address is on "+iface+" alone", func() bool {
				return d.has(iface) && strings.Count(d.machine.String(), outside.String()) == 1
			})
		}
		eventually(t, "it is announced there", func() bool {
			return slices.Equal(d.machine.Announced()[2:], []string{"eth2 198.51.100.1", "eth3 198.51.100.1", "eth0 198.51.100.1"})
		})
		if got := d.status(); got.BecameActive != 1 || got.State != spec.InstanceActive {
			t.Errorf("it left its role: %+v", got)
		}
	})
}

// Neighbors on that network know the MAC of that interface.
func TestEngine_78_AnnouncesANewMACOfAnyAddressInterface(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := startOutside(t, vrrp.NewMemoryNetwork(), "11", &link.MemoryLedger{})
		d.set(web(elsewhere(steady(150), "eth2")))
		eventually(t, "it announced", func() bool { return len(d.machine.Announced()) == 2 })
		d.machine.SetHardwareAddress("eth2", "02:00:00:00:00:01")
		eventually(t, "it announced again", func() bool { return len(d.machine.Announced()) == 4 })
	})
}

func TestEngine_83_HandoverKeepsAddressesOnOtherInterfaces(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := startOutside(t, vrrp.NewMemoryNetwork(), "11", &link.MemoryLedger{})
		instances := web(elsewhere(steady(150), "eth2"))
		d.set(instances)
		eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive)() && d.has("eth2") })
		eventually(t, "it announced", func() bool { return len(d.machine.Announced()) == 2 })
		writes := d.machine.Writes()
		next := d.successor(instances)
		d.handOver(next)
		d.stop()
		next.set(instances)
		if got := next.status(); got.State != spec.InstanceActive || !next.has("eth2") || next.machine.Writes() != writes {
			t.Errorf("%d writes, %+v:\n%s", next.machine.Writes()-writes, got, next.machine)
		}
	})
}

// Packets are dropped by their address, whatever the interface.
func TestEngine_66_AcceptModeHoldsOnEveryInterface(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := startOutside(t, vrrp.NewMemoryNetwork(), "11", &link.MemoryLedger{})
		v := elsewhere(steady(150), "eth2")
		v.AcceptMode = new(false)
		d.set(web(v))
		eventually(t, "packets to it are dropped", func() bool {
			return strings.Contains(d.machine.String(), "daddr 198.51.100.1 drop\n")
		})
	})
}

// An owner has the address on that interface as its own.
func TestEngine_83_OwnerOfAnAddressOnAnotherInterface(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := startOutside(t, vrrp.NewMemoryNetwork(), "11", &link.MemoryLedger{})
		d.machine.SetOwnAddress("eth2", outside)
		v := elsewhere(steady(255), "eth2")
		v.VirtualAddresses = v.VirtualAddresses[1:]
		d.set(web(v))
		eventually(t, "it announced", func() bool { return slices.Equal(d.machine.Announced(), []string{"eth2 198.51.100.1"}) })
		if got := d.status(); got.State != spec.InstanceActive || d.machine.Writes() != 0 {
			t.Errorf("%d writes, %+v", d.machine.Writes(), got)
		}
	})
}
