package bfd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"

	wire "github.com/osrg/gobgp/v4/pkg/packet/bfd"
	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// The UDP header (RFC 768), and the offset of a BFD packet's length.
const udpPortOffset, udpHeaderLength, lengthOffset = 2, 8, 3

// datagram is a received BFD packet.
type datagram struct {
	wire.BFDHeader
	// from has a zone if it is link-local, and to has none.
	from, to netip.Addr
	ttl      int
}

// listener receives a copy of each packet to a BFD port. It uses a raw socket, because a UDP socket would take the
// packets of a routing daemon on this host, or keep that daemon from binding the port.
type listener struct {
	*net.IPConn
	listenerKey
	data, control [512]byte
}

type listenerKey struct {
	ipv4 bool
	port uint16
}

func listen(key listenerKey) (*listener, error) {
	// Only an IPv4 raw socket receives the IP header.
	network, skipHeader := "ip6:17", bpf.Instruction(bpf.LoadConstant{Dst: bpf.RegX})
	if key.ipv4 {
		network, skipHeader = "ip4:17", bpf.LoadMemShift{}
	}

	filter, err := bpf.Assemble([]bpf.Instruction{
		skipHeader,
		bpf.LoadIndirect{Off: udpPortOffset, Size: 2},
		bpf.JumpIf{Val: uint32(key.port), SkipFalse: 1},
		bpf.RetConstant{Val: math.MaxUint16},
		bpf.RetConstant{},
	})
	if err != nil {
		return nil, err
	}

	conn, err := net.ListenIP(network, nil)
	if err != nil {
		return nil, fmt.Errorf("open a raw socket, which requires CAP_NET_RAW: %w", err)
	}

	if key.ipv4 {
		err = ipv4.NewPacketConn(conn).SetBPF(filter)
	} else {
		options := ipv6.NewPacketConn(conn)
		err = errors.Join(options.SetBPF(filter), options.SetControlMessage(ipv6.FlagHopLimit|ipv6.FlagDst, true))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("configure a raw socket: %w", err), conn.Close())
	}
	return &listener{IPConn: conn, listenerKey: key}, nil
}

// read returns the next packet, or an error if it is malformed.
func (l *listener) read() (d datagram, err error) {
	n, controlBytes, _, from, err := l.ReadMsgIP(l.data[:], l.control[:])
	if err != nil {
		return d, err
	}

	d.from = addressOf(from.IP).WithZone(from.Zone)
	udp := l.data[:n]
	if l.ipv4 {
		var header ipv4.Header
		if err := header.Parse(udp); err != nil {
			return d, err
		}
		d.to = addressOf(header.Dst)
		d.ttl = header.TTL
		udp = udp[header.Len:]
	} else {
		var control ipv6.ControlMessage
		if err := control.Parse(l.control[:controlBytes]); err != nil {
			return d, err
		}
		d.to = addressOf(control.Dst)
		d.ttl = control.HopLimit
	}

	// Packets to other ports can arrive before the filter is attached.
	if len(udp) <= udpHeaderLength+lengthOffset || binary.BigEndian.Uint16(udp[udpPortOffset:]) != l.port {
		return d, wire.ErrInvalidHeader
	}

	payload := udp[udpHeaderLength:]
	err = d.UnmarshalBinary(payload[:min(len(payload), int(payload[lengthOffset]))]) // padding may follow
	return d, err
}

func addressOf(ip net.IP) netip.Addr {
	a, _ := netip.AddrFromSlice(ip)
	return a.Unmap()
}
