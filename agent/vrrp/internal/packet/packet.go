package packet

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
)

// Each instance uses one version.
const (
	Version2 = 2 // RFC 3768, IPv4 only
	Version3 = 3 // RFC 9568
)

// Constants of the protocol.
const (
	// Protocol is VRRP's IP protocol number (RFC 9568 §5.1.1.4).
	Protocol = 112

	typeAdvertisement = 1
	HeaderLen         = 8                     // without addresses (§5.2)
	intervalUnit      = 10 * time.Millisecond // unit of Max Advertise Interval (§5.2.7)
	intervalMask      = 0x0fff                // the upper 4 bits are reserved (§5.2.6)

	intervalUnitV2    = time.Second // RFC 3768 §5.3.7
	authenticationLen = 8           // at the end of every message of version 2 (RFC 3768 §5.3.10)

	// PriorityStop is sent by an active router that resigns (§5.2.4).
	PriorityStop = 0
	// PriorityOwner is the priority of the router that has the virtual addresses as its own (§5.2.4).
	PriorityOwner = 255
)

// Packet is a VRRP advertisement (RFC 9568 §5.2, RFC 3768 §5.3).
type Packet struct {
	// Version is 2 or 3.
	Version         uint8
	VirtualRouterID uint8
	// Priority is 1 to 254, 255 for the owner of the addresses, or 0 when an active router stops.
	Priority uint8
	// Interval is Max Advertise Interval: 10ms to 40.95s in steps of 10ms. In version 2 it is 1s to 255s in steps of
	// 1s.
	Interval time.Duration
	// Addresses have the family of the IP header, and the order of the sender's configuration.
	Addresses []netip.Addr
	// Authentication is only used in version 2.
	Authentication Authentication
}

// Authentication is the authentication type and data of version 2.
type Authentication struct {
	Type AuthenticationType
	// Data is a password, padded with zeros. It is ignored without authentication.
	Data [authenticationLen]byte
}

// AuthenticationType is a number of RFC 2338 §5.3.6. IP Authentication Header is not supported; RFC 3768 removed it.
type AuthenticationType uint8

// The supported authentication types.
const (
	AuthenticationNone     AuthenticationType = 0
	AuthenticationPassword AuthenticationType = 1
)

// PasswordAuthentication returns the authentication for a password, or none for "".
func PasswordAuthentication(password string) (a Authentication) {
	if password != "" {
		a.Type = AuthenticationPassword
		copy(a.Data[:], password)
	}
	return a
}

// Matches reports whether a router with authentication a accepts an advert with authentication other (RFC 3768 §7.1).
func (a Authentication) Matches(other Authentication) bool {
	if a.Type != other.Type {
		return false
	}
	return a.Type == AuthenticationNone || a.Data == other.Data
}

// AppendTo appends the VRRP message for a datagram from source to destination. preferred is the checksum for version 3
// and IPv4.
func (p Packet) AppendTo(b []byte, source, destination netip.Addr, preferred Checksum) []byte {
	start := len(b)
	b = append(b, p.Version<<4|typeAdvertisement, p.VirtualRouterID, p.Priority, uint8(len(p.Addresses)))
	if p.Version == Version2 {
		b = append(b, uint8(p.Authentication.Type), uint8(p.Interval/intervalUnitV2))
	} else {
		b = binary.BigEndian.AppendUint16(b, uint16(p.Interval/intervalUnit)&intervalMask)
	}
	b = append(b, 0, 0)

	for _, a := range p.Addresses {
		b = appendAddr(b, a)
	}
	if p.Version == Version2 {
		b = append(b, p.Authentication.Data[:]...)
	}

	message := b[start:]
	s := inetsum.Of(message)
	if checksumFor(p.Version, destination, preferred) == ChecksumPseudoHeader {
		s += pseudoHeader(len(message), source, destination)
	}
	binary.BigEndian.PutUint16(message[6:], s.Checksum())
	return b
}

// Parse parses the VRRP message of a datagram from source to destination. The message has the length from the IP
// header, without Ethernet padding. An advert with a reason other than "" is to be dropped.
//
// The addresses are stored in room, which grows if needed. The advert may list no addresses if mayBeEmpty is set.
func Parse(
	message []byte,
	version uint8,
	source, destination netip.Addr,
	mayBeEmpty bool,
	room []netip.Addr,
) (Packet, Checksum, DropReason) {
	if len(message) < HeaderLen {
		return Packet{}, 0, DropLength
	}
	if message[0]>>4 != version {
		return Packet{}, 0, DropVersion
	}
	if message[0]&0x0f != typeAdvertisement {
		return Packet{}, 0, DropType
	}

	count := int(message[3])
	size := source.BitLen() / 8
	end := HeaderLen + count*size
	required := end
	if version == Version2 {
		required += authenticationLen
	}
	if len(message) < required {
		return Packet{}, 0, DropLength
	}

	// In IPv4, the checksum does not cover an authentication trailer.
	if source.Is4() {
		message, _ = SplitTrailer(message, size)
	}
	checksum := verify(message, version, source, destination)
	if checksum == 0 {
		return Packet{}, 0, DropChecksum
	}
	if count == 0 && !mayBeEmpty {
		return Packet{}, 0, DropCount
	}

	p := Packet{
		Version:         version,
		VirtualRouterID: message[1],
		Priority:        message[2],
		Interval:        time.Duration(binary.BigEndian.Uint16(message[4:])&intervalMask) * intervalUnit,
		Addresses:       AddressesIn(message, size, room),
	}
	if version == Version2 {
		p.Interval = time.Duration(message[5]) * intervalUnitV2
		p.Authentication = Authentication{
			Type: AuthenticationType(message[4]),
			Data: [authenticationLen]byte(message[end:]),
		}
	}

	if p.Interval == 0 {
		return Packet{}, 0, DropInterval
	}
	if count > 0 && p.Addresses[0].Is6() && !p.Addresses[0].IsLinkLocalUnicast() {
		return Packet{}, 0, DropAddress
	}
	return p, checksum, Accepted
}

// AddressesIn returns the addresses of a message of either version, or nil if it is truncated.
func AddressesIn(message []byte, size int, room []netip.Addr) []netip.Addr {
	if len(message) < HeaderLen || len(message) < HeaderLen+int(message[3])*size {
		return nil
	}

	all := slices.Grow(room[:0], int(message[3]))[:message[3]]
	for i := range all {
		// The length is always 4 or 16.
		all[i], _ = netip.AddrFromSlice(message[HeaderLen+i*size : HeaderLen+(i+1)*size])
	}
	return all
}

func appendAddr(b []byte, a netip.Addr) []byte {
	if a.Is4() {
		four := a.As4()
		return append(b, four[:]...)
	}
	sixteen := a.As16()
	return append(b, sixteen[:]...)
}
