package wiretest

import (
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Adverts are sent from the primary address, which also breaks ties. Both follow when it changes.
func TestWire_78_NewPrimaryAddressIsUsedForAdvertsAndTies(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		family                func(*spec.VRRPInstance)
		virtual               string
		before, after, others string // after < others < before
	}{
		"IPv4": {inIPv4, four, "192.0.2.11/24", "192.0.2.9/24", "192.0.2.10/24"},
		"IPv6": {inIPv6, six, "fe80::11/64", "fe80::9/64", "fe80::10/64"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			wire := startCapture(t, n)
			d1 := startDirector(t, n.Host(t, "d1"))
			d2 := startDirector(t, n.Host(t, "d2"))
			for d, own := range map[*director]string{d1: tt.before, d2: tt.others} {
				output(t, d.host, "ip", "address", "flush", "dev", "eth0")
				addAddress(t, d.host, own)
			}
			v := instance(100)
			tt.family(&v)
			from := func(prefix string) func(frame) bool {
				return func(f frame) bool {
					if !isAdvert(f) {
						return false
					}
					source, _, _, _ := f.advert()
					return source == netip.MustParsePrefix(prefix).Addr()
				}
			}
			d1.set(web(v))
			wire.await(t, "an advert from the first address", 0, from(tt.before))
			addAddress(t, d1.host, tt.after)
			output(t, d1.host, "ip", "address", "delete", tt.before, "dev", "eth0")
			wire.await(t, "an advert from the new address", 0, from(tt.after))
			lab.Eventually(t, "d1 is active", func() bool { return d1.carriesAs(spec.InstanceActive, tt.virtual) })

			// Both directors have the same priority, are active, and receive each other's adverts again.
			if err := d1.host.Isolate(); err != nil {
				t.Fatal(err)
			}
			d2.set(web(v))
			lab.Eventually(t, "d2 is active, too", func() bool { return d2.carriesAs(spec.InstanceActive, tt.virtual) })
			if s := d1.status(); s.State != spec.InstanceActive {
				t.Fatalf("d1: %+v", s)
			}
			mark := wire.mark()
			if err := d1.host.Restore(); err != nil {
				t.Fatal(err)
			}
			lab.Eventually(t, "d2, which has the greater address now, is left", func() bool {
				return d1.carriesAs(spec.InstanceBackup, tt.virtual) && d2.carriesAs(spec.InstanceActive, tt.virtual)
			})
			if s := d2.status(); s.BecameActive != 1 {
				t.Errorf("d2 left its role: %+v", s)
			}
			if all := wire.since(mark, from(tt.before)); len(all) > 0 {
				t.Errorf("adverts come from an address that is gone: %x", all)
			}
		})
	}
}

// addAddress adds an own address to a host. The host keeps it if the first one of the subnet is removed
// (promote_secondaries in ip-sysctl).
func addAddress(t *testing.T, h *lab.Host, address string) {
	t.Helper()
	if err := h.SetSysctl("net.ipv4.conf.eth0.promote_secondaries", "1"); err != nil {
		t.Fatal(err)
	}
	if err := h.AddAddress(netip.MustParsePrefix(address)); err != nil {
		t.Fatal(err)
	}
}

func TestWire_78_TwoOwnersAreLoggedAndReported(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1 := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	d2 := startDirector(t, n.Host(t, "d2", "192.0.2.12/24"))
	for _, d := range []*director{d1, d2} {
		d.set(web(instance(255)))
	}
	// Version 3 accepts adverts although both are owners, so the address decides here, too.
	roles(t, d2, d1)
	for _, d := range []*director{d1, d2} {
		lab.Eventually(t, d.host.Name()+" has counted it", func() bool { return d.status().Oddities["two_owners"] > 0 })
		if warnings := strings.Join(
			d.status().Warnings,
			"\n",
		); !strings.Contains(
			warnings,
			"only one router can own the virtual addresses",
		) {
			t.Errorf("%s warns of %q", d.host.Name(), warnings)
		}
		lab.Eventually(
			t,
			d.host.Name()+" has logged it",
			func() bool { return strings.Contains(d.log.String(), "oddity=two_owners") },
		)
	}
}

// Neighbors know the interface's MAC for the addresses, so a new MAC has to be announced immediately.
func TestWire_78_AnotherMACOfTheInterfaceIsAnnounced(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		family    func(*spec.VRRPInstance)
		announces func(frame) bool
	}{
		"IPv4": {inIPv4, garp(arpReply, "192.0.2.100")},
		"IPv6": {inIPv6, announced("2001:db8::100")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			wire := startCapture(t, n)
			d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
			v := instance(150)
			v.GARP.Repeat = 0 // so that only the change causes an announcement
			tt.family(&v)
			d.set(web(v))
			wire.await(t, "an announcement", 0, tt.announces)
			const mac = "02:00:5e:10:00:01"
			output(t, d.host, "ip", "link", "set", "eth0", "address", mac)
			wire.await(
				t,
				"an announcement of the new MAC",
				0,
				func(f frame) bool { return tt.announces(f) && f.from() == mac },
			)
			if s := d.status(); s.State != spec.InstanceActive || s.BecameActive != 1 {
				t.Errorf("%+v", s)
			}
		})
	}
}

