package packet

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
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
	s := inetsum.Of(message)
	if destination.Is4() && s.Checksum() == 0 {
		return ChecksumMessage
	}
	if version != Version2 && (s+pseudoHeader(len(message), source, destination)).Checksum() == 0 {
		return ChecksumPseudoHeader
	}
	return 0
}

// pseudoHeader returns the sum of the pseudo-header (RFC 8200 §8.1). That of IPv4 has the same parts (RFC 9293 §3.1).
func pseudoHeader(length int, source, destination netip.Addr) inetsum.Sum {
	return sumAddr(source) + sumAddr(destination) + Protocol + inetsum.Sum(length)
}

func sumAddr(a netip.Addr) inetsum.Sum {
	if a.Is4() {
		b := a.As4()
		return inetsum.Of(b[:])
	}
	b := a.As16()
	return inetsum.Of(b[:])
}
