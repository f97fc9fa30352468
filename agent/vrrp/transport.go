package vrrp

import (
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// transport specifies how the adverts of an instance are encoded and sent, and which ones it accepts.
type transport struct {
	family   spec.Family
	checksum packet.Checksum
	// followsChecksum replaces checksum by that of the last advert. keepalived drops the other form, and then becomes active too.
	followsChecksum bool
	authentication  packet.Authentication
	// hmac may be nil. timeWindow is its Window.
	hmac       *spec.AuthHMAC
	timeWindow time.Duration
	// peers are the unicast peers. Without any, adverts go to the multicast group.
	peers []netip.Addr
	// ttl is used for sending. Received adverts need minimumTTL.
	ttl, minimumTTL uint8
	// virtualMAC is set if adverts are sent from the virtual router's MAC. Another virtual router with the same id would
	// use the same one.
	virtualMAC bool
}

func transportOf(v spec.VRRPInstance) transport {
	t := transport{
		family:          v.Family(),
		checksum:        packet.ChecksumMessage,
		authentication:  packet.PasswordAuthentication(string(v.AuthPass)),
		peers:           v.UnicastPeers,
		followsChecksum: v.FollowsChecksum(),
		ttl:             packet.MaxTTL,
		minimumTTL:      uint8(v.MinimumTTL()),
		virtualMAC:      v.VirtualMAC,
	}

	if v.ChecksumCompatibility == spec.ChecksumRFC5798 {
		t.checksum = packet.ChecksumPseudoHeader
	}
	if v.AuthHMAC != nil {
		t.hmac = v.AuthHMAC
		t.timeWindow = v.AuthHMAC.Window(v.AdvertisementInterval.Std())
	}
	if v.Unicasts() {
		t.ttl = uint8(v.UnicastTTL)
	}
	return t
}

func (t *transport) equal(other *transport) bool {
	sameChecksum := t.checksum == other.checksum && t.followsChecksum == other.followsChecksum
	sameEncoding := t.family == other.family && sameChecksum && t.authentication == other.authentication
	sameTTLs := t.ttl == other.ttl && t.minimumTTL == other.minimumTTL
	samePath := sameTTLs && t.virtualMAC == other.virtualMAC && slices.Equal(t.peers, other.peers)
	if !sameEncoding || !samePath || t.timeWindow != other.timeWindow {
		return false
	}

	return t.hmac == other.hmac || spec.Equal(t.hmac, other.hmac)
}

// checkPath checks TTL, destination and source of a datagram. own is the instance's address.
func (t *transport) checkPath(d packet.Datagram, own netip.Addr) packet.DropReason {
	unicast := len(t.peers) > 0

	switch {
	case d.TTL < t.minimumTTL:
		return packet.DropTTL
	case unicast && d.Destination != own:
		return packet.DropDestination
	case !unicast && d.Destination != packet.MulticastGroup(t.family):
		return packet.DropDestination
	case d.Source == own:
		return packet.DropOwn
	case unicast && !slices.Contains(t.peers, d.Source):
		return packet.DropPeer
	}
	return packet.Accepted
}

// checkPacket checks a parsed advert against the instance's configuration. Version 2 drops adverts with another
// interval, and all adverts if the instance owns the addresses (RFC 3768 §7.1). Version 3 accepts both (RFC 9568
// §7.1).
func (t *transport) checkPacket(p packet.Packet, own election.Parameters) packet.DropReason {
	if p.Version != packet.Version2 {
		return packet.Accepted
	}

	switch {
	case !t.authentication.Matches(p.Authentication):
		return packet.DropAuthentication
	case own.Priority == packet.PriorityOwner:
		return packet.DropOwner
	case p.Interval != own.Interval:
		return packet.DropInterval
	}
	return packet.Accepted
}
