package wiretest

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// routesOf returns the host's static routes.
func routesOf(t *testing.T, h *lab.Host) string {
	t.Helper()
	return shown(
		t,
		h,
		"ip",
		"route",
		"show",
		"proto",
		"static",
	) + shown(
		t,
		h,
		"ip",
		"-6",
		"route",
		"show",
		"proto",
		"static",
	)
}

// Regardless of the order and the other addresses in the subnet, other addresses and routes remain when ours are removed.
func TestKernel_RemovingVirtualAddressesKeepsOthers(t *testing.T) {
	t.Parallel()
	own := []string{"192.0.2.11/24", "192.0.2.12/24", "203.0.113.11/24", "2001:db8::11/64"}
	static := [][]string{
		{"route", "add", "10.1.0.0/16", "via", "192.0.2.1", "proto", "static"},
		{"route", "add", "10.2.0.0/16", "via", "203.0.113.1", "src", "203.0.113.11", "proto", "static"},
		{"-6", "route", "add", "2001:db8:1::/48", "via", "2001:db8::1", "dev", "eth0", "proto", "static"},
	}
	virtual := prefixes("192.0.2.100/24", "192.0.2.101/24", "203.0.113.100/24", "198.51.100.1/24", "2001:db8::100/64")
	removeAll := func(k *link.Kernel) error { return k.Retain(nil) }
	removals := map[string]struct {
		remove func(k *link.Kernel) error
		// reopen leaves the removal to a process that has only the ledger, as lvs-agent release does.
		reopen bool
	}{
		"the role goes":         {remove: func(k *link.Kernel) error { return k.Remove("eth0", virtual) }},
		"the instance goes":     {remove: removeAll},
		"one of them goes":      {remove: func(k *link.Kernel) error { return k.Retain(map[string][]netip.Prefix{"eth0": virtual[1:]}) }},
		"a dead agent's things": {remove: removeAll, reopen: true},
	}
	for name, removal := range removals {
		for _, late := range []bool{false, true} {
			t.Run(name+map[bool]string{true: ", own addresses came later"}[late], func(t *testing.T) {
				t.Parallel()
				h := lab.Start(t).Host(t, "d1", "10.9.9.9/32")
				ledger := &link.MemoryLedger{}
				k := open(t, h, ledger)
				setUp := func() {
					for _, a := range own {
						run(t, h, "ip", "address", "add", a, "dev", "eth0")
					}
					for _, r := range static {
						run(t, h, append([]string{"ip"}, r...)...)
					}
				}
				if !late {
					setUp()
				}
				take(t, k, virtual)
				if late {
					setUp()
				}
				before := routesOf(t, h)
				if removal.reopen {
					k = open(t, h, ledger)
				}
				if err := removal.remove(k); err != nil {
					t.Fatal(err)
				}
				got := carried(t, h)
				for _, a := range own {
					if !strings.Contains(" "+got+" ", " "+a+" ") {
						t.Errorf("%s is gone: %s", a, got)
					}
				}
				if strings.Contains(got, virtual[0].String()) {
					t.Errorf("%s is still there: %s", virtual[0], got)
				}
				if diff := cmp.Diff(before, routesOf(t, h)); diff != "" {
					t.Errorf("routes (-before +after):\n%s", diff)
				}
				if got := shown(t, h, "cat", "/proc/sys/net/ipv4/conf/eth0/promote_secondaries"); got != "0\n" {
					t.Errorf("promote_secondaries is %s", got)
				}
			})
		}
	}
}

