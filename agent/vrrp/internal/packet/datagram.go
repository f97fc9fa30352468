package packet

import (
	"encoding/binary"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Fields and lengths of the IP header.
const (
	IPv4HeaderLen = 20
	IPv6HeaderLen = 40
	// MaxTTL proves that a datagram was not forwarded by a router (RFC 9568 §5.1.1.3, §5.1.2.3).
	MaxTTL = 255
	// trafficClass is internetwork control (RFC 791). Queues that know it send adverts first.
	trafficClass = 0xc0
)

// MulticastGroup returns the VRRP multicast group (RFC 9568 §5.1.1.2, §5.1.2.2).
func MulticastGroup(f spec.Family) netip.Addr {
	if f == spec.IPv6 {
		return netip.AddrFrom16([16]byte{0: 0xff, 1: 0x02, 15: 0x12})
	}
	return netip.AddrFrom4([4]byte{224, 0, 0, 18})
}

// Datagram is an IP datagram with a VRRP message. TTL is the hop limit in IPv6.
type Datagram struct {
	Source, Destination netip.Addr
	TTL                 uint8
	Message             []byte
}

// AppendHeader appends an IP header for a message of the given length. The kernel cannot write it: the source must be the
// interface's primary or link-local address (RFC 9568 §5.1.1.1, §5.1.2.1), regardless of the routing table.
func AppendHeader(b []byte, source, destination netip.Addr, ttl uint8, length int) []byte {
	if destination.Is6() {
		b = append(b, 6<<4|trafficClass>>4, trafficClass&0x0f<<4, 0, 0)
		b = binary.BigEndian.AppendUint16(b, uint16(length))
		b = append(b, Protocol, ttl)
		return appendAddr(appendAddr(b, source), destination)
	}

	start := len(b)
	b = append(b, 4<<4|IPv4HeaderLen/4, trafficClass, 0, 0, 0, 0, 0, 0, ttl, Protocol, 0, 0)
	b = appendAddr(appendAddr(b, source), destination)

	header := b[start:]
	binary.BigEndian.PutUint16(header[2:], uint16(IPv4HeaderLen+length))
	binary.BigEndian.PutUint16(header[10:], inetsum.Of(header).Checksum())
	return b
}

// AppendDatagram appends an advert with its IP header to b.
func AppendDatagram(b []byte, source, destination netip.Addr, ttl uint8, p Packet, preferred Checksum) []byte {
	length := HeaderLen + len(p.Addresses)*source.BitLen()/8
	if p.Version == Version2 {
		length += authenticationLen
	}

	b = AppendHeader(b, source, destination, ttl, length)
	return p.AppendTo(b, source, destination, preferred)
}

// ParseDatagram parses the IP header. Its version determines the family of the addresses (RFC 9568 §5.2.9). Ethernet
// padding after the datagram is ignored.
func ParseDatagram(b []byte) (Datagram, DropReason) {
	if len(b) == 0 {
		return Datagram{}, DropIPHeader
	}

	switch b[0] >> 4 {
	case 4:
		return parseIPv4(b)
	case 6:
		return parseIPv6(b)
	default:
		return Datagram{}, DropIPHeader
	}
}

func parseIPv4(b []byte) (Datagram, DropReason) {
	if len(b) < IPv4HeaderLen || b[9] != Protocol {
		return Datagram{}, DropIPHeader
	}

	header := int(b[0]&0x0f) * 4
	total := int(binary.BigEndian.Uint16(b[2:]))
	if header < IPv4HeaderLen || total < header || total > len(b) {
		return Datagram{}, DropIPHeader
	}

	return Datagram{
		Source:      netip.AddrFrom4([4]byte(b[12:])),
		Destination: netip.AddrFrom4([4]byte(b[16:])),
		TTL:         b[8],
		Message:     b[header:total],
	}, Accepted
}

// parseIPv6 expects no extension headers, because raw sockets remove them.
func parseIPv6(b []byte) (Datagram, DropReason) {
	if len(b) < IPv6HeaderLen || b[6] != Protocol {
		return Datagram{}, DropIPHeader
	}

	total := IPv6HeaderLen + int(binary.BigEndian.Uint16(b[4:]))
	if total > len(b) {
		return Datagram{}, DropIPHeader
	}

	return Datagram{
		Source:      netip.AddrFrom16([16]byte(b[8:])),
		Destination: netip.AddrFrom16([16]byte(b[24:])),
		TTL:         b[7],
		Message:     b[IPv6HeaderLen:total],
	}, Accepted
}

// DestinationOf returns the destination of a datagram from AppendDatagram.
func DestinationOf(b []byte) netip.Addr {
	if b[0]>>4 == 6 {
		return netip.AddrFrom16([16]byte(b[24:]))
	}
	return netip.AddrFrom4([4]byte(b[16:]))
}
