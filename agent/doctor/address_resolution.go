package doctor

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ethernet"
	"github.com/mdlayher/ndp"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// arpProbe sends ARP probes (RFC 5227 §2.1.1). They have no sender address, so they update no ARP cache.
type arpProbe struct{}

func (arpProbe) etherType() uint16 { return unix.ETH_P_ARP }

func (arpProbe) request(from net.Interface, address netip.Addr) (net.HardwareAddr, []byte, error) {
	if !address.Is4() {
		return nil, nil, nil
	}

	unknown := make(net.HardwareAddr, len(from.HardwareAddr))
	probe, err := arp.NewPacket(arp.OperationRequest, from.HardwareAddr, netip.IPv4Unspecified(), unknown, address)
	if err != nil {
		return nil, nil, fmt.Errorf("build an ARP probe for %s: %w", from.Name, err)
	}
	p, err := probe.MarshalBinary()
	return ethernet.Broadcast, p, err
}

func (arpProbe) parseReply(p []byte) (address netip.Addr, ok bool) {
	var reply arp.Packet
	if reply.UnmarshalBinary(p) != nil || reply.Operation != arp.OperationReply {
		return address, false
	}
	return reply.SenderIP, reply.SenderIP.Is4()
}

// neighborDiscovery sends solicitations from the interface's link-local address (RFC 4861 §4.3). The reply is unicast, so
// it updates no other host's neighbor cache.
type neighborDiscovery struct{}

// ndpHopLimit proves that a message was not forwarded (RFC 4861 §7.1.1).
const ndpHopLimit = 255

func (neighborDiscovery) etherType() uint16 { return unix.ETH_P_IPV6 }

func (neighborDiscovery) request(from net.Interface, address netip.Addr) (net.HardwareAddr, []byte, error) {
	if !address.Is6() {
		return nil, nil, nil
	}

	source, err := linkLocal(from)
	if err != nil {
		return nil, nil, err
	}
	group, err := ndp.SolicitedNodeMulticast(address)
	if err != nil {
		return nil, nil, err
	}

	p, err := ndp.MarshalMessageChecksum(&ndp.NeighborSolicitation{
		TargetAddress: address,
		Options:       []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: from.HardwareAddr}},
	}, source, group)
	if err != nil {
		return nil, nil, fmt.Errorf("build a neighbor solicitation for %s: %w", from.Name, err)
	}

	groupMAC := append(net.HardwareAddr{0x33, 0x33}, group.AsSlice()[12:]...) // RFC 2464 §7
	header := []byte{0x60, 0, 0, 0, 0, byte(len(p)), unix.IPPROTO_ICMPV6, ndpHopLimit}
	return groupMAC, slices.Concat(header, source.AsSlice(), group.AsSlice(), p), nil
}

func linkLocal(i net.Interface) (netip.Addr, error) {
	addresses, err := i.Addrs()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("list the addresses of %s: %w", i.Name, err)
	}
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is6() && p.Addr().IsLinkLocalUnicast() {
			return p.Addr(), nil
		}
	}
	return netip.Addr{}, fmt.Errorf("%s has no link-local address to send probes from", i.Name)
}

func (neighborDiscovery) parseReply(p []byte) (address netip.Addr, ok bool) {
	// The options are not needed, so a malformed one must not hide the reply.
	const withoutOptions = 24
	payload := ipPayload(p)
	if len(payload) < withoutOptions || p[6] != unix.IPPROTO_ICMPV6 || ipv6.ICMPType(payload[0]) != ipv6.ICMPTypeNeighborAdvertisement {
		return address, false
	}

	message, err := ndp.ParseMessage(payload[:withoutOptions])
	advert, ok := message.(*ndp.NeighborAdvertisement)
	if err != nil || !ok {
		return address, false
	}
	return advert.TargetAddress, true
}
