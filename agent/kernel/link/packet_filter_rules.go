package link

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// opening is the traffic of a virtual server that passes the packet filter: the packets with a mark, or those to some ports.
//
// IPVS passes a packet on to the host if its server is local, or if its connection is unknown and has to be reset. A backup that
// is a real server also receives such packets. Admitting every virtual server covers all three, whichever addresses are local.
type opening struct {
	mark     uint32
	address  netip.Addr
	protocol spec.Protocol
	ports    spec.PortRange
}

// openingsOf returns the openings that the virtual servers need on some sorted addresses.
func openingsOf(d spec.Desired, addresses []netip.Addr) (all []opening) {
	if len(addresses) == 0 {
		return nil
	}

	for _, name := range slices.Sorted(maps.Keys(d.VirtualServers)) {
		v := d.VirtualServers[name]
		open := func(address netip.Addr, ports spec.PortRange) {
			if _, isDropped := slices.BinarySearchFunc(addresses, address, netip.Addr.Compare); isDropped {
				all = append(all, opening{address: address, protocol: v.Protocol, ports: ports})
			}
		}

		if v.FirewallMark != 0 {
			all = append(all, opening{mark: v.Mark()})
			continue
		}
		for _, ports := range portsTakenBy(&v) {
			open(v.Address, ports)
		}

		// With nat, a local server may listen on another port of a VIP.
		// One that is being removed keeps its connections.
		servers := slices.AppendSeq(slices.Collect(maps.Keys(d.RealServers[name])), maps.Keys(d.Drains[name]))
		slices.SortFunc(servers, netip.AddrPort.Compare)
		servers = slices.Compact(servers)
		if v.SorryServer != nil {
			servers = append(servers, v.SorryServer.AddrPort())
		}
		for _, at := range servers {
			open(at.Addr(), spec.PortRange{First: at.Port(), Last: at.Port()})
		}
	}
	return all
}

// portsTakenBy returns the ports whose connections IPVS gives to a virtual server with an address.
func portsTakenBy(v *spec.VirtualServer) []spec.PortRange {
	ports := v.Ports()
	switch {
	case len(ports) == 0:
		return []spec.PortRange{spec.AllPorts()}
	case v.IsFTP() && v.Persistence != nil && !v.HasAdditionalPorts():
		// The kernel adds the ports of the data connections.
		return append(ports, spec.PortRange{First: 20, Last: 20}, spec.PortRange{First: 1024, Last: math.MaxUint16})
	}
	return ports
}

// familyFilter describes the filter of one address family.
type familyFilter struct {
	// set and sshSet name the sets of closedAddresses.
	set, sshSet string
	family      byte // NFPROTO_IPV4 or NFPROTO_IPV6
	kind        nftables.SetDatatype
	// source and destination are offsets in the IP header.
	source, destination uint32
	// icmpErrors are the types from "destination unreachable" to "parameter problem".
	icmp       byte
	icmpErrors []byte
}

func familyFilters() map[spec.Family]familyFilter {
	return map[spec.Family]familyFilter{
		spec.IPv4: {"refused4", "no-ssh4", unix.NFPROTO_IPV4, nftables.TypeIPAddr, 12, 16, unix.IPPROTO_ICMP, []byte{3, 11, 12}},
		spec.IPv6: {"refused6", "no-ssh6", unix.NFPROTO_IPV6, nftables.TypeIP6Addr, 8, 24, unix.IPPROTO_ICMPV6, []byte{1, 2, 3, 4}},
	}
}

// destinationPort has the same offset in TCP, UDP and SCTP.
const destinationPort = 2

func ruleOf(comment string, parts ...[]expr.Any) nft.Rule {
	return nft.Rule{Comment: comment, Expressions: slices.Concat(parts...)}
}

func accept(comment string, match ...[]expr.Any) nft.Rule {
	return ruleOf(comment, slices.Concat(match...), []expr.Any{&expr.Verdict{Kind: expr.VerdictAccept}})
}

