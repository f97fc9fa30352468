package socket

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// OpenVirtual returns a connection that sends to the VRRP group from a virtual MAC.
//
// It sends complete Ethernet frames through the parent interface, because the virtual one is still down when the first
// advert is due. It also receives frames: only the private macvlan gets those with its own MAC as source
// (macvlan_handle_frame), so a socket on the parent would not receive another active router.
func OpenVirtual(l spec.VirtualLink, parent, index int, family spec.Family) (Conn, error) {
	mac, err := net.ParseMAC(l.MAC)
	if err != nil || len(mac) != 6 {
		return nil, fmt.Errorf("open a packet socket for VRRP on %s: %q is not a MAC", l.Name, l.MAC)
	}

	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open a packet socket for VRRP on %s: %w", l.Name, err)
	}

	c := &frameConn{fd: fd, mac: [6]byte(mac), etherType: unix.ETH_P_IP, parent: parent}
	if family == spec.IPv6 {
		c.etherType = unix.ETH_P_IPV6
	}

	for _, s := range []setupStep{
		setPriority(fd),
		{"set the filter for adverts from the virtual MAC", c.filter},
		{"bind to the interface", func() error {
			return unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: bigEndian(c.etherType), Ifindex: index})
		}},
	} {
		if err := s.err(); err != nil {
			_ = unix.Close(fd) // nothing was sent through it
			return nil, fmt.Errorf("prepare the VRRP socket on %s: %s: %w", l.Name, s.what, err)
		}
	}
	return c, nil
}

// frameConn sends and receives adverts with the virtual MAC as source.
type frameConn struct {
	fd        int
	mac       [6]byte
	etherType uint16
	parent    int // index of the interface that frames leave through
	call      rawsys.Datagram
}

const ethernetHeaderLen = 14

func (c *frameConn) FD() int { return c.fd }

func (c *frameConn) Receive(buf []byte) (int, error) {
	n, err := readResult(unix.Read(c.fd, buf))
	if errors.Is(err, unix.ENETDOWN) {
		return 0, nil // the virtual interface is down while the router is not active
	}
	if n < ethernetHeaderLen {
		return 0, err
	}
	return copy(buf, buf[ethernetHeaderLen:n]), nil
}

func (c *frameConn) Send(datagram []byte) error {
	c.Prepare(&c.call, datagram)
	err := c.call.Send()
	if errors.Is(err, unix.ENETDOWN) {
		// After its interface went down, a socket returns ENETDOWN once. Try again.
		err = c.call.Send()
	}
	return err
}

func (c *frameConn) Prepare(call *rawsys.Datagram, datagram []byte) {
	frame := appendGroupMAC(call.Data[:0], packet.DestinationOf(datagram))
	frame = append(frame, c.mac[:]...)
	frame = binary.BigEndian.AppendUint16(frame, c.etherType)

	call.FD = c.fd
	call.Data = append(frame, datagram...)
	call.ToInterface(c.parent)
}

func (c *frameConn) Close() error { return unix.Close(c.fd) }

// appendGroupMAC appends the Ethernet address of a multicast group (RFC 1112 §6.4, RFC 2464 §7).
func appendGroupMAC(b []byte, group netip.Addr) []byte {
	if group.Is6() {
		six := group.As16()
		return append(append(b, 0x33, 0x33), six[12:]...)
	}
	four := group.As4()
	return append(b, 0x01, 0x00, 0x5e, four[1]&0x7f, four[2], four[3])
}

// filter accepts VRRP frames with the virtual MAC as source.
func (c *frameConn) filter() error {
	protocol := uint32(ethernetHeaderLen + 9)
	if c.etherType == unix.ETH_P_IPV6 {
		protocol = ethernetHeaderLen + 6
	}

	return sockfilter.Attach(c.fd,
		bpf.LoadAbsolute{Off: 6, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: binary.BigEndian.Uint32(c.mac[:]), SkipTrue: 5},
		bpf.LoadAbsolute{Off: 10, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: uint32(binary.BigEndian.Uint16(c.mac[4:])), SkipTrue: 3},
		bpf.LoadAbsolute{Off: protocol, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: packet.Protocol, SkipTrue: 1},
		bpf.RetConstant{Val: 1 << 16},
		bpf.RetConstant{Val: 0},
	)
}
