package vrrp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RawNetwork is the real network. Each interface and family has two raw sockets, one to receive and one to send. It
// needs CAP_NET_RAW.
type RawNetwork struct{}

// receiveBuffer holds the adverts of 250 routers for a second at 10 adverts a second each, as the kernel counts memory.
const receiveBuffer = 4 << 20

// controlPriority sends adverts before other traffic in the interface's queue (TC_PRIO_CONTROL in linux/pkt_sched.h).
const controlPriority = 7

// sendBuffer holds an advert and an answer for each of 255 routers. The default holds less than 300 datagrams.
const sendBuffer = 1 << 20

// Open implements Network.
func (RawNetwork) Open(iface string, index int, family spec.Family) (_ Conn, err error) {
	domain, in, out := unix.AF_INET, receivingIPv4, sendingIPv4
	if family == spec.IPv6 {
		domain, in, out = unix.AF_INET6, receivingIPv6, sendingIPv6
	}
	var s sockets
	if s.in, err = openRaw(domain, Protocol, iface, index, in); err != nil {
		return nil, err
	}
	// A socket with IPPROTO_RAW gets complete IP headers from us and receives nothing (raw(7)). So no adverts pile up
	// in it.
	if s.out, err = openRaw(domain, unix.IPPROTO_RAW, iface, index, out); err != nil {
		return nil, errors.Join(err, unix.Close(s.in))
	}
	var c Conn = &rawConn4{sockets: s}
	if family == spec.IPv6 {
		c = &rawConn6{sockets: s, index: index, oob: make([]byte, 128)}
	}
	if err := discardWaiting(c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// sockets are the two sockets of a connection.
type sockets struct{ in, out int }

// FD implements Conn.
func (s sockets) FD() int { return s.in }

// Close implements Conn.
func (s sockets) Close() error { return errors.Join(unix.Close(s.in), unix.Close(s.out)) }

func openRaw(domain, protocol int, iface string, index int, steps func(fd, index int) []setupStep) (fd int, err error) {
	fd, err = unix.Socket(domain, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return -1, fmt.Errorf("open a raw socket for VRRP on %s: %w", iface, err)
	}
	if err := setUp(fd, iface, steps(fd, index)); err != nil {
		_ = unix.Close(fd) // nothing was sent through it
		return -1, err
	}
	return fd, nil
}

// discardWaiting discards datagrams from before the socket was bound: they may come from another interface.
func discardWaiting(c Conn) error {
	var buf [packet.IPv6HeaderLen + 1]byte // reading discards the rest of a datagram
	for range maxReadAtOnce {
		if n, err := c.Receive(buf[:]); n == 0 {
			return err
		}
	}
	return nil
}

// setupStep is a step in setting up a socket.
type setupStep struct {
	what string
	err  func() error
}

func setUp(fd int, iface string, rest []setupStep) error {
	steps := append([]setupStep{
		{"bind to the interface", func() error { return unix.BindToDevice(fd, iface) }},
	}, rest...)
	for _, s := range steps {
		if err := s.err(); err != nil {
			return fmt.Errorf("prepare the VRRP socket on %s: %s: %w", iface, s.what, err)
		}
	}
	return nil
}

// setOption sets a socket option.
func setOption(fd, level, option, value int, what string) setupStep {
	return setupStep{what, func() error { return unix.SetsockoptInt(fd, level, option, value) }}
}

// ifKnown is a step that a kernel may not know.
func ifKnown(s setupStep) setupStep {
	set := s.err
	s.err = func() error {
		if err := set(); !errors.Is(err, unix.ENOPROTOOPT) {
			return err
		}
		return nil
	}
	return s
}

// setBufferSize sets a buffer size. Without CAP_NET_ADMIN the system's limit applies.
func setBufferSize(fd, force, option, bytes int, what string) setupStep {
	return setupStep{what, func() error {
		if unix.SetsockoptInt(fd, unix.SOL_SOCKET, force, bytes) == nil {
			return nil
		}
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, option, bytes)
	}}
}

func sizeReceiveBuffer(fd int) setupStep {
	return setBufferSize(fd, unix.SO_RCVBUFFORCE, unix.SO_RCVBUF, receiveBuffer, "size the receive buffer")
}

func sizeSendBuffer(fd int) setupStep {
	return setBufferSize(fd, unix.SO_SNDBUFFORCE, unix.SO_SNDBUF, sendBuffer, "size the send buffer")
}

func setPriority(fd int) setupStep {
	return setOption(fd, unix.SOL_SOCKET, unix.SO_PRIORITY, controlPriority, "set the priority")
}

func receivingIPv4(fd, index int) []setupStep {
	all := packet.MulticastGroup(spec.IPv4)
	return []setupStep{
		setOption(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_ALL, 0, "leave other programs' groups out"),
		{"join " + all.String(), func() error {
			return unix.SetsockoptIPMreqn(fd, unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP,
				&unix.IPMreqn{Multiaddr: all.As4(), Ifindex: int32(index)})
		}},
		sizeReceiveBuffer(fd),
	}
}

func sendingIPv4(fd, _ int) []setupStep {
	return []setupStep{
		// The header is written by packet.AppendHeader, with the interface's own address as source.
		setOption(fd, unix.IPPROTO_IP, unix.IP_HDRINCL, 1, "set IP_HDRINCL"),
		setOption(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_LOOP, 0, "stop our own adverts from coming back"),
		setPriority(fd),
		sizeSendBuffer(fd),
	}
}

func receivingIPv6(fd, index int) []setupStep {
	all := packet.MulticastGroup(spec.IPv6)
	return []setupStep{
		// IPv6 sockets receive no IP header. These options return its fields beside the message.
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVHOPLIMIT, 1, "set IPV6_RECVHOPLIMIT"),
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1, "set IPV6_RECVPKTINFO"),
		// Linux 4.20. Without it the checks drop what is sent to another group.
		ifKnown(setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_ALL, 0, "leave other programs' groups out")),
		{"join " + all.String(), func() error {
			return unix.SetsockoptIPv6Mreq(fd, unix.IPPROTO_IPV6, unix.IPV6_JOIN_GROUP,
				&unix.IPv6Mreq{Multiaddr: all.As16(), Interface: uint32(index)})
		}},
		sizeReceiveBuffer(fd),
	}
}

