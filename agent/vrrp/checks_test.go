package vrrp

import (
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// loopFixture has the parts of an event loop without its thread: one port with one router, which is a backup.
type loopFixture struct {
	loop   *eventLoop
	port   *port
	router *virtualRouter
	notes  chan logEntry

	transport transport
}

func newLoopFixture() *loopFixture {
	notes := make(chan logEntry, 1000)
	log := slog.New(slog.DiscardHandler)
	l := &eventLoop{
		Thread:     &realtime.Thread{Clock: kernelScheduler},
		reconciler: reconcilerOn(newKernel()),
		logQueue:   newLogQueue(notes),
	}
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID, v.Interface = 51, "eth0"
	r := newTestRouter("web", v)
	p := newPort(interfaceFamily{"eth0", spec.IPv4}, 2, silence{}, log)
	l.ports, l.routers = []*port{p}, []*virtualRouter{r}
	made := &loopFixture{loop: l, port: p, router: r, notes: notes, transport: transportOf(v)}
	made.configure(own(100))
	<-notes // the change to backup
	return made
}

func (r *loopFixture) configure(p election.Parameters) {
	r.router.apply(r.loop, 0, instanceInput{params: p, port: r.port, transport: r.transport,
		addresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24"), netip.MustParsePrefix("192.0.2.7/24")}})
}

// silence is a Conn that receives nothing.
type silence struct{ Conn }

func (silence) Receive([]byte) (int, error) { return 0, nil }

// receive handles a datagram and steps the state machine.
func (r *loopFixture) receive(now time.Duration, datagram []byte) {
	r.port.handleDatagram(r.loop.logQueue, now, datagram)
	r.loop.now = now
	r.loop.handleAdverts()
}

// seen is what status and metrics show of received datagrams.
type seen struct {
	Accepted uint64
	Drops    map[string]uint64 // of the router
	Others   map[string]uint64 // of the interface
	Oddities map[string]uint64
	Deadline time.Duration
}

func (r *loopFixture) seen() seen {
	deadline, _ := r.router.machine.Deadline()
	status := r.router.status(kernelScheduler.Now())
	return seen{status.AdvertsReceived, status.Drops, r.port.drops.counts(), status.Oddities, deadline}
}

func TestPort_AcceptsOrDropsDatagrams(t *testing.T) {
	t.Parallel()
	const before, after = 3*second + 609375*time.Microsecond, 4*second + 609375*time.Microsecond
	sample := func(change func(*packet.Packet)) []byte {
		p := samplePacket()
		change(&p)
		return datagramFrom(addr("192.0.2.12"), p)
	}
	same := func(*packet.Packet) {}
	patched := func(change func(b []byte)) []byte {
		b := sample(same)
		change(b)
		return b
	}
	count := func(what string) map[string]uint64 { return map[string]uint64{what: 1} }
	elsewhere := samplePacket()
	elsewhere.VirtualRouterID = 52
	tests := map[string]struct {
		datagram []byte
		want     seen
	}{
		"an advert": {sample(same), seen{Accepted: 1, Deadline: after}},
		"1 TTL": {patched(func(b []byte) { b[8] = 254 }),
			seen{Drops: count("ttl"), Oddities: count("ttl"), Deadline: before}},
		"1 TTL of somebody else's": {patched(func(b []byte) { b[8], b[packet.IPv4HeaderLen+1] = 254, 52 }),
			seen{Others: count("ttl"), Deadline: before}},
		"3 version": {patched(func(b []byte) { b[packet.IPv4HeaderLen] = 2<<4 | 1 }),
			seen{Drops: count("version"), Oddities: count("version"), Deadline: before}},
		"7 checksum": {patched(func(b []byte) { b[packet.IPv4HeaderLen+2]++ }),
			seen{Drops: count("checksum"), Oddities: count("checksum"), Deadline: before}},
		"5 too short to say whose": {patched(func(b []byte) { b[3] = packet.IPv4HeaderLen + 1 }),
			seen{Others: count("length"), Deadline: before}},
		"11 another VRID": {sample(func(p *packet.Packet) { p.VirtualRouterID = 52 }),
			seen{Others: count("unknown_vrid"), Deadline: before}},
		"16 another interval": {sample(func(p *packet.Packet) { p.Interval = 2 * second }),
			seen{Accepted: 1, Oddities: count("interval"), Deadline: second + own(100).ActiveDownInterval(2*second)}},
		"19 other addresses": {sample(func(p *packet.Packet) { p.Addresses = p.Addresses[:1] }),
			seen{Accepted: 1, Oddities: count("address_list"), Deadline: after}},
		"19 other addresses alone": {sample(func(p *packet.Packet) { p.Addresses = []netip.Addr{addr("192.0.2.9")} }),
			seen{Drops: count("foreign"), Oddities: count("virtual_router_id"), Deadline: before}},
		"31 the same in another order": {
			sample(func(p *packet.Packet) { p.Addresses[0], p.Addresses[1] = p.Addresses[1], p.Addresses[0] }),
			seen{Accepted: 1, Deadline: after},
		},
		"23 our own": {datagramFrom(own(0).Primary, samplePacket()),
			seen{Drops: count("own"), Oddities: count("own"), Deadline: before}},
		"26 unicast to no instance": {packet.AppendDatagram(nil, addr("192.0.2.12"), addr("192.0.2.11"), 255, elsewhere, 0),
			seen{Others: count("unknown_vrid"), Deadline: before}},
		"no IPv4": {[]byte{0x60}, seen{Others: count("ip_header"), Deadline: before}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newLoopFixture()
			r.receive(second, test.datagram)
			if diff := cmp.Diff(test.want, r.seen()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestPort_11_SameIDOnAnotherInterfaceIsAnotherRouter(t *testing.T) {
	t.Parallel()
	r := newLoopFixture()
	elsewhere := newPort(interfaceFamily{"eth1", spec.IPv4}, 3, nil, slog.New(slog.DiscardHandler))
	elsewhere.handleDatagram(r.loop.logQueue, second, datagramFrom(addr("192.0.2.12"), samplePacket()))
	if got := r.router.status(kernelScheduler.Now()); got.AdvertsReceived > 0 {
		t.Errorf("%+v", got)
	}
	if diff := cmp.Diff(map[string]uint64{"unknown_vrid": 1}, elsewhere.drops.counts()); diff != "" {
		t.Error(diff)
	}
}

// A router may receive adverts before its instance is configured here.
func TestPort_24_CountsNoDropsBeforeInstancesAreConfigured(t *testing.T) {
	t.Parallel()
	p := newPort(interfaceFamily{"eth0", spec.IPv4}, 2, silence{}, slog.New(slog.DiscardHandler))
	notes := make(chan logEntry, 1)
	advert := packet.AppendDatagram(nil, addr("192.0.2.12"), addr("192.0.2.11"), 255, samplePacket(), 0)
	p.starting.Store(true)
	p.handleDatagram(newLogQueue(notes), second, advert)
	if got := p.drops.counts(); got != nil || len(notes) > 0 {
		t.Errorf("dropped %v, logged %d lines", got, len(notes))
	}
	p.starting.Store(false)
	p.handleDatagram(newLogQueue(notes), second, advert)
	if diff := cmp.Diff(map[string]uint64{"unknown_vrid": 1}, p.drops.counts()); diff != "" {
		t.Error(diff)
	}
}

func TestPort_13_AcceptsAndReportsAnotherOwner(t *testing.T) {
	t.Parallel()
	r := newLoopFixture()
	r.configure(own(255))
	p := samplePacket()
	p.Priority = 255
	r.receive(second, datagramFrom(addr("192.0.2.200"), p))
	if got := r.router.status(kernelScheduler.Now()); got.AdvertsReceived != 1 || got.Oddities["two_owners"] != 1 {
		t.Errorf("%+v", got)
	}
}

func TestPort_24_CountsAllDropsAndLogsFew(t *testing.T) {
	t.Parallel()
	r := newLoopFixture()
	bad := datagramFrom(addr("192.0.2.12"), samplePacket())
	bad[8] = 1
	const datagrams = 10_000 // during ten minutes
	for i := range datagrams {
		r.receive(time.Duration(i)*10*time.Minute/datagrams, bad)
	}
	if diff := cmp.Diff(map[string]uint64{"ttl": datagrams}, r.router.status(kernelScheduler.Now()).Drops); diff != "" {
		t.Error(diff)
	}
	if got := len(r.notes); got != 10 {
		t.Errorf("%d lines in the log, want one a minute", got)
	}
}

// FuzzPort_25 receives arbitrary datagrams.
func FuzzPort_25(f *testing.F) {
	f.Add(datagramFrom(addr("192.0.2.12"), samplePacket()))
	f.Add([]byte{0x45, 0, 0, 21, 0, 0, 0, 0, 255, 112})
	f.Fuzz(func(t *testing.T, datagram []byte) {
		r := newLoopFixture()
		r.receive(second, datagram)
		got := r.seen()
		total := got.Accepted
		for _, counts := range []map[string]uint64{got.Drops, got.Others} {
			for _, n := range counts {
				total += n
			}
		}
		if total != 1 {
			t.Errorf("counted %d times: %+v", total, got)
		}
		if r.router.machine.State() != spec.InstanceBackup {
			t.Errorf("now in %s", r.router.machine.State())
		}
	})
}

// wired returns a fixture for the sample packet's instance after change. Its own address is source.
func wired(source string, change func(*spec.VRRPInstance)) *loopFixture {
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID, v.Interface = 51, "eth0"
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24"), netip.MustParsePrefix("192.0.2.7/24")}
	change(&v)
	notes, log := make(chan logEntry, 1000), slog.New(slog.DiscardHandler)
	l := &eventLoop{
		Thread:     &realtime.Thread{Clock: kernelScheduler},
		reconciler: reconcilerOn(newKernel()),
		logQueue:   newLogQueue(notes),
	}
	r := newTestRouter("web", v)
	p := newPort(interfaceFamily{"eth0", v.Family()}, 2, &outbox{}, log)
	r.apply(l, 0, instanceInput{port: p, transport: transportOf(v), addresses: v.VirtualAddresses, params: election.Parameters{
		Version:  uint8(v.Version),
		Primary:  addr(source),
		Priority: uint8(v.Priority),
		Interval: v.AdvertisementInterval.Std(),
		Preempt:  true,
	}})
	return &loopFixture{loop: l, port: p, router: r, notes: notes}
}

// outbox is a Conn that records what is sent.
type outbox struct{ sent [][]byte }

func (*outbox) FD() int { return -1 }

func (*outbox) Receive([]byte) (int, error) { return 0, unix.EBADF }

func (*outbox) Close() error { return nil }

func (o *outbox) Send(b []byte) error { o.sent = append(o.sent, append([]byte(nil), b...)); return nil }

func version2(v *spec.VRRPInstance) { v.Version = spec.VRRPv2 }

func secured(v *spec.VRRPInstance) { v.Version, v.AuthPass = spec.VRRPv2, "s3cret" }

func inIPv6(v *spec.VRRPInstance) {
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("fe80::51/64"), netip.MustParsePrefix("2001:db8::100/64")}
}

func toPeers(v *spec.VRRPInstance) {
	v.UnicastSource, v.UnicastPeers = addr("192.0.2.11"), []netip.Addr{addr("192.0.2.12"), addr("192.0.2.13")}
}

// movedByHooks is an instance without addresses.
func movedByHooks(v *spec.VRRPInstance) { toPeers(v); v.VirtualAddresses = nil }

func TestTransport_AcceptsOrDropsDatagrams(t *testing.T) {
	t.Parallel()
	v2 := func(change func(*packet.Packet)) packet.Packet { p := samplePacket2(); change(&p); return p }
	pass := func(kind packet.AuthenticationType, data string) packet.Packet {
		return v2(func(p *packet.Packet) { p.Authentication.Type = kind; copy(p.Authentication.Data[:], data) })
	}
	multicast := func(p packet.Packet) []byte { return datagramFrom(addr("192.0.2.12"), p) }
	foreign, foreign2 := samplePacket(), samplePacket2()
	foreign.Addresses, foreign2.Addresses = []netip.Addr{addr("192.0.2.9")}, []netip.Addr{addr("192.0.2.9")}
	empty := samplePacket()
	empty.Addresses = nil
	patched := func(b []byte, at int, value byte) []byte { b[at] = value; return b }
	sent := func(source, destination string, ttl uint8, p packet.Packet) []byte {
		return packet.AppendDatagram(nil, addr(source), addr(destination), ttl, p, 0)
	}
	for name, test := range map[string]struct {
		instance func(*spec.VRRPInstance)
		datagram []byte
		want     packet.DropReason
	}{
		"3 version 3 for 2":                {version2, multicast(samplePacket()), packet.DropVersion},
		"3 version 2 for 3":                {func(*spec.VRRPInstance) {}, multicast(samplePacket2()), packet.DropVersion},
		"7 version 2":                      {version2, multicast(samplePacket2()), packet.Accepted},
		"13 version 2, and we are owner":   {func(v *spec.VRRPInstance) { v.Version, v.Priority = 2, 255 }, multicast(samplePacket2()), packet.DropOwner},
		"14 password for none":             {version2, multicast(pass(1, "s3cret")), packet.DropAuthentication},
		"14 unknown type for none":         {version2, multicast(pass(7, "")), packet.DropAuthentication},
		"14 AH for none":                   {version2, multicast(pass(2, "")), packet.DropAuthentication},
		"14 data without type is ignored":  {version2, multicast(pass(0, "whatever")), packet.Accepted},
		"14 the password":                  {secured, multicast(pass(1, "s3cret")), packet.Accepted},
		"14 another password":              {secured, multicast(pass(1, "S3cret")), packet.DropAuthentication},
		"14 a longer password":             {secured, multicast(pass(1, "s3cret!")), packet.DropAuthentication},
		"14 the password without its type": {secured, multicast(pass(0, "s3cret")), packet.DropAuthentication},
		"14 none for a password":           {secured, multicast(samplePacket2()), packet.DropAuthentication},
		"15 another interval":              {version2, multicast(v2(func(p *packet.Packet) { p.Interval = 2 * second })), packet.DropInterval},
		"19 other addresses in version 2":  {version2, multicast(v2(func(p *packet.Packet) { p.Addresses = p.Addresses[:1] })), packet.Accepted},

		"18 no address, and we have one":  {toPeers, sent("192.0.2.12", "192.0.2.11", 255, empty), packet.DropCount},
		"18 no address, and we have none": {movedByHooks, sent("192.0.2.12", "192.0.2.11", 255, empty), packet.Accepted},
		"19 an address, and we have none": {movedByHooks, sent("192.0.2.12", "192.0.2.11", 255, samplePacket()), packet.DropForeign},

		"19 another virtual router":                 {func(*spec.VRRPInstance) {}, multicast(foreign), packet.DropForeign},
		"19 another virtual router of version 2":    {func(*spec.VRRPInstance) {}, multicast(foreign2), packet.DropForeign},
		"19 another virtual router with our MAC":    {func(v *spec.VRRPInstance) { v.VirtualMAC = true }, multicast(foreign), packet.Accepted},
		"19 another virtual router, and we unicast": {toPeers, multicast(foreign), packet.DropUnknownVRID},

		"10 IPv6":                  {inIPv6, datagramFrom(addr("fe80::c"), samplePacket6()), packet.Accepted},
		"10 IPv6, message alone":   {inIPv6, sealed6(datagramFrom(addr("fe80::c"), samplePacket6())), packet.DropChecksum},
		"2 IPv6, hop limit 254":    {inIPv6, patched(datagramFrom(addr("fe80::c"), samplePacket6()), 7, 254), packet.DropTTL},
		"2 IPv6, hop limit 0":      {inIPv6, patched(datagramFrom(addr("fe80::c"), samplePacket6()), 7, 0), packet.DropTTL},
		"26 IPv6, to all nodes":    {inIPv6, sent("fe80::c", "ff02::1", 255, samplePacket6()), packet.DropDestination},
		"23 IPv6, our own":         {inIPv6, datagramFrom(addr("fe80::7f"), samplePacket6()), packet.DropOwn},
		"20 IPv6, first is global": {inIPv6, datagramFrom(addr("fe80::c"), packet.Packet{Version: 3, VirtualRouterID: 51, Priority: 1, Interval: second, Addresses: []netip.Addr{addr("2001:db8::100")}}), packet.DropAddress},

		"26 unicast for multicast":       {func(*spec.VRRPInstance) {}, sent("192.0.2.12", "192.0.2.11", 255, samplePacket()), packet.DropDestination},
		"26 multicast for unicast":       {toPeers, multicast(samplePacket()), packet.DropDestination},
		"26 unicast":                     {toPeers, sent("192.0.2.13", "192.0.2.11", 255, samplePacket()), packet.Accepted},
		"26 unicast to somebody else":    {toPeers, sent("192.0.2.12", "192.0.2.13", 255, samplePacket()), packet.DropDestination},
		"26 unicast from a stranger":     {toPeers, sent("192.0.2.14", "192.0.2.11", 255, samplePacket()), packet.DropPeer},
		"1 unicast from behind a router": {toPeers, sent("192.0.2.12", "192.0.2.11", 254, samplePacket()), packet.DropTTL},
		"1 unicast over one router, as told": {func(v *spec.VRRPInstance) { toPeers(v); v.UnicastMinimumTTL = 254 },
			sent("192.0.2.12", "192.0.2.11", 254, samplePacket()), packet.Accepted},
		"1 unicast over two routers": {func(v *spec.VRRPInstance) { toPeers(v); v.UnicastMinimumTTL = 254 },
			sent("192.0.2.12", "192.0.2.11", 253, samplePacket()), packet.DropTTL},
		"9 unicast with pseudo-header": {toPeers,
			packet.AppendDatagram(nil, addr("192.0.2.12"), addr("192.0.2.11"), 255, samplePacket(), packet.ChecksumPseudoHeader), packet.Accepted},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own := "192.0.2.11"
			if test.datagram[0]>>4 == 6 {
				own = "fe80::7f"
			}
			r := wired(own, test.instance)
			r.receive(time.Millisecond, test.datagram)
			want := seen{Accepted: 1}
			if test.want != packet.Accepted {
				want = seen{Drops: map[string]uint64{string(test.want): 1}}
			}
			got := r.seen()
			got.Deadline, got.Oddities = 0, nil
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// sealed6 replaces the checksum of an IPv6 datagram with one that omits the pseudo-header.
func sealed6(b []byte) []byte {
	d, _ := packet.ParseDatagram(b)
	p, _, _ := packet.Parse(d.Message, packet.Version3, d.Source, d.Destination, false, nil)
	return p.AppendTo(b[:packet.IPv6HeaderLen], addr("192.0.2.12"), packet.MulticastGroup(spec.IPv4), packet.ChecksumMessage)
}

func TestTransport_32_SendsAdvertsAsConfigured(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		own      string
		instance func(*spec.VRRPInstance)
		want     []string
		ttl      uint8
		checksum packet.Checksum
	}{
		"multicast":                 {"192.0.2.11", func(*spec.VRRPInstance) {}, []string{"224.0.0.18"}, 255, packet.ChecksumMessage},
		"multicast is never routed": {"192.0.2.11", func(v *spec.VRRPInstance) { v.UnicastTTL = 64 }, []string{"224.0.0.18"}, 255, packet.ChecksumMessage},
		"as RFC 5798 was read": {"192.0.2.11", func(v *spec.VRRPInstance) { v.ChecksumCompatibility = spec.ChecksumRFC5798 },
			[]string{"224.0.0.18"}, 255, packet.ChecksumPseudoHeader},
		"version 2": {"192.0.2.11", secured, []string{"224.0.0.18"}, 255, packet.ChecksumMessage},
		"IPv6":      {"fe80::b", inIPv6, []string{"ff02::12"}, 255, packet.ChecksumPseudoHeader},
		"unicast":   {"192.0.2.11", toPeers, []string{"192.0.2.12", "192.0.2.13"}, 255, packet.ChecksumMessage},
		"unicast with another TTL": {"192.0.2.11", func(v *spec.VRRPInstance) { toPeers(v); v.UnicastTTL = 64 },
			[]string{"192.0.2.12", "192.0.2.13"}, 64, packet.ChecksumMessage},
		"unicast as RFC 5798 was read": {"192.0.2.11", func(v *spec.VRRPInstance) { toPeers(v); v.ChecksumCompatibility = spec.ChecksumRFC5798 },
			[]string{"192.0.2.12", "192.0.2.13"}, 255, packet.ChecksumPseudoHeader},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := wired(test.own, test.instance)
			r.router.send(r.loop, 100)
			out := r.port.conn.(*outbox)
			var got []string
			for _, b := range out.sent {
				d, drop := packet.ParseDatagram(b)
				if drop != packet.Accepted || d.TTL != test.ttl || d.Source != addr(test.own) {
					t.Errorf("%+v, drop %q", d, drop)
				}
				got = append(got, d.Destination.String())
				p, checksum, drop := packet.Parse(d.Message, r.router.machine.Parameters().Version, d.Source, d.Destination, false, nil)
				if drop != packet.Accepted || checksum != test.checksum ||
					!r.router.transport.authentication.Matches(p.Authentication) {
					t.Errorf("%+v with checksum %d, drop %q", p, checksum, drop)
				}
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestRecommendedInstanceSendsTheChecksumThatItLastReceived(t *testing.T) {
	t.Parallel()
	for explicit, follows := range map[spec.ChecksumCompatibility]bool{"": true, spec.ChecksumRFC9568: false} {
		r := wired("192.0.2.11", func(v *spec.VRRPInstance) { v.Recommended, v.ChecksumCompatibility = true, explicit })

		for i, heard := range []packet.Checksum{packet.ChecksumPseudoHeader, packet.ChecksumMessage} {
			group := packet.MulticastGroup(spec.IPv4)
			r.receive(time.Duration(i+1)*time.Millisecond, packet.AppendDatagram(nil, addr("192.0.2.12"), group, 255, samplePacket(), heard))

			d, _ := packet.ParseDatagram(r.router.encodeAdvert(nil, group, samplePacket()))
			_, sent, _ := packet.Parse(d.Message, spec.VRRPv3, d.Source, d.Destination, false, nil)
			if (sent == heard) != (follows || heard == packet.ChecksumMessage) {
				t.Errorf("with %q, checksum %d is sent after %d", explicit, sent, heard)
			}
		}
	}
}
