package connsync

import (
	"context"
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// openingLasts is the kernel's default timeout of an established connection. The next report of a connection that stays
// idle is lost if its director stops.
const openingLasts = 15 * time.Minute

// Opening is a TCP connection whose SYN IPVS has just forwarded.
type Opening struct {
	Client, Virtual netip.AddrPort
	Destination
}

// records returns the sync records of an opening. The first is active, which makes a kernel replace a closed connection
// with the same ports and another server. The second is inactive: it keeps an unfinished handshake from counting, and is
// safe to repeat because it never moves a connection to another server.
func (o Opening) records() (replacing, adding record) {
	adding = recordOf(conntable.Entry{
		Protocol: "TCP", State: "SYN_RECV", Client: o.Client, Virtual: o.Virtual, Expires: openingLasts,
	}, o.Destination)
	return adding.activated(), adding
}

func (r record) activated() record { return r.withFlags(r.uint32At(flagsAt) &^ flagInactive) }

// synOffsets are where a client's IP header can be in a packet: at the start, or inside IP-in-IP, GRE or GUE.
var synOffsets = []int{0, 20, 24, 28, 32, 40, 44, 48, 52, 60}

const (
	tcpFlagsAt, tcpSYN, tcpACK = 13, 0x02, 0x10
	ethernetHeader             = 14
	// networkHeader is SKF_NET_OFF, at which a filter finds the IP header.
	networkHeader = 0xfff00000
	// maxPending bounds the SYNs that have arrived and not left. IPVS forwards one within microseconds.
	maxPending = 4096
)

// synFilter accepts the headers of packets that have a SYN at one of synOffsets.
func synFilter() (filter []bpf.Instruction) {
	const snapLength = 160
	for _, offset := range synOffsets {
		load := func(at int) bpf.Instruction { return bpf.LoadAbsolute{Off: networkHeader + uint32(offset+at), Size: 1} }
		filter = append(filter,
			// Load the IP version.
			load(0), bpf.ALUOpConstant{Op: bpf.ALUOpShiftRight, Val: 4},
			// For TCP over IPv4, load the flags.
			bpf.JumpIf{Val: 4, SkipFalse: 4},
			load(9), bpf.JumpIf{Val: unix.IPPROTO_TCP, SkipFalse: 9}, load(ipv4Header+tcpFlagsAt), bpf.Jump{Skip: 4},
			// For TCP over IPv6, load the flags.
			bpf.JumpIf{Val: 6, SkipFalse: 6},
			load(6), bpf.JumpIf{Val: unix.IPPROTO_TCP, SkipFalse: 4}, load(ipv6Header+tcpFlagsAt),
			// Accept a SYN without ACK. Every mismatch continues with the next offset.
			bpf.ALUOpConstant{Op: bpf.ALUOpAnd, Val: tcpSYN | tcpACK}, bpf.JumpIf{Val: tcpSYN, SkipFalse: 1},
			bpf.RetConstant{Val: snapLength})
	}
	return append(filter, bpf.RetConstant{Val: 0})
}

// WatchOpenings implements Network. It pairs each SYN that arrives with the one that leaves, which shows the server.
func (s *sockets) WatchOpenings(ctx context.Context, servers Servers, report func(Opening)) error {
	f, err := openSocket(unix.AF_PACKET, unix.SOCK_RAW, func(fd int) error {
		if err := sockfilter.Attach(fd, synFilter()...); err != nil {
			return err
		}
		return unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: allProtocols()})
	})
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()

	m := synMatcher{servers: servers, neighbors: kernelNeighbors, pending: map[syn]netip.AddrPort{}, clients: map[uint32]netip.AddrPort{}}

	// A busy agent lags behind the kernel. If it stops, the connections in the socket's queue are the ones that move.
	return receiveAll(ctx, f, func(frame []byte, from rawsys.Origin) {
		if o, found := m.see(frame, from); found {
			report(o)
		}
	})
}

// syn identifies a SYN by what forwarding does not change.
type syn struct {
	client   netip.AddrPort
	sequence uint32
}

// nextHop is a MAC address on an interface.
type nextHop struct {
	index int
	mac   string
}

// synMatcher pairs the SYNs that arrive with those that leave. A SYN that is never forwarded stays pending until maxPending
// have accumulated, and then all are dropped. It is not safe for concurrent use.
type synMatcher struct {
	servers Servers
	// pending has the destinations of the SYNs that have arrived.
	pending map[syn]netip.AddrPort
	// clients has their sources by sequence number, which is all that source NAT leaves of a SYN.
	clients map[uint32]netip.AddrPort
	// known is the result of neighbors at the time read.
	neighbors func() map[nextHop][]netip.Addr
	known     map[nextHop][]netip.Addr
	read      time.Time
}