// A network manager removes the host's addresses and adds them again when it is restarted. systemd-networkd does so at each
// upgrade of systemd.
func TestWire_StaysActiveWhileItsOwnAddressIsBrieflyMissing(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		family func(*spec.VRRPInstance)
		ip     string
		reason string
	}{
		"IPv4": {inIPv4, "-4", "interface eth0 has no IPv4 address"},
		"IPv6": {inIPv6, "-6", "interface eth0 has no link-local IPv6 address"},
		"unicast": {func(v *spec.VRRPInstance) {
			v.UnicastSource, v.UnicastPeers = netip.MustParseAddr("192.0.2.11"), []netip.Addr{netip.MustParseAddr("192.0.2.12")}
		}, "-4", "interface eth0 has no IPv4 address"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"))
			run := func(argv ...string) string { return output(t, d.host, append([]string{"ip", tt.ip}, argv...)...) }
			own := strings.Fields(run("-o", "address", "show", "dev", "eth0"))
			own = slices.DeleteFunc(own, func(word string) bool { return !strings.Contains(word, "/") })
			v := instance(150)
			tt.family(&v)
			address := v.VirtualAddresses[len(v.VirtualAddresses)-1].String()
			d.set(web(v))
			lab.Eventually(t, "it is active", func() bool { return d.carriesAs(spec.InstanceActive, address) })
			v.AdvertisementInterval = spec.Duration(4 * time.Second) // other routers would wait for more than 13 s
			d.set(web(v))

			run("address", "flush", "dev", "eth0")
			sent := d.status().AdvertsSent
			lab.Eventually(t, "the virtual address is back", func() bool { return carries(t, d.host, address) })
			if name != "unicast" { // without an address there is no route to the peers
				lab.Eventually(t, "adverts still leave", func() bool { return d.status().AdvertsSent > sent })
			}
			for _, a := range own {
				run("address", "add", a, "dev", "eth0")
			}
			if s := d.status(); s.State != spec.InstanceActive || s.BecameActive != 1 {
				t.Errorf("it left its role: %+v", s)
			}

			// If the others would notice the absence, it is a fault.
			v.AdvertisementInterval = spec.Duration(interval)
			d.set(web(v))
			run("address", "flush", "dev", "eth0")
			lab.Eventually(t, "it is in fault", func() bool { return d.carriesAs(spec.InstanceFault, address) })
			if diff := cmp.Diff(tt.reason, d.status().Reason); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// A renamed interface keeps its addresses, although another router has them by then.
func TestWire_NoVirtualAddressStaysOnARenamedInterface(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	d1.rename("eth0", "eth9")
	lab.Eventually(t, "d2 has the address alone", func() bool {
		return d1.is(spec.InstanceFault) && d2.is(spec.InstanceActive)
	})
	d1.rename("eth9", "eth0")
	roles(t, d1, d2)
}

// rename renames an interface. The director continues after the change.
func (d *director) rename(from, to string) {
	d.t.Helper()
	if err := d.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		d.t.Fatal(err)
	}
	for _, change := range [][]string{{from, "down"}, {from, "name", to}, {to, "up"}} {
		output(d.t, d.host, append([]string{"ip", "link", "set"}, change...)...)
	}
	if err := d.cmd.Process.Signal(syscall.SIGCONT); err != nil {
		d.t.Fatal(err)
	}
}

func TestWire_BackupRemovesStrayAddresses(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(*spec.VRRPInstance)
		put    func(v spec.VRRPInstance) []string
	}{
		"as configured":         {inIPv4, func(spec.VRRPInstance) []string { return []string{"address", "add", virtual, "dev", "eth0"} }},
		"another prefix length": {inIPv4, func(spec.VRRPInstance) []string { return []string{"address", "add", "192.0.2.100", "dev", "eth0"} }},
		"IPv6":                  {inIPv6, func(spec.VRRPInstance) []string { return []string{"address", "add", "2001:db8::100/64", "dev", "eth0"} }},
		"virtual MAC": {func(v *spec.VRRPInstance) { v.VirtualMAC = true },
			func(v spec.VRRPInstance) []string { return []string{"link", "set", device(v), "up"} }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			d1 := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
			d2 := startDirector(t, n.Host(t, "d2", "192.0.2.12/24"))
			v := instance(150)
			tt.change(&v)
			address := v.VirtualAddresses[len(v.VirtualAddresses)-1].Addr().String()
			d1.set(web(v))
			has(t, d1, spec.InstanceActive)
			v.Priority = 100
			d2.set(web(v))
			has(t, d2, spec.InstanceBackup)
			output(t, d2.host, append([]string{"ip"}, tt.put(v)...)...)
			lab.Eventually(t, "it is counted", func() bool { return d2.status().AddressesEvicted > 0 })
			if local(t, d2.host, address) {
				t.Errorf("a backup has the address:\n%s", output(t, d2.host, "ip", "address"))
			}
			if log := d2.log.String(); !strings.Contains(log, "from this director, which is not active") {
				t.Error("nothing was logged")
			}
			if s := d1.status(); s.AddressesEvicted > 0 || s.AddressesRestored > 0 || !local(t, d1.host, address) {
				t.Errorf("the active one was disturbed: %+v", s)
			}
		})
	}
}
