package onlink

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
)

// packetSocket sends packets to an on-link host by MAC, and receives on all interfaces. It sees packets before filtering
// and routing, where the kernel would drop a reply from a virtual address that this host also has.
type packetSocket struct {
	fd       int
	protocol uint16 // in network byte order
}

// listenForPackets opens a socket for an EtherType. The filter sees packets starting at the network header.
func listenForPackets(etherType uint16, filter ...bpf.Instruction) (_ *packetSocket, err error) {
	s := &packetSocket{protocol: binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, etherType))}

	// Protocol 0 receives nothing, so no packet is queued before the filter is attached.
	s.fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open a packet socket, which requires CAP_NET_RAW: %w", err)
	}

	if err = s.attach(filter); err == nil {
		err = unix.Bind(s.fd, &unix.SockaddrLinklayer{Protocol: s.protocol})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("prepare a packet socket: %w", err), s.Close())
	}
	return s, nil
}

func (s *packetSocket) attach(filter []bpf.Instruction) error {
	if filter == nil {
		return nil
	}
	return sockfilter.Attach(s.fd, filter...)
}

func (s *packetSocket) Close() error { return unix.Close(s.fd) }

// send sends a packet to a MAC on an interface.
func (s *packetSocket) send(index int, to net.HardwareAddr, packet []byte) error {
	address := &unix.SockaddrLinklayer{Protocol: s.protocol, Ifindex: index, Halen: uint8(len(to))}
	copy(address.Addr[:], to)
	return unix.Sendto(s.fd, packet, 0, address)
}

// receivedPacket is a packet, starting at the network header, with its ingress interface and source MAC.
type receivedPacket struct {
	packet []byte
	index  int
	from   string
}

// pollSlice bounds how long receive takes to notice a canceled context.
const pollSlice = 50 * time.Millisecond

// receive passes each packet for this host to take, until atMost has elapsed or take returns true.
func (s *packetSocket) receive(ctx context.Context, atMost time.Duration, take func(receivedPacket) (enough bool)) error {
	buf := make([]byte, 2048)
	for deadline := time.Now().Add(atMost); ctx.Err() == nil; {
		n, from, err := unix.Recvfrom(s.fd, buf, 0)
		switch {
		case err == nil:
			link, ok := from.(*unix.SockaddrLinklayer)
			forThisHost := ok && link.Pkttype <= unix.PACKET_MULTICAST
			if forThisHost && take(receivedPacket{buf[:n], link.Ifindex, mac(link)}) {
				return nil
			}
		case errors.Is(err, unix.EAGAIN):
			left := min(time.Until(deadline), pollSlice)
			if left <= 0 {
				return nil
			}
			ready := []unix.PollFd{{Fd: int32(s.fd), Events: unix.POLLIN}}
			if _, err := unix.Poll(ready, int(left.Milliseconds())+1); err != nil && !errors.Is(err, unix.EINTR) {
				return fmt.Errorf("wait for packets: %w", err)
			}
		case !errors.Is(err, unix.EINTR) && !errors.Is(err, unix.ENETDOWN):
			return fmt.Errorf("receive packets: %w", err)
		}

		if time.Now().After(deadline) {
			return nil
		}
	}
	return ctx.Err()
}

func mac(link *unix.SockaddrLinklayer) string {
	return net.HardwareAddr(link.Addr[:min(int(link.Halen), len(link.Addr))]).String()
}

// The lengths of IP headers without options.
const (
	ipv4Header = 20
	ipv6Header = 40
)

// ipPayload returns the bytes after the IP header. The result is empty if the packet is too short.
func ipPayload(packet []byte) []byte {
	if len(packet) < ipv4Header {
		return nil
	}
	header := ipv6Header
	if packet[0]>>4 == 4 {
		header = int(packet[0]&0xf) * 4
	}
	return packet[min(header, len(packet)):]
}
