package detour

import (
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// The successor has one netdev table for each drain and family. Its hooks precede conntrack, the reverse path filter and
// the firewall, all of which would reject the middle of an unknown connection.
const (
	// sortChain accepts what belongs to this host, and passChain sends the rest to the former holder.
	sortChain, passChain = "sort", "pass"
	// ownSet has the connections whose SYN this host has seen. fullSet has an element once ownSet has missed one.
	ownSet, fullSet = "own", "full"
	// listedSet has the connections that this host had before. It is separate, so that withdrawing a claim never undoes a SYN.
	listedSet = "listed"
)

// leaseSets both have the VIPs, and the table ignores a VIP that has expired from both. They are renewed one after the other,
// because a packet can miss an element that is being replaced, and this host would then reset its connection.
var leaseSets = []string{"lease-a", "lease-b"}

// family describes the packets of an IP version.
type family struct {
	name      string
	etherType uint16
	netfilter uint32
	address   nftables.SetDatatype

	// These are offsets in the IP header, and its size without options.
	hopLimitAt, protocolAt, sourceAt, destinationAt, headerSize uint32

	icmp byte
	// icmpErrors has the types for an unreachable destination and an oversized packet.
	icmpErrors []byte
}

var families = []*family{
	{
		name: "ipv4", etherType: unix.ETH_P_IP, netfilter: unix.NFPROTO_IPV4, address: nftables.TypeIPAddr,
		hopLimitAt: 8, protocolAt: 9, sourceAt: 12, destinationAt: 16, headerSize: 20, icmp: unix.IPPROTO_ICMP, icmpErrors: []byte{3},
	},
	{
		name: "ipv6", etherType: unix.ETH_P_IPV6, netfilter: unix.NFPROTO_IPV6, address: nftables.TypeIP6Addr,
		hopLimitAt: 7, protocolAt: 6, sourceAt: 8, destinationAt: 24, headerSize: 40, icmp: unix.IPPROTO_ICMPV6, icmpErrors: []byte{1, 2},
	},
}

func (f *family) contains(a netip.Addr) bool { return a.BitLen() == 8*int(f.address.Bytes) }

func (f *family) table(drain string) nft.Table {
	return nft.Table{Family: nftables.TableFamilyNetdev, Name: tablePrefix + f.name + "-" + drain}
}

func (f *family) matches() []expr.Any {
	return metaIs(expr.MetaKeyPROTOCOL, nl.BEUint16Attr(f.etherType)...)
}

func (f *family) destination() field { return inNetworkHeader(f.destinationAt, f.address.Bytes) }

// packetKind is a kind of packet that belongs to a connection, with the fields that identify the connection.
type packetKind struct {
	matches                       []expr.Any
	vip, client, port, clientPort field
}

func (f *family) segment() packetKind {
	return packetKind{
		matches:    slices.Concat(f.matches(), metaIs(expr.MetaKeyL4PROTO, unix.IPPROTO_TCP)),
		vip:        f.destination(),
		client:     inNetworkHeader(f.sourceAt, f.address.Bytes),
		port:       inTransportHeader(2, 2),
		clientPort: inTransportHeader(0, 2),
	}
}

// icmpError quotes a segment that was sent to the client. Without it, the former holder could not discover the path MTU.
func (f *family) icmpError(icmpType byte) packetKind {
	const quoteAt = 8

	return packetKind{
		matches: slices.Concat(f.matches(), metaIs(expr.MetaKeyL4PROTO, f.icmp), inTransportHeader(0, 1).is(icmpType),
			inTransportHeader(quoteAt+f.protocolAt, 1).is(unix.IPPROTO_TCP)),
		vip:        f.destination(),
		client:     inTransportHeader(quoteAt+f.destinationAt, f.address.Bytes),
		port:       inTransportHeader(quoteAt+f.headerSize, 2),
		clientPort: inTransportHeader(quoteAt+f.headerSize+2, 2),
	}
}

// loadKey loads the packet's key in ownSet. Each field is padded to whole registers.
func (k packetKind) loadKey() (loads []expr.Any) {
	register := uint32(unix.NFT_REG32_00)
	for _, f := range []field{k.vip, k.client, k.port, k.clientPort} {
		loads = append(loads, f.load(register))
		register += (f.length + 3) / 4
	}
	return loads
}

// key returns what loadKey loads for the connection's packets.
func (c connection) key() []byte {
	padded := func(port uint16) []byte { return append(nl.BEUint16Attr(port), 0, 0) }
	return slices.Concat(c.local.Addr().AsSlice(), c.remote.Addr().AsSlice(), padded(c.local.Port()), padded(c.remote.Port()))
}

func (f *family) keyType() nftables.SetDatatype {
	return nftables.MustConcatSetType(f.address, f.address, nftables.TypeInetService, nftables.TypeInetService)
}

// replaceTable leaves a table with empty sets and an empty passChain.
func (f *family) replaceTable(tx *nft.Transaction, capacity uint32) {
	tx.AddTable()
	tx.DeleteTable()
	tx.AddTable()

	tx.AddDynamicSet(ownSet, f.keyType(), capacity)
	tx.AddDynamicSet(fullSet, nftables.TypeInetProto, 1)
	for _, set := range leaseSets {
		tx.AddExpiringSet(set, f.address, Lease)
	}
	tx.AddCounter(counterName)
	tx.EmptyChain(passChain)
}

func (f *family) writeHook(tx *nft.Transaction, d device) {
	tx.EmptyChain(d.chain(), nft.Ingress(d.name, actingPriority))
	for _, set := range leaseSets {
		tx.AddRule(d.chain(), slices.Concat(isForThisHost(), f.matches(), f.destination().in(set), goTo(sortChain)))
	}
}

func (f *family) writeSort(tx *nft.Transaction, except []Ports) {
	const flagsAt, synFlag = 13, 2

	segment := f.segment()
	kinds := []packetKind{segment}
	for _, icmpType := range f.icmpErrors {
		kinds = append(kinds, f.icmpError(icmpType))
	}

	tx.EmptyChain(sortChain)
	rule := func(parts ...[]expr.Any) { tx.AddRule(sortChain, slices.Concat(parts...)) }
	accept := []expr.Any{&expr.Verdict{Kind: expr.VerdictAccept}}
	protocol := []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}}

	// Once a connection is missing from the set, it cannot be told from an old one. The new connections matter more.
	rule(protocol, []expr.Any{&expr.Lookup{SourceRegister: 1, SetName: fullSet}}, accept)

	for _, ports := range except {
		for _, k := range kinds {
			rule(k.matches, k.vip.is(ports.Address.AsSlice()...), k.port.between(ports.First, ports.Last), accept)
		}
	}

	// A SYN-ACK counts too, because it belongs to a connection that this host opens from the VIP.
	syn := inTransportHeader(flagsAt, 1).hasBit(synFlag)
	rule(segment.matches, syn, segment.loadKey(), addTo(ownSet), accept)
	rule(segment.matches, syn, protocol, addTo(fullSet), accept)

	notIn := func(set string) []expr.Any {
		return []expr.Any{&expr.Lookup{SourceRegister: 1, SetName: set, Invert: true}}
	}
	for _, k := range kinds {
		rule(k.matches, k.loadKey(), notIn(ownSet), notIn(listedSet), goTo(passChain))
	}
}

// writePass uses the form of fwd that resolves the neighbor and decrements the TTL. Most kernels let the TTL wrap around, so
// a rule ends a loop. It drops the packet, because this host would respond with a reset.
func (f *family) writePass(tx *nft.Transaction, hops []hop) {
	tx.EmptyChain(passChain)
	tx.AddRule(passChain, slices.Concat(f.matches(), inNetworkHeader(f.hopLimitAt, 1).isAtMost(1), drop()))
	tx.AddRule(passChain, slices.Concat(f.segment().matches, count()))
	for _, h := range hops {
		tx.AddRule(passChain, slices.Concat(f.matches(), f.destination().is(h.vip.AsSlice()...), []expr.Any{
			&expr.Immediate{Register: 1, Data: nl.Uint32Attr(uint32(h.index))},
			&expr.Immediate{Register: 2, Data: h.to.AsSlice()},
		}), nft.Forward(f.netfilter))
	}
}
