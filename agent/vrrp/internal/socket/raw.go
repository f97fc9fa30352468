package socket

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Open returns a connection of two raw sockets that has joined the VRRP group on the interface.
func Open(iface string, index int, family spec.Family) (_ Conn, err error) {
	domain, in, out := unix.AF_INET, receivingIPv4, sendingIPv4
	if family == spec.IPv6 {
		domain, in, out = unix.AF_INET6, receivingIPv6, sendingIPv6
	}

	var s sockets
	s.in, err = openRaw(domain, packet.Protocol, iface, index, in)
	if err != nil {
		return nil, err
	}

	// A socket with IPPROTO_RAW gets complete IP headers from us and receives nothing (raw(7)). So no adverts pile up
	// in it.
	s.out, err = openRaw(domain, unix.IPPROTO_RAW, iface, index, out)
	if err != nil {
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

// maxDiscarded keeps a flood from blocking Open.
const maxDiscarded = 256

// discardWaiting discards datagrams from before the socket was bound: they may come from another interface.
func discardWaiting(c Conn) error {
	var buf [packet.IPv6HeaderLen + 1]byte // reading discards the rest of a datagram
	for range maxDiscarded {
		if n, err := c.Receive(buf[:]); n == 0 {
			return err
		}
	}
	return nil
}

func receivingIPv4(fd, index int) []setupStep {
	all := packet.MulticastGroup(spec.IPv4)
	return []setupStep{
		setOption(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_ALL, 0, "exclude the multicast groups of other programs"),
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
		setOption(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_LOOP, 0, "disable multicast loopback"),
		setPriority(fd),
		sizeSendBuffer(fd),
	}
}

func receivingIPv6(fd, index int) []setupStep {
	all := packet.MulticastGroup(spec.IPv6)
	return []setupStep{
		// IPv6 sockets receive no IP header. These options return its fields as ancillary data.
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVHOPLIMIT, 1, "set IPV6_RECVHOPLIMIT"),
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1, "set IPV6_RECVPKTINFO"),
		// Linux 4.20. Without it the checks drop what is sent to another group.
		ifKnown(setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_ALL, 0, "exclude the multicast groups of other programs")),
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
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_LOOP, 0, "disable multicast loopback"),
		setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_IF, index, "set the multicast interface"),
		setPriority(fd),
		sizeSendBuffer(fd),
	}
}

type rawConn4 struct {
	sockets
	call rawsys.Datagram
}

func (c *rawConn4) Receive(buf []byte) (int, error) {
	n, err := unix.Read(c.in, buf)
	return readResult(n, err)
}

func (c *rawConn4) Send(datagram []byte) error {
	c.Prepare(&c.call, datagram)
	return c.call.Send()
}

func (c *rawConn4) Prepare(call *rawsys.Datagram, datagram []byte) {
	call.FD = c.out
	call.Data = append(call.Data[:0], datagram...)
	call.ToIP(netip.AddrPortFrom(packet.DestinationOf(datagram), 0), 0)
}

type rawConn6 struct {
	sockets
	index int
	call  rawsys.Datagram
	oob   []byte
}

// Receive restores the IPv6 header, as far as it is needed.
func (c *rawConn6) Receive(buf []byte) (int, error) {
	n, control, _, from, err := unix.Recvmsg(c.in, buf[packet.IPv6HeaderLen:], c.oob, 0)
	n, err = readResult(n, err)
	if n == 0 {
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
			return 0, netip.Addr{}, fmt.Errorf("parse the control messages of an advert: %w", err)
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
	c.Prepare(&c.call, datagram)
	return c.call.Send()
}

func (c *rawConn6) Prepare(call *rawsys.Datagram, datagram []byte) {
	destination := packet.DestinationOf(datagram)
	scope := 0
	if destination.IsLinkLocalUnicast() || destination.IsLinkLocalMulticast() {
		scope = c.index
	}

	call.FD = c.out
	call.Data = append(call.Data[:0], datagram...)
	call.ToIP(netip.AddrPortFrom(destination, 0), scope)
}

// readResult turns "nothing to read" into a length of 0.
func readResult(n int, err error) (int, error) {
	if errors.Is(err, unix.EINTR) || errors.Is(err, unix.EAGAIN) {
		return 0, nil
	}
	return max(n, 0), err
}
