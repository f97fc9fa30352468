package wiretest

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestWire_UntrackedInterfaceMayLoseItsLink(t *testing.T) {
	t.Parallel()
	d := startDirector(t, lab.Start(t).Host(t, "d1", "192.0.2.11/24"))
	ip := func(commands string) {
		t.Helper()
		if err := d.host.IP(t.Context(), commands); err != nil {
			t.Fatal(err)
		}
	}
	ip("link add cable type veth peer name far\naddress add 10.0.0.1/30 dev cable\nlink set cable up")
	v := instance(150)
	v.Interface, v.TrackPrimaryInterface, v.AdvertisementInterval = "cable", new(false), spec.Duration(5*interval)
	v.AddressOptions = map[netip.Prefix]spec.AddressOptions{v.VirtualAddresses[0]: {Interface: "eth0"}}
	d.set(web(v))
	for _, step := range []struct{ commands, warning string }{
		{"link set far down", "cable has no carrier"},
		{"link set far up", ""},
		{"link set cable down", "cable is down"},
	} {
		ip(step.commands)
		lab.Eventually(t, "it is active after "+step.commands, func() bool {
			warnings := strings.Join(d.status().Warnings, "")
			return d.is(spec.InstanceActive) && strings.Contains(warnings, step.warning) && (warnings == "") == (step.warning == "")
		})
	}
	if n := d.status().BecameActive; n != 1 {
		t.Errorf("it became active %d times", n)
	}
	v.TrackPrimaryInterface = nil
	d.set(web(v))
	lab.Eventually(t, "a tracked interface is a fault", func() bool { return d.is(spec.InstanceFault) })
}
