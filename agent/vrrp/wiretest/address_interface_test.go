package wiretest

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// outside is in the adverts on eth0, and on eth2.
const outside = "198.51.100.1/26"

// startOutside starts a director with an eth2 on another network, without an address of its own there.
func startOutside(t *testing.T, inside, outside *lab.Network, name, address string) *director {
	t.Helper()
	h := inside.Host(t, name, address)
	if err := h.PlugInto(outside, "eth2"); err != nil {
		t.Fatal(err)
	}
	return startDirector(t, h)
}

// withOutside adds addresses on eth2.
func withOutside(v spec.VRRPInstance, addresses ...netip.Prefix) spec.VRRPInstance {
	v.AddressOptions = map[netip.Prefix]spec.AddressOptions{}
	for _, p := range addresses {
		v.VirtualAddresses = append(v.VirtualAddresses, p)
		v.AddressOptions[p] = spec.AddressOptions{Interface: "eth2"}
	}
	return v
}

func hasOutside(t *testing.T, d *director) bool {
	t.Helper()
	out, _ := d.host.Output(t.Context(), "ip", "-br", "address", "show", "dev", "eth2") // fails without the interface
	return strings.Contains(out, outside)
}

func TestWire_31_83_AddressOnAnotherInterfaceFollowsTheVRRPState(t *testing.T) {
	t.Parallel()
	n, public := lab.Start(t), lab.Start(t)
	wire, publicWire := startCapture(t, n), startCapture(t, public)
	d1 := startOutside(t, n, public, "d1", "192.0.2.11/24")
	d2 := startOutside(t, n, public, "d2", "192.0.2.12/24")
	v := withOutside(instance(150), netip.MustParsePrefix(outside))
	d1.set(web(v))
	lower := v
	lower.Priority = 100
	d2.set(web(lower))
	elected := func(active, backup *director) {
		t.Helper()
		roles(t, active, backup)
		lab.Eventually(t, active.host.Name()+" has the address on eth2", func() bool {
			return hasOutside(t, active) && !hasOutside(t, backup)
		})
	}
	elected(d1, d2)
	publicWire.await(t, "gratuitous ARP", 0, garp(arpRequest, "198.51.100.1"))
	if seen := wire.since(0, garp(arpRequest, "198.51.100.1")); len(seen) > 0 {
		t.Errorf("it was announced where it is not: %x", seen)
	}
	_, message, _ := wire.await(t, "an advert", 0, advertFrom("192.0.2.11", anyAdvert)).ipv4(112)
	if diff := cmp.Diff("c0000264"+"c6336401", hex.EncodeToString(message[8:])); diff != "" {
		t.Errorf("addresses in the adverts:\n%s", diff)
	}

	// Without the interface the address is unreachable.
	output(t, d1.host, "ip", "link", "set", "eth2", "down")
	lab.Eventually(t, "d1 is in fault", func() bool { return d1.is(spec.InstanceFault) && d2.is(spec.InstanceActive) && hasOutside(t, d2) })
	if diff := cmp.Diff("interface eth2 is down: the address "+outside+" is configured on it", d1.status().Reason); diff != "" {
		t.Error(diff)
	}
	output(t, d1.host, "ip", "link", "set", "eth2", "up")
	elected(d1, d2)
	d1.rename("eth2", "eth9")
	lab.Eventually(t, "no address stays on the renamed interface", func() bool {
		has, err := d1.host.Has(netip.MustParsePrefix(outside).Addr())
		return err == nil && !has && d1.is(spec.InstanceFault) && d2.is(spec.InstanceActive) && hasOutside(t, d2)
	})
	d1.rename("eth9", "eth2")
	elected(d1, d2)
	output(t, d1.host, "ip", "link", "delete", "eth2")
	lab.Eventually(t, "d1 is in fault again", func() bool {
		return d1.is(spec.InstanceFault) && strings.HasPrefix(d1.status().Reason, "interface eth2 does not exist: ")
	})
	if err := d1.host.PlugInto(public, "eth2"); err != nil {
		t.Fatal(err)
	}
	elected(d1, d2)

	// After a crash it knows which address is its own.
	d1.kill()
	lab.Eventually(t, "d2 took over", func() bool { return d2.is(spec.InstanceActive) && hasOutside(t, d2) })
	if !hasOutside(t, d1) {
		t.Error("the killed one's address is gone: there is nothing stale to remove")
	}
	lower.Priority = 50
	d1.start()
	d1.set(web(lower))
	elected(d2, d1)

	// A backup removes it, and an active router restores it.
	output(t, d1.host, "ip", "address", "add", outside, "dev", "eth2")
	output(t, d2.host, "ip", "address", "delete", outside, "dev", "eth2")
	lab.Eventually(t, "both are counted", func() bool {
		return d1.status().AddressesEvicted > 0 && d2.status().AddressesRestored > 0
	})
	elected(d2, d1)
}

