package vrrp

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
)

// This file exports the codec. The engine uses package packet directly.

// The IP protocol number and the versions of VRRP.
const (
	Protocol = packet.Protocol
	Version2 = packet.Version2
	Version3 = packet.Version3
)

// Packet is a VRRP advertisement (RFC 9568 §5.2, RFC 3768 §5.3).
type Packet struct {
	Version         uint8
	VirtualRouterID uint8
	Priority        uint8
	Interval        time.Duration
	Addresses       []netip.Addr
	Authentication  Authentication
}

// Authentication is the authentication type and data of version 2.
type Authentication struct {
	Type AuthenticationType
	Data [8]byte
}

// AuthenticationType is an authentication type of RFC 2338 §5.3.6.
type AuthenticationType packet.AuthenticationType

// The supported authentication types.
const (
	AuthenticationNone     = AuthenticationType(packet.AuthenticationNone)
	AuthenticationPassword = AuthenticationType(packet.AuthenticationPassword)
)

// Checksum specifies what a checksum covers.
type Checksum packet.Checksum

// A checksum covers only the VRRP message, or also an IP pseudo-header.
const (
	ChecksumMessage      = Checksum(packet.ChecksumMessage)
	ChecksumPseudoHeader = Checksum(packet.ChecksumPseudoHeader)
)

// DropReason is why a datagram was dropped. It is a metric label.
type DropReason packet.DropReason

// Drop reasons, in the order of the checks.
const (
	DropIPHeader       = DropReason(packet.DropIPHeader)
	DropTTL            = DropReason(packet.DropTTL)
	DropDestination    = DropReason(packet.DropDestination)
	DropOwn            = DropReason(packet.DropOwn)
	DropPeer           = DropReason(packet.DropPeer)
	DropVersion        = DropReason(packet.DropVersion)
	DropLength         = DropReason(packet.DropLength)
	DropType           = DropReason(packet.DropType)
	DropChecksum       = DropReason(packet.DropChecksum)
	DropCount          = DropReason(packet.DropCount)
	DropInterval       = DropReason(packet.DropInterval)
	DropAddress        = DropReason(packet.DropAddress)
	DropUnknownVRID    = DropReason(packet.DropUnknownVRID)
	DropForeign        = DropReason(packet.DropForeign)
	DropAuthentication = DropReason(packet.DropAuthentication)
	DropOwner          = DropReason(packet.DropOwner)
	DropBacklog        = DropReason(packet.DropBacklog)
)

// Parse parses the VRRP message of a datagram. The caller must drop the advert unless the reason is empty.
func Parse(message []byte, version uint8, source, destination netip.Addr) (Packet, Checksum, DropReason) {
	p, checksum, drop := packet.Parse(message, version, source, destination)
	return exportPacket(p), Checksum(checksum), DropReason(drop)
}

// AppendTo appends the VRRP message for a datagram from source to destination. preferred selects the checksum for
// version 3 over IPv4.
func (p Packet) AppendTo(b []byte, source, destination netip.Addr, preferred Checksum) []byte {
	return packet.Packet{
		Version: p.Version, VirtualRouterID: p.VirtualRouterID, Priority: p.Priority, Interval: p.Interval, Addresses: p.Addresses,
		Authentication: packet.Authentication{Type: packet.AuthenticationType(p.Authentication.Type), Data: p.Authentication.Data},
	}.AppendTo(b, source, destination, packet.Checksum(preferred))
}

func exportPacket(p packet.Packet) Packet {
	return Packet{
		Version: p.Version, VirtualRouterID: p.VirtualRouterID, Priority: p.Priority, Interval: p.Interval, Addresses: p.Addresses,
		Authentication: Authentication{Type: AuthenticationType(p.Authentication.Type), Data: p.Authentication.Data},
	}
}
