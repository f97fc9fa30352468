package connsync

import (
	"context"
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (h *host) WatchOpenings(ctx context.Context, _ Servers, report func(Opening)) error {
	h.lan.locked(func() { h.watcher = report })
	<-ctx.Done()
	h.lan.locked(func() { h.watcher = nil })
	return ctx.Err()
}

func (h *host) DropStrays(_ []netip.AddrPort, lasts time.Duration) error {
	h.lan.locked(func() { h.silentUntil = time.Now().Add(lasts) })
	return nil
}

func (h *host) assists() (watches, silent bool) {
	h.lan.locked(func() { watches, silent = h.watcher != nil, h.silentUntil.After(time.Now()) })
	return watches, silent
}

func TestEveryDirectorAssistsAHandoverUntilItsLeaseExpires(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		active := serving(t, 0)
		successor := active.lan.start(t)
		time.Sleep(Discovery)
		if left := successor.expectMove(); left != MoveLead {
			t.Errorf("%s are left at first", left)
		}
		time.Sleep(MoveLead)
		if left := successor.expectMove(); left != 0 {
			t.Errorf("%s are left after the lead", left)
		}
		var report func(Opening)
		active.lan.locked(func() { report = active.watcher })
		e := entry(1, "")
		report(Opening{e.Client, e.Virtual, Destination{Server: e.Server}})
		successor.wantOpen(t, 1)
		for _, h := range []*host{active, successor} {
			if watches, silent := h.assists(); !watches || !silent {
				t.Error("a director does not assist")
			}
		}
		time.Sleep(moveLease + Discovery + silenceLasts)
		for _, h := range []*host{active, successor} {
			if watches, silent := h.assists(); watches || silent {
				t.Error("a director still assists")
			}
		}
	})
}

func TestLateSYNDoesNotUndoAnEstablishedConnection(t *testing.T) {
	t.Parallel()
	c := newCache(10)
	c.observe(open(1), Sent, 0)
	c.observe(recordIn("SYN_RECV", 1), Sent, 0)
	if got := c.slots[c.index[open(1).key()]].record; !slices.Equal(got, open(1)) {
		t.Errorf("the cache has %q", got)
	}
}

// ipPacket returns an IP header of the addresses' family, followed by the payload.
func ipPacket(from, to netip.Addr, protocol byte, payload []byte) []byte {
	header := []byte{0x60, 0, 0, 0, 0, 0, protocol, 64}
	if from.Is4() {
		header = []byte{0x45, 0, 0, 0, 0, 0, 0, 0, 64, protocol, 0, 0}
	}
	return slices.Concat(header, from.AsSlice(), to.AsSlice(), payload)
}

func synPacket(from, to netip.AddrPort) []byte {
	ports := binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(nil, from.Port()), to.Port())
	return ipPacket(from.Addr(), to.Addr(), unix.IPPROTO_TCP, append(ports, 1, 2, 3, 4, 0, 0, 0, 0, 0x50, tcpSYN))
}

func TestForwardedSYNShowsItsServer(t *testing.T) {
	t.Parallel()
	at := netip.MustParseAddrPort
	for _, family := range [][4]string{
		{"198.18.0.1:50000", "192.0.2.100:80", "192.0.2.21:80", "192.0.2.22:8080"},
		{"[2001:db8:1::1]:50000", "[2001:db8::100]:80", "[2001:db8::21]:80", "[2001:db8::22]:8080"},
	} {
		client, virtual, same, other := at(family[0]), at(family[1]), at(family[2]), at(family[3])
		original := synPacket(client, virtual)
		for name, c := range map[string]struct {
			leaves []byte
			want   Destination
		}{
			"dr":         {original, Destination{Server: same, Method: spec.DirectRouting}},
			"nat":        {synPacket(client, other), Destination{Server: other, Method: spec.NAT}},
			"IP-in-IP":   {ipPacket(virtual.Addr(), same.Addr(), unix.IPPROTO_IPIP, original), Destination{Server: same, Method: spec.Tunnel}},
			"GUE":        {ipPacket(virtual.Addr(), same.Addr(), unix.IPPROTO_UDP, append(make([]byte, 12), original...)), Destination{Server: same, Method: spec.Tunnel}},
			"mark":       {original, Destination{Server: same, Method: spec.DirectRouting, Mark: 7}},
			"no service": {synPacket(client, netip.AddrPortFrom(other.Addr(), 22)), Destination{}},
		} {
			v := spec.VirtualServer{Address: virtual.Addr(), Port: 80, Protocol: spec.TCP, ForwardingMethod: c.want.Method, FirewallMark: int64(c.want.Mark)}
			m := synMatcher{
				servers: ServersOf(spec.Desired{
					VirtualServers: map[string]spec.VirtualServer{"web": v}, RealServers: spec.Servers[spec.RealServer]{"web": {same: {}, other: {}}},
				}),
				pending: map[syn]netip.AddrPort{}, clients: map[uint32]netip.AddrPort{},
				neighbors: func() map[nextHop][]netip.Addr {
					return map[nextHop][]netip.Addr{{2, "second"}: {client.Addr(), same.Addr()}, {2, "first!"}: {other.Addr()}}
				},
			}
			see := func(packet []byte, direction uint8) (Opening, bool) {
				return m.see(append([]byte("second--------"), packet...), rawsys.Origin{Interface: 2, HardwareType: unix.ARPHRD_ETHER, PacketType: direction})
			}
			for cut := range original {
				see(original[:cut], unix.PACKET_HOST)
			}
			if _, found := see(c.leaves, unix.PACKET_OUTGOING); found {
				t.Errorf("%s to %s: a SYN that never arrived is reported", name, virtual)
			}
			see(original, unix.PACKET_HOST)
			got, found := see(c.leaves, unix.PACKET_OUTGOING)
			if found != c.want.Server.IsValid() || found && got != (Opening{client, virtual, c.want}) {
				t.Errorf("%s to %s: %+v, %t", name, virtual, got, found)
			}
		}
	}
}

func TestPacketsToALocalServerAreNeverDropped(t *testing.T) {
	t.Parallel()
	at := netip.MustParseAddrPort
	d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{}, RealServers: spec.Servers[spec.RealServer]{"local": {at("192.0.2.11:80"): {}}}}
	for name, v := range map[string]spec.VirtualServer{
		"remote": {Port: 443}, "local": {Port: 80}, "follows": {Port: 25, Follow: "mail"}, "all ports": {},
		"sorry": {Port: 81, SorryServer: &spec.SorryServer{Address: netip.MustParseAddr("127.0.0.1")}},
	} {
		v.Address, v.Protocol = netip.MustParseAddr("192.0.2.100"), spec.TCP
		d.VirtualServers[name] = v
	}
	if got := RemoteServices(d, []netip.Addr{netip.MustParseAddr("192.0.2.11")}); !slices.Equal(got, []netip.AddrPort{at("192.0.2.100:443")}) {
		t.Errorf("%v", got)
	}
}