// filterChains returns the chain for the packets to the addresses, and the one that leads there.
func filterChains(openings []opening, closesSSH bool) nft.Chains {
	lo := make([]byte, unix.IFNAMSIZ)
	copy(lo, "lo")

	// RFC 9568 §6.1 requires neighbor discovery.
	const solicitation, advertisement = 135, 136
	ipv6 := familyFilters()[spec.IPv6]
	toVIP := nft.Chain{Rules: []nft.Rule{
		accept("from this host", equals(expr.MetaKeyIIFNAME, lo)),
		accept("neighbor solicitation", ipv6.icmpOfType(solicitation)),
		accept("neighbor advertisement", ipv6.icmpOfType(advertisement)),
	}}
	for _, o := range openings {
		toVIP.Rules = append(toVIP.Rules, o.rule())
	}

	input := nft.Chain{Type: nftables.ChainTypeFilter, Hook: nftables.ChainHookInput, Priority: filterPriority}
	for _, family := range []spec.Family{spec.IPv4, spec.IPv6} {
		f := familyFilters()[family]
		leave := &expr.Verdict{Kind: expr.VerdictGoto, Chain: "to-vip"}
		input.Rules = append(input.Rules, ruleOf("to an "+string(family)+" VIP", append(f.inSet(f.destination), leave)))
		if closesSSH {
			input.Rules = append(input.Rules, f.sshRule(family, lo))
		}

		if len(openings) > 0 {
			toVIP.Rules = append(toVIP.Rules, f.serviceRules()...)
		}
	}

	toVIP.Rules = append(toVIP.Rules, ruleOf("accept_mode = false", []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}}))
	return nft.Chains{"to-vip": toVIP, "refused": input}
}

// sshRule drops only the first packet, so that the session which applies the rule survives it.
func (f familyFilter) sshRule(family spec.Family, lo []byte) nft.Rule {
	const flagsAt, syn, ack = 13, 0x02, 0x10

	return ruleOf("SSH on an "+string(family)+" VIP that only balances",
		equals(expr.MetaKeyL4PROTO, []byte{unix.IPPROTO_TCP}),
		[]expr.Any{
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: destinationPort, Len: 2},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binary.BigEndian.AppendUint16(nil, spec.SSHPort)},
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: flagsAt, Len: 1},
			&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{syn | ack}, Xor: []byte{0}},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{syn}},
			&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1},
			&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: lo},
		},
		f.loadAddress(f.destination),
		[]expr.Any{&expr.Lookup{SourceRegister: 1, SetName: f.sshSet}, &expr.Verdict{Kind: expr.VerdictDrop}},
	)
}

// serviceRules admits what virtual servers need besides their ports. A local server needs ICMP errors to find the path MTU. A local
// client connects from the VIP, so its responses go from the VIP to the VIP.
func (f familyFilter) serviceRules() []nft.Rule {
	rules := []nft.Rule{accept("response to a local client", f.inSet(f.source))}
	for _, kind := range f.icmpErrors {
		rules = append(rules, accept(fmt.Sprintf("ICMP error %d", kind), f.icmpOfType(kind)))
	}
	return rules
}

func (o opening) rule() nft.Rule {
	if o.mark != 0 {
		return accept(fmt.Sprintf("mark %d", o.mark), equals(expr.MetaKeyMARK, binary.NativeEndian.AppendUint32(nil, o.mark)))
	}

	protocol := map[spec.Protocol]byte{spec.TCP: unix.IPPROTO_TCP, spec.UDP: unix.IPPROTO_UDP, spec.SCTP: unix.IPPROTO_SCTP}[o.protocol]
	first, last := binary.BigEndian.AppendUint16(nil, o.ports.First), binary.BigEndian.AppendUint16(nil, o.ports.Last)
	f := familyFilters()[spec.FamilyOf(o.address)]

	return accept(fmt.Sprintf("%s %s %s", o.address, o.protocol, o.ports),
		f.loadAddress(f.destination),
		[]expr.Any{&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: o.address.AsSlice()}},
		equals(expr.MetaKeyL4PROTO, []byte{protocol}),
		[]expr.Any{
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: destinationPort, Len: 2},
			&expr.Range{Op: expr.CmpOpEq, Register: 1, FromData: first, ToData: last},
		})
}

func (f familyFilter) loadAddress(offset uint32) []expr.Any {
	return append(equals(expr.MetaKeyNFPROTO, []byte{f.family}),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: f.kind.Bytes})
}

func (f familyFilter) inSet(offset uint32) []expr.Any {
	return append(f.loadAddress(offset), &expr.Lookup{SourceRegister: 1, SetName: f.set})
}

func (f familyFilter) icmpOfType(kind byte) []expr.Any {
	return slices.Concat(equals(expr.MetaKeyNFPROTO, []byte{f.family}), equals(expr.MetaKeyL4PROTO, []byte{f.icmp}), []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 0, Len: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{kind}},
	})
}

func equals(key expr.MetaKey, value []byte) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: key, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: bytes.Clone(value)},
	}
}
