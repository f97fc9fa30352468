package neighbor

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/mdlayher/arp"
	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
)

// maxReply is enough for a reply with several options.
const maxReply = 256

// received is a reply with its ingress interface.
type received struct {
	Reply
	index int
	// unfiltered means that the firewall has yet to see the reply, and that the neighbor table will show whether it passed.
	unfiltered bool
	// announced marks a gratuitous ARP request, and proxied an advertisement on behalf of another host.
	announced, proxied bool
}

// arpSocket receives the ARP replies and announcements of all interfaces, and sends the requests of both protocols. It is
// bound to ARP, so it sees no forwarded packet, and nothing that tc or an ingress chain has dropped.
type arpSocket struct{ *os.File }

func openARP() (*arpSocket, error) {
	// With protocol 0, nothing arrives before the filter is attached.
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open a packet socket, which requires CAP_NET_RAW: %w", err)
	}

	const operationAt, senderAt, targetAt = 6, 14, 24
	err = sockfilter.Attach(fd,
		bpf.LoadAbsolute{Off: operationAt, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(arp.OperationReply), SkipTrue: 4},
		bpf.LoadAbsolute{Off: senderAt, Size: 4},
		bpf.TAX{},
		bpf.LoadAbsolute{Off: targetAt, Size: 4},
		bpf.JumpIfX{Cond: bpf.JumpEqual, SkipFalse: 1},
		bpf.RetConstant{Val: maxReply},
		bpf.RetConstant{})
	if err == nil {
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: networkOrder(unix.ETH_P_ARP)})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("prepare a packet socket: %w", err), unix.Close(fd))
	}
	return &arpSocket{os.NewFile(uintptr(fd), "packet socket")}, nil
}

func networkOrder(n uint16) uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, n))
}

// send does not block. A packet that a queue or a filter drops is lost as on the wire, which is not an error.
func (s *arpSocket) send(index int, etherType uint16, to net.HardwareAddr, packet []byte) error {
	conn, err := s.SyscallConn()
	if err != nil {
		return err
	}

	address := &unix.SockaddrLinklayer{Protocol: networkOrder(etherType), Ifindex: index, Halen: uint8(len(to))}
	copy(address.Addr[:], to)
	closed := conn.Control(func(fd uintptr) { err = unix.Sendto(int(fd), packet, 0, address) })
	if errors.Is(err, unix.ENOBUFS) || errors.Is(err, unix.ENETDOWN) {
		return nil
	}
	return errors.Join(closed, err)
}

// read delivers replies until the socket is closed.
func (s *arpSocket) read(deliver func(received)) {
	conn, err := s.SyscallConn()
	if err != nil {
		return
	}

	packet := make([]byte, maxReply)
	readOne := func(fd uintptr) (done bool) {
		n, from, err := unix.Recvfrom(int(fd), packet, 0)
		if err != nil {
			return !errors.Is(err, unix.EAGAIN)
		}

		link, isLink := from.(*unix.SockaddrLinklayer)
		var p arp.Packet
		ok := p.UnmarshalBinary(packet[:n]) == nil && p.SenderIP.Is4()
		if ok && isLink && link.Pkttype <= unix.PACKET_MULTICAST {
			deliver(received{
				Reply:      Reply{p.SenderIP, p.SenderHardwareAddr},
				index:      link.Ifindex,
				unfiltered: link.Pkttype == unix.PACKET_HOST, // a broadcast reply confirms no entry of the table
				announced:  p.Operation != arp.OperationReply,
			})
		}
		return true
	}
	for err == nil {
		err = conn.Read(readOne)
	}
}

// ndpSocket receives the neighbor advertisements that the firewall accepts. A packet socket would see all IPv6 traffic.
type ndpSocket struct{ *ipv6.PacketConn }

func openNDP() (*ndpSocket, error) {
	conn, err := net.ListenIP("ip6:58", nil)
	if err != nil {
		return nil, fmt.Errorf("open an ICMPv6 socket: %w", err)
	}

	var filter ipv6.ICMPFilter
	filter.SetAll(true)
	filter.Accept(ipv6.ICMPTypeNeighborAdvertisement)

	s := &ndpSocket{ipv6.NewPacketConn(conn)}
	if err := errors.Join(s.SetICMPFilter(&filter), s.SetControlMessage(ipv6.FlagInterface|ipv6.FlagHopLimit, true)); err != nil {
		return nil, errors.Join(fmt.Errorf("prepare an ICMPv6 socket: %w", err), s.Close())
	}
	return s, nil
}

// read delivers replies until the socket is closed.
func (s *ndpSocket) read(deliver func(received)) {
	message := make([]byte, maxReply)
	for {
		n, control, _, err := s.ReadFrom(message)
		if errors.Is(err, net.ErrClosed) {
			return
		}

		if reply, ok := parseAdvertisement(message[:n]); ok && control != nil && control.HopLimit == ndpHopLimit {
			// A proxy clears the Override flag (RFC 4861 §7.2.8).
			const flagsAt, override = 4, 0x20
			deliver(received{Reply: reply, index: control.IfIndex, proxied: message[flagsAt]&override == 0})
		}
	}
}
