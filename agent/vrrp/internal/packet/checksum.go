package packet

import (
	"encoding/binary"
	"net/netip"
)

// Checksum is what a checksum covers.
type Checksum uint8

const (
	// ChecksumMessage covers only the VRRP message. Version 2 uses it, and version 3 for IPv4 (RFC 9568 §5.2.8).
	ChecksumMessage Checksum = iota + 1
	// ChecksumPseudoHeader also covers a pseudo-header. Version 3 uses it for IPv6. Many implementations of RFC 5798
	// use it for IPv4, too.
	ChecksumPseudoHeader
)

// checksumFor returns the checksum to send. preferred only matters for version 3 and IPv4.
func checksumFor(version uint8, destination netip.Addr, preferred Checksum) Checksum {
	switch {
	case destination.Is6():
		return ChecksumPseudoHeader
	case version == Version2 || preferred == 0:
		return ChecksumMessage
	default:
		return preferred
	}
}

// verify returns which checksum is right, or 0.
func verify(message []byte, version uint8, source, destination netip.Addr) Checksum {
	s := sum(message)
	if destination.Is4() && fold(s) == 0xffff {
		return ChecksumMessage
	}
	if version != Version2 && fold(s+pseudoHeader(len(message), source, destination)) == 0xffff {
		return ChecksumPseudoHeader
	}
	return 0
}

// pseudoHeader returns the sum of the pseudo-header (RFC 8200 §8.1). That of IPv4 has the same parts (RFC 9293 §3.1).
func pseudoHeader(length int, source, destination netip.Addr) uint32 {
	return sumAddr(source) + sumAddr(destination) + Protocol + uint32(length)
}

func sumAddr(a netip.Addr) uint32 {
	if a.Is4() {
		b := a.As4()
		return sum(b[:])
	}
	b := a.As16()
	return sum(b[:])
}

// sum adds 16-bit words (RFC 1071). Messages are too short for an overflow.
func sum(b []byte) uint32 {
	var s uint32
	for ; len(b) >= 2; b = b[2:] {
		s += uint32(binary.BigEndian.Uint16(b))
	}
	if len(b) == 1 {
		s += uint32(b[0]) << 8
	}
	return s
}

func fold(s uint32) uint16 {
	for s > 0xffff {
		s = s>>16 + s&0xffff
	}
	return uint16(s)
}