// The host's own connections use the first address of a subnet. A real server that has the virtual address, too, would
// reply to itself.
func TestKernel_OwnAddressIsTheFirstOfItsSubnet(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "10.9.9.9/32")
	k := open(t, h, &link.MemoryLedger{})
	virtual := prefixes("192.0.2.100/24", "192.0.2.101/24")
	take(t, k, virtual)
	run(t, h, "ip", "address", "add", "192.0.2.11/24", "dev", "eth0")
	run(t, h, "ip", "address", "delete", "10.9.9.9/32", "dev", "eth0")
	if _, primary, err := k.Source("eth0", spec.IPv4); err != nil || primary != netip.MustParseAddr("192.0.2.11") {
		t.Errorf("while they stand before it, the machine's own address is %s (%v)", primary, err)
	}
	for range 2 {
		if added, err := k.Ensure("eth0", virtual); err != nil || len(added) > 0 {
			t.Errorf("put %v, error %v; want none, as they were there", added, err)
		}
		if got := shown(t, h, "ip", "route", "get", "192.0.2.20"); !strings.Contains(got, "src 192.0.2.11 ") {
			t.Errorf("connections of the machine's own do not come from its address: %s", got)
		}
		if diff := cmp.Diff("192.0.2.100/24 192.0.2.101/24 192.0.2.11/24", carried(t, h)); diff != "" {
			t.Error(diff)
		}
	}
}

// A renewed IPv6 address is not deprecated, so the host's own connections could use it.
func TestKernel_DeprecatesRenewedVirtualAddressesAgain(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
	k := open(t, h, &link.MemoryLedger{})
	l := virtualLink()
	for iface, address := range map[string]string{"eth0": "2001:db8::100/64", l.Name: "2001:db8::101/128"} {
		virtual := prefixes(address)
		if err := k.Claim(iface, virtual); err != nil {
			t.Fatal(err)
		}
		if iface == l.Name {
			if err := provide(h, k, l, virtual); err != nil {
				t.Fatal(err)
			}
		}
		deprecated := func() bool {
			return strings.Contains(shown(t, h, "ip", "-6", "address", "show", "dev", iface, "deprecated"), address)
		}
		if _, err := k.Ensure(iface, virtual); err != nil || !deprecated() {
			t.Fatalf("%s is not deprecated when it is put (%v)", address, err)
		}
		run(t, h, "ip", "-6", "address", "replace", address, "dev", iface, "nodad")
		if deprecated() {
			t.Fatalf("%s was not renewed", address)
		}
		if added, err := k.Ensure(iface, virtual); err != nil || len(added) > 0 || !deprecated() {
			t.Errorf("%s is deprecated again: %t; put %v, error %v", address, deprecated(), added, err)
		}
	}
}

// While a network manager restarts, the virtual address may be the only one for a moment. The kernel then uses it to send
// ARP requests for real servers. A server with the same address does not reply to those.
func TestKernel_RetriesNeighborsWhenTheOwnAddressReturns(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	h, server := n.Host(t, "d1", "10.9.9.9/32"), n.Host(t, "rs", "192.0.2.21/24")
	virtual := prefixes("192.0.2.100/24")
	if err := server.RealServerDR(virtual[0].Addr()); err != nil {
		t.Fatal(err)
	}
	// By itself the kernel would send the next request after an hour.
	if err := h.SetSysctl("net.ipv4.neigh.eth0.retrans_time_ms", "3600000"); err != nil {
		t.Fatal(err)
	}
	k := open(t, h, &link.MemoryLedger{})
	take(t, k, virtual)
	send := func() {
		t.Helper()
		c, err := h.DialContext(t.Context(), "udp", "192.0.2.21:9")
		if err == nil {
			_, err = c.Write([]byte("who answers?"))
			_ = c.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	send()
	neighbor := func() string { return shown(t, h, "ip", "neighbour", "show", "192.0.2.21") }
	if got := neighbor(); !strings.Contains(got, "INCOMPLETE") {
		t.Fatalf("the real server answers itself: %s", got)
	}
	run(t, h, "ip", "address", "add", "192.0.2.11/24", "dev", "eth0")
	if _, err := k.Ensure("eth0", virtual); err != nil {
		t.Fatal(err)
	}
	send()
	lab.Eventually(t, "the real server has answered", func() bool { return strings.Contains(neighbor(), "lladdr") })
}
