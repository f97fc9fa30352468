package neighbor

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

// Protocol is an address resolution protocol. Its packets start at the network header.
type Protocol interface {
	EtherType() uint16
	// Request returns the destination MAC and the packet of a query. Neighbors learn that the source has the MAC.
	Request(mac net.HardwareAddr, source, target netip.Addr) (to net.HardwareAddr, packet []byte, err error)
	// ParseReply returns false for any other packet.
	ParseReply(packet []byte) (_ Reply, ok bool)
}

// Reply is a neighbor's reply to an address. An NDP reply may lack the MAC.
type Reply struct {
	Address netip.Addr
	MAC     net.HardwareAddr
}

// ProtocolOf returns the protocol that resolves an address.
func ProtocolOf(address netip.Addr) Protocol {
	if address.Is4() {
		return ARP{}
	}
	return NDP{}
}

// ARP resolves IPv4 addresses. A request from 0.0.0.0 is a probe (RFC 5227 §2.1.1), which updates no cache.
type ARP struct{}

// EtherType implements Protocol.
func (ARP) EtherType() uint16 { return unix.ETH_P_ARP }

// Request implements Protocol.
func (ARP) Request(mac net.HardwareAddr, source, target netip.Addr) (net.HardwareAddr, []byte, error) {
	unknown := make(net.HardwareAddr, len(mac))
	request, err := arp.NewPacket(arp.OperationRequest, mac, source, unknown, target)
	if err != nil {
		return nil, nil, fmt.Errorf("build an ARP request: %w", err)
	}

	p, err := request.MarshalBinary()
	return ethernet.Broadcast, p, err
}

// ParseReply implements Protocol.
func (ARP) ParseReply(p []byte) (_ Reply, ok bool) {
	var reply arp.Packet
	if reply.UnmarshalBinary(p) != nil || reply.Operation != arp.OperationReply {
		return Reply{}, false
	}
	return Reply{reply.SenderIP, reply.SenderHardwareAddr}, reply.SenderIP.Is4()
}

// NDP resolves IPv6 addresses (RFC 4861 §4.3). The reply is unicast, so it updates no other host's cache.
type NDP struct{}

// ndpHopLimit proves that a message was not forwarded (RFC 4861 §7.1.1).
const ndpHopLimit = 255

// EtherType implements Protocol.
func (NDP) EtherType() uint16 { return unix.ETH_P_IPV6 }

// Request implements Protocol.
func (NDP) Request(mac net.HardwareAddr, source, target netip.Addr) (net.HardwareAddr, []byte, error) {
	group, err := ndp.SolicitedNodeMulticast(target)
	if err != nil {
		return nil, nil, err
	}

	p, err := ndp.MarshalMessageChecksum(&ndp.NeighborSolicitation{
		TargetAddress: target,
		Options:       []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: mac}},
	}, source, group)
	if err != nil {
		return nil, nil, fmt.Errorf("build a neighbor solicitation: %w", err)
	}

	groupMAC := append(net.HardwareAddr{0x33, 0x33}, group.AsSlice()[12:]...) // RFC 2464 §7
	header := []byte{0x60, 0, 0, 0, 0, byte(len(p)), unix.IPPROTO_ICMPV6, ndpHopLimit}
	return groupMAC, slices.Concat(header, source.AsSlice(), group.AsSlice(), p), nil
}

// ParseReply implements Protocol.
func (NDP) ParseReply(p []byte) (_ Reply, ok bool) {
	if len(p) < ipv6.HeaderLen || p[6] != unix.IPPROTO_ICMPV6 {
		return Reply{}, false
	}
	return parseAdvertisement(p[ipv6.HeaderLen:])
}

// parseAdvertisement reads an ICMPv6 message (RFC 4861 §4.4). A malformed option does not hide the reply.
func parseAdvertisement(message []byte) (_ Reply, ok bool) {
	const targetAt, optionsAt, optionUnit = 8, 24, 8
	if len(message) < optionsAt || ipv6.ICMPType(message[0]) != ipv6.ICMPTypeNeighborAdvertisement {
		return Reply{}, false
	}

	reply := Reply{Address: netip.AddrFrom16([16]byte(message[targetAt:optionsAt]))}
	for options := message[optionsAt:]; len(options) >= optionUnit && options[1] > 0; {
		if ndp.Direction(options[0]) == ndp.Target {
			reply.MAC = slices.Clone(options[2:optionUnit])
		}
		options = options[min(int(options[1])*optionUnit, len(options)):]
	}
	return reply, true
}
