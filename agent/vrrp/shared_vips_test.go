package vrrp_test

import (
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestSharedAddressStaysOnTheInterfaceAndIsAnnouncedByItsNewInstance(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
		old, next := steady(150), steady(150)
		next.VirtualRouterID = 52
		d.set(web(old))
		eventually(t, "the old instance announces", func() bool { return len(d.machine.Announced()) == 1 })
		writes := d.machine.Writes()

		d.set(map[string]spec.VRRPInstance{"web": old, "next": next})
		eventually(t, "the new instance announces", func() bool { return len(d.machine.Announced()) >= 2 })
		if err := d.engine.Set(map[string]spec.VRRPInstance{"next": next}, "web"); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it announces again", func() bool { return len(d.machine.Announced()) >= 3 })
		if got := d.machine.Writes() - writes; got != 0 || !d.hasVIP() {
			t.Errorf("%d changes of the interface, want none:\n%s", got, d.machine)
		}
	})
}