// keepalived compares the lists of addresses, and announces where they are.
func TestKeepalived_77_83_HasAddressesOnAnotherInterfaceToo(t *testing.T) {
	t.Parallel()
	n, public := lab.Start(t), lab.Start(t)
	client := public.Host(t, "client", "198.51.100.60/26")
	peer := n.Host(t, "peer", "192.0.2.12/24")
	if err := peer.PlugInto(public, "eth2"); err != nil {
		t.Fatal(err)
	}
	d := startOutside(t, n, public, "d1", "192.0.2.11/24")
	address := netip.MustParsePrefix(outside)
	i := interop{
		ours:      all(asRFC5798, func(v *spec.VRRPInstance) { *v = withOutside(*v, address) }),
		version:   3,
		theirs:    "advert_int 0.1",
		addresses: four + "\n\t\t" + outside + " dev eth2",
	}
	theirs := func() bool {
		has, err := peer.Has(address.Addr())
		return err == nil && has && d.is(spec.InstanceBackup) && !hasOutside(t, d)
	}
	ours := func() bool { return d.is(spec.InstanceActive) && hasOutside(t, d) }
	d.set(i.instance(100))
	lab.Eventually(t, "the director is active alone", ours)
	p := startPinging(t, client, address.Addr())
	lab.Eventually(t, "it answers", func() bool { return p.count() > 0 })

	first := p.requests.Load()
	k := i.keepalived(t, peer, 200)
	lab.Eventually(t, "keepalived has the addresses", theirs)
	last := p.requests.Load()
	lab.Eventually(t, "keepalived answers", func() bool { return p.has(last) })
	if lost := p.lost(first, last); len(lost) > 0 {
		t.Errorf("of %d requests %d had no answer", last-first, len(lost))
	}
	if got := d.status(); len(got.Drops) > 0 || got.Oddities["address_list"] > 0 {
		t.Errorf("drops %v, oddities %v", got.Drops, got.Oddities)
	}

	d.set(i.instance(220))
	lab.Eventually(t, "the director has the addresses", ours)
	sent := d.status().AdvertsSent
	lab.Eventually(t, "more adverts than keepalived can miss are out", func() bool { return d.status().AdvertsSent > sent+5 })
	lab.Eventually(t, "keepalived has followed", func() bool {
		has, err := peer.Has(address.Addr())
		return err == nil && !has && ours()
	})
	if err := k.Stop(); err != nil {
		t.Fatal(err)
	}
}

// Some addresses may be on an interface that is down. One that has no interface is for the other director.
func TestWire_83_InterfaceThatMayBeDownHasToExist(t *testing.T) {
	t.Parallel()
	excluded := func(address string) func(*spec.VRRPInstance) {
		return func(v *spec.VRRPInstance) {
			v.ExcludedAddresses = []spec.ExcludedAddress{{Address: netip.MustParsePrefix(address), Interface: "eth2"}}
		}
	}
	for name, tt := range map[string]struct {
		change  func(*spec.VRRPInstance)
		address string
	}{
		"excluded":       {excluded(outside), outside},
		"excluded, IPv6": {excluded(six), six},
		"tracked with a weight": {func(v *spec.VRRPInstance) {
			*v = withOutside(*v, netip.MustParsePrefix(outside))
			v.TrackInterfaces = map[string]spec.Track{"eth2": {Weight: -20}}
		}, outside},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, public := lab.Start(t), lab.Start(t)
			d1 := startOutside(t, n, public, "d1", "192.0.2.11/24")
			d2 := startOutside(t, n, public, "d2", "192.0.2.12/24")
			v := instance(150)
			tt.change(&v)
			address := netip.MustParsePrefix(tt.address)
			elected := func(active, backup *director) {
				t.Helper()
				lab.Eventually(t, active.host.Name()+" has the addresses", func() bool {
					here, err := active.host.Has(address.Addr())
					publicWire, bad := backup.host.Has(address.Addr())
					return here && !publicWire && err == nil && bad == nil && active.is(spec.InstanceActive)
				})
			}
			d1.set(web(v))
			v.Priority = 100
			d2.set(web(v))
			elected(d1, d2)
			output(t, d1.host, "ip", "link", "set", "eth2", "down")
			sent := d1.status().AdvertsSent
			lab.Eventually(t, "it goes on", func() bool { return d1.status().AdvertsSent > sent+5 })
			elected(d1, d2)
			if s := d1.status(); s.BecameActive != 1 {
				t.Errorf("an interface that is down costs the role: %+v", s)
			}
			output(t, d1.host, "ip", "link", "delete", "eth2")
			elected(d2, d1)
			if diff := cmp.Diff("interface eth2 does not exist: the address "+tt.address+" is configured on it", d1.status().Reason); diff != "" {
				t.Error(diff)
			}
			if err := d1.host.PlugInto(public, "eth2"); err != nil {
				t.Fatal(err)
			}
			elected(d1, d2)
		})
	}
}

