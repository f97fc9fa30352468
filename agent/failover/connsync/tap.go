package connsync

import (
	"context"
	"encoding/binary"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
)

const (
	ipv4Header, ipv6Header, fragmentHeader, udpHeader = 20, 40, 8, 8
	ipv4DestinationAt, ipv6DestinationAt              = 16, 24
)

// prepareTap lets only packets to the group reach the socket, from their IP header on.
func (s *sockets) prepareTap(fd int) error {
	etherType, at := uint32(unix.ETH_P_IP), uint32(ipv4DestinationAt)
	if s.address.Is6() {
		etherType, at = unix.ETH_P_IPV6, ipv6DestinationAt
	}

	reject := bpf.RetConstant{Val: 0}
	filter := []bpf.Instruction{bpf.LoadExtension{Num: bpf.ExtProto}, bpf.JumpIf{Cond: bpf.JumpEqual, Val: etherType, SkipTrue: 1}, reject}
	for address := s.address.AsSlice(); len(address) > 0; address, at = address[4:], at+4 {
		filter = append(filter, bpf.LoadAbsolute{Off: at, Size: 4},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: binary.BigEndian.Uint32(address), SkipTrue: 1}, reject)
	}

	// The member socket gets the peers' records. Only their hellos are needed here too, to detect a firewall.
	const maxHello = 128 // with all headers and any padding
	filter = append(filter,
		bpf.LoadExtension{Num: bpf.ExtType}, bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.PACKET_OUTGOING, SkipTrue: 3},
		bpf.LoadExtension{Num: bpf.ExtLen}, bpf.JumpIf{Cond: bpf.JumpLessOrEqual, Val: maxHello, SkipTrue: 1}, reject)

	if err := sockfilter.Attach(fd, append(filter, bpf.RetConstant{Val: 1 << 16})...); err != nil {
		return err
	}
	return unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: allProtocols(), Ifindex: s.index})
}

// allProtocols is the only protocol for which a packet socket sees outgoing packets.
func allProtocols() uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ALL))
}

func dropEverything(fd int) error { return sockfilter.Attach(fd, bpf.RetConstant{Val: 0}) }

func (s *sockets) listenOnTap(ctx context.Context, handle func([]byte, Arrival)) error {
	var outgoing reassembly
	return receive(ctx, s.tap, func(packet []byte, from rawsys.Origin) {
		how, datagrams := OnWire, &reassembly{}
		if from.PacketType == unix.PACKET_OUTGOING {
			how, datagrams = Sent, &outgoing
		}

		if d := datagrams.add(packet); len(d) >= udpHeader && int(binary.BigEndian.Uint16(d[2:])) == s.port {
			handle(d[udpHeader:], how)
		}
	})
}

// reassembly joins the fragments of a message whose max_length exceeds the MTU. They leave a host in order.
type reassembly struct{ datagram []byte }

// add returns the UDP datagram that an IP packet completes, or nil.
func (r *reassembly) add(packet []byte) []byte {
	payload, offset, more := udpFragment(packet)
	switch {
	case offset == 0 && !more:
		return payload
	case offset == 0:
		r.datagram = r.datagram[:0]
	case offset != len(r.datagram):
		return nil
	}

	r.datagram = append(r.datagram, payload...)
	if more {
		return nil
	}
	return r.datagram
}

// udpFragment returns the part of a UDP datagram that an IP packet has, or nil.
func udpFragment(p []byte) (payload []byte, offset int, more bool) {
	switch {
	case len(p) >= ipv4Header && p[0]>>4 == 4 && p[9] == unix.IPPROTO_UDP:
		fragment := binary.BigEndian.Uint16(p[6:])
		end := min(len(p), int(binary.BigEndian.Uint16(p[2:])))
		start := min(int(p[0]&0xf)*4, end)
		return p[start:end], int(fragment&0x1fff) * 8, fragment&0x2000 != 0
	case len(p) < ipv6Header+fragmentHeader || p[0]>>4 != 6:
	case p[6] == unix.IPPROTO_UDP:
		return p[ipv6Header:], 0, false
	case p[6] == unix.IPPROTO_FRAGMENT && p[ipv6Header] == unix.IPPROTO_UDP:
		fragment := binary.BigEndian.Uint16(p[ipv6Header+2:])
		return p[ipv6Header+fragmentHeader:], int(fragment &^ 7), fragment&1 != 0
	}
	return nil, 0, false
}