// see takes a captured packet, and returns the opening that it completes.
func (m *synMatcher) see(packet []byte, link rawsys.Origin) (_ Opening, found bool) {
	hop := nextHop{index: link.Interface}
	if link.HardwareType == unix.ARPHRD_ETHER && len(packet) >= ethernetHeader {
		hop.mac = string(packet[:6])
		packet = packet[ethernetHeader:]
	}

	if link.PacketType != unix.PACKET_OUTGOING {
		m.noteIncoming(packet)
		return Opening{}, false
	}
	return m.matchOutgoing(packet, hop)
}

func (m *synMatcher) noteIncoming(packet []byte) {
	id, virtual, ok := parseSYN(packet)
	if !ok {
		return
	}

	if len(m.pending) >= maxPending {
		clear(m.pending)
		clear(m.clients)
	}
	m.pending[id] = virtual
	m.clients[id.sequence] = id.client
}

func (m *synMatcher) matchOutgoing(packet []byte, hop nextHop) (_ Opening, found bool) {
	for _, offset := range synOffsets {
		id, to, ok := parseSYN(packet[min(offset, len(packet)):])
		_, sameSource := m.pending[id]
		if !sameSource {
			id.client = m.clients[id.sequence]
		}
		virtual, arrived := m.pending[id]
		if !ok || !arrived {
			continue
		}
		delete(m.pending, id)
		delete(m.clients, id.sequence)

		o := Opening{Client: id.client, Virtual: virtual}
		switch {
		case offset > 0:
			// A tunnel has the server's address in the outer header.
			_, outer, _ := parseIP(packet)
			o.Destination, found = m.servers(unix.IPPROTO_TCP, virtual, netip.AddrPortFrom(outer, virtual.Port()))
		case to != virtual:
			// NAT has rewritten the destination.
			o.Destination, found = m.servers(unix.IPPROTO_TCP, virtual, to)
		default:
			o.Destination, found = m.directlyRouted(virtual, hop)
		}

		// Only source NAT explains another source, and a sync record has only one address family.
		sourceMatches := sameSource || o.Translated
		sameFamily := o.Server.Addr().Is4() == virtual.Addr().Is4()
		return o, found && sourceMatches && sameFamily
	}

	return Opening{}, false
}

// directlyRouted finds a real server by its MAC address. Servers that share one get the same packets.
func (m *synMatcher) directlyRouted(virtual netip.AddrPort, hop nextHop) (Destination, bool) {
	const reread = 100 * time.Millisecond
	for {
		for _, address := range m.known[hop] {
			d, found := m.servers(unix.IPPROTO_TCP, virtual, netip.AddrPortFrom(address, virtual.Port()))
			if found && d.Method == spec.DirectRouting && address != virtual.Addr() {
				return d, true
			}
		}

		if time.Since(m.read) < reread {
			return Destination{}, false
		}
		m.known = m.neighbors()
		m.read = time.Now()
	}
}

func kernelNeighbors() map[nextHop][]netip.Addr {
	all := map[nextHop][]netip.Addr{}
	neighbors, _ := netlink.NeighList(0, netlink.FAMILY_ALL) // an interrupted dump is of use too
	for _, n := range neighbors {
		if address, ok := netip.AddrFromSlice(n.IP); ok {
			hop := nextHop{n.LinkIndex, string(n.HardwareAddr)}
			all[hop] = append(all[hop], address.Unmap())
		}
	}

	for _, addresses := range all {
		slices.SortFunc(addresses, netip.Addr.Compare)
	}
	return all
}

// parseIP returns the addresses of a packet, and its TCP segment, if it has one and no IP options.
func parseIP(p []byte) (from, to netip.Addr, segment []byte) {
	var protocol byte
	switch {
	case len(p) >= ipv4Header && p[0] == 0x45:
		from, to = netip.AddrFrom4([4]byte(p[12:])), netip.AddrFrom4([4]byte(p[ipv4DestinationAt:]))
		protocol, segment = p[9], p[ipv4Header:]
	case len(p) >= ipv6Header && p[0]>>4 == 6:
		from, to = netip.AddrFrom16([16]byte(p[8:])), netip.AddrFrom16([16]byte(p[ipv6DestinationAt:]))
		protocol, segment = p[6], p[ipv6Header:]
	}

	if protocol != unix.IPPROTO_TCP {
		segment = nil
	}
	return from, to, segment
}

func parseSYN(p []byte) (id syn, to netip.AddrPort, ok bool) {
	source, destination, tcp := parseIP(p)
	if len(tcp) <= tcpFlagsAt || tcp[tcpFlagsAt]&(tcpSYN|tcpACK) != tcpSYN {
		return syn{}, netip.AddrPort{}, false
	}

	id = syn{netip.AddrPortFrom(source, binary.BigEndian.Uint16(tcp)), binary.BigEndian.Uint32(tcp[4:])}
	return id, netip.AddrPortFrom(destination, binary.BigEndian.Uint16(tcp[2:])), true
}
