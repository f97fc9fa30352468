package memsync

import (
	"encoding/binary"
	"math"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	messageHeaderSize, recordHeaderSize    = 8, 24
	methodMask, flagInactive, flagTemplate = 0x7, 0x100, 0x1000
)

var (
	protocolNumbers = map[spec.Protocol]uint8{spec.TCP: unix.IPPROTO_TCP, spec.UDP: unix.IPPROTO_UDP, spec.SCTP: unix.IPPROTO_SCTP}
	methodNumbers   = map[spec.ForwardingMethod]uint32{spec.NAT: 0, spec.Tunnel: 2, spec.DirectRouting: 3}
	stateNumbers    = map[spec.Protocol]map[State]uint16{
		spec.TCP:  {Established: 1, Handshake: 3, Closed: 4, Reset: 6},
		spec.SCTP: {Established: 8, Handshake: 2, Closed: 13},
	}
)

// nameOf is the reverse lookup in one of the tables above.
func nameOf[Name, Number comparable](numbers map[Name]Number, number Number, otherwise Name) Name {
	for name, n := range numbers {
		if n == number {
			return name
		}
	}
	return otherwise
}

// recordHeader precedes the addresses of the client, the VIP and the server.
type recordHeader struct {
	IPv6, Protocol uint8
	Size           uint16
	Flags          uint32
	State          uint16
	Ports          [3]uint16
	Mark, Seconds  uint32
}

type record struct {
	Conn
	inactive bool
	lasts    time.Duration
}

func encodeRecord(c Conn, timeout time.Duration) []byte {
	addresses := slices.Concat(c.Client.Addr().AsSlice(), c.Virtual.Addr().AsSlice(), c.Server.Addr().AsSlice())
	h := recordHeader{
		Protocol: protocolNumbers[c.Protocol], Size: uint16(recordHeaderSize + len(addresses)), Flags: methodNumbers[c.Method],
		Ports: [3]uint16{c.Client.Port(), c.Virtual.Port(), c.Server.Port()}, Mark: c.Mark, Seconds: uint32(timeout / time.Second),
	}
	if c.Client.Addr().Is6() {
		h.IPv6 = 1
	}
	if c.hasStates() {
		h.State = stateNumbers[c.Protocol][c.State]
	}
	if !c.hasStates() || c.State != Established {
		h.Flags |= flagInactive
	}
	if c.isTemplate() {
		h.Flags |= flagTemplate
	}
	b, _ := binary.Append(nil, binary.BigEndian, &h) // it has a fixed size
	return append(b, addresses...)
}

// decodeRecord returns the first record of b and its size, which is 0 if it is malformed.
func decodeRecord(b []byte) (r record, size int) {
	var h recordHeader
	_, err := binary.Decode(b, binary.BigEndian, &h)
	width := 4 + 12*int(h.IPv6)
	if size = int(h.Size); err != nil || size > len(b) || size < recordHeaderSize+3*width {
		return record{}, 0
	}
	for i, endpoint := range []*netip.AddrPort{&r.Client, &r.Virtual, &r.Server} {
		address, _ := netip.AddrFromSlice(b[recordHeaderSize+i*width:][:width])
		*endpoint = netip.AddrPortFrom(address, h.Ports[i])
	}
	r.Protocol, r.Method = nameOf(protocolNumbers, h.Protocol, ""), nameOf(methodNumbers, h.Flags&methodMask, "")
	r.Mark, r.inactive, r.lasts = h.Mark, h.Flags&flagInactive != 0, time.Duration(h.Seconds)*time.Second
	if r.hasStates() {
		r.State = nameOf(stateNumbers[r.Protocol], h.State, Closed)
	} else if r.isTemplate() {
		r.Persistence = r.lasts
	}
	return r, size
}

// message is a datagram in version 1 of the kernel's protocol.
type message []byte

const idAt, lengthAt, countAt, versionAt = 1, 2, 4, 5

func newMessage(id uint8) message { return message{idAt: id, versionAt: 1, messageHeaderSize - 1: 0} }

func (m message) fits(record []byte, limit int) bool {
	return len(m)+len(record) <= limit && m[countAt] < math.MaxUint8
}

func (m message) with(record []byte) message {
	m = append(m, record...)
	m[countAt]++
	binary.BigEndian.PutUint16(m[lengthAt:], uint16(len(m)))
	return m
}

// records returns what a backup daemon with this ID accepts.
func (m message) records(id uint8) (all []record) {
	if len(m) < messageHeaderSize || int(binary.BigEndian.Uint16(m[lengthAt:])) != len(m) || m[versionAt] != 1 || id != 0 && m[idAt] != id {
		return nil
	}
	rest := m[messageHeaderSize:]
	for range m[countAt] {
		r, size := decodeRecord(rest)
		if size == 0 {
			break
		}
		all, rest = append(all, r), rest[size:]
	}
	return all
}
