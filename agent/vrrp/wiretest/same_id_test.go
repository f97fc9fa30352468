package wiretest

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// warns waits until a director has a warning, and returns it.
func (d *director) warns(what string) (warning string) {
	d.t.Helper()
	lab.Eventually(d.t, d.host.Name()+" warns of "+what, func() bool {
		for _, w := range d.status().Warnings {
			if strings.HasPrefix(w, what) {
				warning = w
			}
		}
		return warning != ""
	})
	return warning
}

// Most example configurations of keepalived use virtual_router_id 51.
func TestKeepalived_19_AnotherVirtualRouterWithTheSameIDTakesNoAddress(t *testing.T) {
	t.Parallel()
	for name, i := range map[string]interop{
		"IPv4":      {asRFC5798, 3, "advert_int 0.1", "192.0.2.200/24", four, ""},
		"version 2": {inVersion2, 2, "advert_int 1", "192.0.2.200/24", four, ""},
		// The link-local address is the same, but does not identify a virtual router.
		"IPv6": {inIPv6, 3, "advert_int 0.1", "fe80::33/64\n\t\t2001:db8::200/64", six, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			peer := n.Host(t, "peer", "192.0.2.12/24", "2001:db8::12/64")
			d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"))
			d.set(i.instance(100))
			lab.Eventually(t, "the director is active", func() bool { return d.carriesAs(spec.InstanceActive, i.shows) })
			k := i.keepalived(t, peer, 200)
			awaitLog(t, k, "Entering MASTER STATE")
			d.warns("virtual_router_id (")
			sent := d.status().AdvertsSent
			lab.Eventually(
				t,
				"more adverts are out than anybody yields before",
				func() bool { return d.status().AdvertsSent > sent+5 },
			)
			if got := d.status(); !d.carriesAs(spec.InstanceActive, i.shows) || got.BecameActive != 1 {
				t.Errorf("the role moved: %+v", got)
			}
		})
	}
}

// A network delivers frames to only one of two virtual routers with the same MAC.
func TestWire_19_WithOneVirtualMACTheLowerPriorityYields(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1 := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	d2 := startDirector(t, n.Host(t, "d2", "192.0.2.12/24"))
	d1.set(web(withMAC(instance(100))))
	has(t, d1, spec.InstanceActive)
	other := withMAC(instance(200))
	other.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.200/24")}
	d2.set(web(other))
	has(t, d2, spec.InstanceActive)
	has(t, d1, spec.InstanceBackup)
	d1.warns("virtual_router_id (192.0.2.12)")
}