func sendingIPv6(fd, index int) []setupStep {
	return []setupStep{
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_HDRINCL, 1, "set IPV6_HDRINCL"),
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_LOOP, 0, "stop our own adverts from coming back"),
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_IF, index, "send to groups on the interface"),
		setPriority(fd),
		sizeSendBuffer(fd),
	}
}

type rawConn4 struct {
	sockets
	call sendCall
}

func (c *rawConn4) Receive(buf []byte) (int, error) {
	n, err := unix.Read(c.in, buf)
	return readResult(n, err)
}

func (c *rawConn4) Send(datagram []byte) error {
	c.prepare(&c.call, datagram)
	return c.call.send()
}

func (c *rawConn4) prepare(call *sendCall, datagram []byte) {
	call.fd, call.data, call.size = c.out, append(call.data[:0], datagram...), unix.SizeofSockaddrInet4
	*(*unix.RawSockaddrInet4)(unsafe.Pointer(&call.to)) =
		unix.RawSockaddrInet4{Family: unix.AF_INET, Addr: packet.DestinationOf(datagram).As4()}
}

type rawConn6 struct {
	sockets
	index int
	call  sendCall
	oob   []byte
}

// Receive restores the IPv6 header, as far as it is needed.
func (c *rawConn6) Receive(buf []byte) (int, error) {
	n, control, _, from, err := unix.Recvmsg(c.in, buf[packet.IPv6HeaderLen:], c.oob, 0)
	if n, err = readResult(n, err); n == 0 {
		return 0, err
	}
	sender, ok := from.(*unix.SockaddrInet6)
	if !ok {
		return 0, fmt.Errorf("an advert came from a %T", from)
	}
	hopLimit, destination, err := c.control(c.oob[:control])
	if err != nil {
		return 0, err
	}
	// The header fits into the space that was left in front of the message.
	packet.AppendHeader(buf[:0], netip.AddrFrom16(sender.Addr), destination, hopLimit, n)
	return packet.IPv6HeaderLen + n, nil
}

// control parses the ancillary data of a message.
func (c *rawConn6) control(oob []byte) (hopLimit uint8, destination netip.Addr, err error) {
	destination = netip.IPv6Unspecified()
	for len(oob) >= unix.CmsgSpace(0) {
		header, data, rest, err := unix.ParseOneSocketControlMessage(oob)
		if err != nil {
			return 0, netip.Addr{}, fmt.Errorf("read what the kernel says about an advert: %w", err)
		}
		oob = rest
		switch {
		case header.Level != unix.IPPROTO_IPV6:
		case header.Type == unix.IPV6_HOPLIMIT && len(data) >= 4:
			hopLimit = uint8(binary.NativeEndian.Uint32(data)) // the kernel sends an int
		case header.Type == unix.IPV6_PKTINFO && len(data) >= unix.SizeofInet6Pktinfo:
			destination = netip.AddrFrom16([16]byte(data))
		}
	}
	return hopLimit, destination, nil
}

func (c *rawConn6) Send(datagram []byte) error {
	c.prepare(&c.call, datagram)
	return c.call.send()
}

func (c *rawConn6) prepare(call *sendCall, datagram []byte) {
	destination := packet.DestinationOf(datagram)
	call.fd, call.data, call.size = c.out, append(call.data[:0], datagram...), unix.SizeofSockaddrInet6
	call.to = unix.RawSockaddrInet6{Family: unix.AF_INET6, Addr: destination.As16()}
	if destination.IsLinkLocalUnicast() || destination.IsLinkLocalMulticast() {
		call.to.Scope_id = uint32(c.index)
	}
}

// readResult turns "nothing to read" into a length of 0.
func readResult(n int, err error) (int, error) {
	if errors.Is(err, unix.EINTR) || errors.Is(err, unix.EAGAIN) {
		return 0, nil
	}
	return max(n, 0), err
}