// The router that yields listens where the addresses are. Before the last of many addresses is announced there, clients
// still send to the old MAC.
func TestWire_56_58_83_ClientsOnAnotherInterfaceLoseNothingInAFailover(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		own, format string
		first       []netip.Prefix
	}{
		"IPv4": {"198.51.100.200/24", "198.51.100.%d/24", nil},
		"IPv6": {"2001:db8:2::ffff/64", "2001:db8:2::%x/64", []netip.Prefix{netip.MustParsePrefix("fe80::33/64")}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, public := lab.Start(t), lab.Start(t)
			client := public.Host(t, "client", tt.own)
			d1 := startOutside(t, n, public, "d1", "192.0.2.11/24")
			d2 := startOutside(t, n, public, "d2", "192.0.2.12/24")
			all := tt.first
			for i := range 80 {
				all = append(all, netip.MustParsePrefix(fmt.Sprintf(tt.format, i+1)))
			}
			v := steady(150)
			v.VirtualAddresses = nil
			v = withOutside(v, all...)
			d1.set(web(v))
			in := func(d *director, state spec.InstanceState) {
				t.Helper()
				lab.Eventually(t, d.host.Name()+" is "+string(state), func() bool { return d.status().State == state })
			}
			in(d1, spec.InstanceActive)
			v.Priority = 100
			d2.set(web(v))
			in(d2, spec.InstanceBackup)
			lab.Eventually(t, "d2 follows", func() bool { return d2.status().ActiveRouter != "" })

			p := startPinging(t, client, all[len(all)-1].Addr())
			lab.Eventually(t, "d1 answers", func() bool { return p.count() > 0 })
			first := p.requests.Load()
			if a := d1.call(request{Failover: "web"}); a.Error != "" {
				t.Fatal(a.Error)
			}
			in(d2, spec.InstanceActive)
			after := p.requests.Load()
			lab.Eventually(t, "d2 answers", func() bool { return p.has(after) })
			if lost := p.lost(first, after); len(lost) > 0 {
				t.Errorf("of %d requests %d had no answer", after-first, len(lost))
			}
		})
	}
}

// pinger sends numbered echo requests, up to a thousand a second.
type pinger struct {
	requests atomic.Uint32 // the number of the last request

	mu      sync.Mutex
	replies map[uint32]bool
}

func startPinging(t *testing.T, from *lab.Host, to netip.Addr) *pinger {
	t.Helper()
	network, request, reply := "ip4:icmp", byte(8), byte(0)
	if to.Is6() {
		network, request, reply = "ip6:ipv6-icmp", 128, 129
	}
	var conn net.PacketConn
	if err := from.Do(func() (err error) {
		conn, err = (&net.ListenConfig{}).ListenPacket(t.Context(), network, "")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	// The default has room for a quarter of a second of replies, and a busy host can delay the reader for longer.
	if err := conn.(*net.IPConn).SetReadBuffer(4 << 20); err != nil {
		t.Fatal(err)
	}

	p := &pinger{replies: map[uint32]bool{}}
	go func() {
		var message [64]byte
		for {
			n, _, err := conn.ReadFrom(message[:])
			if err != nil {
				return
			}
			if n >= 8 && message[0] == reply {
				p.mu.Lock()
				p.replies[binary.BigEndian.Uint32(message[4:])] = true
				p.mu.Unlock()
			}
		}
	}()
	go func() {
		for t.Context().Err() == nil {
			number := p.requests.Add(1)
			message := binary.BigEndian.AppendUint32([]byte{request, 0, 0, 0}, number)
			if to.Is4() { // the kernel fills in the checksum only for IPv6
				sum := uint32(request)<<8 + number>>16 + number&0xffff
				binary.BigEndian.PutUint16(message[2:], ^uint16(sum+sum>>16))
			}
			_, _ = conn.WriteTo(message, &net.IPAddr{IP: to.AsSlice()}) // an unsent request counts as lost
			time.Sleep(time.Millisecond)
		}
	}()
	return p
}

func (p *pinger) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.replies)
}

func (p *pinger) has(number uint32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.replies[number]
}

// lost returns the requests in an inclusive range that got no reply.
func (p *pinger) lost(from, to uint32) (all []uint32) {
	for number := from; number <= to; number++ {
		if !p.has(number) {
			all = append(all, number)
		}
	}
	return all
}
