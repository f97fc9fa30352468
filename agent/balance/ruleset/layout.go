package ruleset

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// family describes the table and the IP header of an address family.
type family struct {
	name        spec.Family
	table       nftables.TableFamily
	addressType nftables.SetDatatype
	// sourceAt is the offset of the source address. The destination follows it.
	sourceAt uint32
}

var families = []family{
	{spec.IPv4, nftables.TableFamilyIPv4, nftables.TypeIPAddr, 12},
	{spec.IPv6, nftables.TableFamilyIPv6, nftables.TypeIP6Addr, 8},
}

// layout decides which lists and rules a table has. Without lists there is no table.
type layout struct {
	lists []list
	// translating means that IPVS keeps conntrack entries, for all services.
	translating bool
}

func (l layout) equal(other layout) bool {
	if !slices.Equal(l.lists, other.lists) {
		return false
	}
	return len(l.lists) == 0 || l.translating == other.translating
}

// directZone is the conntrack zone for the packets of direct services that follow the SYN.
const directZone = 0x4c56

// chains returns the chains that have rules. docs/decisions/ipvs.md explains them.
func (l layout) chains(f family) nft.Chains {
	const afterRaw, afterMangle, beforeIPVS, beforeSourceNAT = -290, -140, 90, 99
	separate := nft.Chain{Type: nftables.ChainTypeFilter, Hook: nftables.ChainHookPrerouting, Priority: afterRaw}
	untrack := nft.Chain{Type: nftables.ChainTypeFilter, Hook: nftables.ChainHookInput, Priority: afterMangle}
	classify := nft.Chain{Type: nftables.ChainTypeFilter, Hook: nftables.ChainHookInput, Priority: beforeIPVS}
	translate := nft.Chain{Type: nftables.ChainTypeNAT, Hook: nftables.ChainHookPostrouting, Priority: beforeSourceNAT}
	sourceNAT := &expr.NAT{Type: expr.NATTypeSourceNAT, Family: uint32(f.table), RegAddrMin: unix.NFT_REG_1}

	for _, list := range l.lists {
		add := func(c *nft.Chain, purpose string, before []expr.Any, after ...expr.Any) {
			c.Rules = append(c.Rules, nft.Rule{Comment: list.String() + ": " + purpose, Expressions: slices.Concat(before, f.lookUp(list), after)})
		}

		switch list.role {
		case marks:
			add(&classify, "mark for IPVS and source NAT", nil,
				&expr.Byteorder{SourceRegister: unix.NFT_REG_1, DestRegister: unix.NFT_REG_1, Op: expr.ByteorderNtoh, Len: 4, Size: 4},
				&expr.Meta{Key: expr.MetaKeyMARK, SourceRegister: true, Register: unix.NFT_REG_1})
		case sources:
			add(&translate, "source NAT", nil, sourceNAT)
		case direct:
			// After conntrack, notrack affects only the packets that conntrack has found invalid.
			add(&untrack, "invalid becomes untracked", nil, &expr.Notrack{})
			if l.translating {
				add(&translate, "keep the client address", nil, f.address(sourceAddress), sourceNAT)
			}

			// Marks are set after this chain, so it can match only by port.
			matchesTCPPorts := !list.byMark && cmp.Or(list.ranges, spec.TCP) == spec.TCP
			if l.translating && matchesTCPPorts {
				add(&separate, "track apart from the unanswered SYN", afterSYN(),
					&expr.Immediate{Register: unix.NFT_REG_1, Data: binary.NativeEndian.AppendUint16(nil, directZone)},
					&expr.Ct{Key: expr.CtKeyZONE, SourceRegister: true, Register: unix.NFT_REG_1})
			}
		}
	}

	all := nft.Chains{"separate": separate, "untrack": untrack, "classify": classify, "translate": translate}
	maps.DeleteFunc(all, func(_ string, c nft.Chain) bool { return c.Rules == nil })
	return all
}

// The addresses of an IP header, in their order.
const (
	sourceAddress = iota
	destinationAddress
)

// address loads sourceAddress or destinationAddress into the first register.
func (f family) address(which uint32) expr.Any {
	size := f.addressType.Bytes
	return &expr.Payload{DestRegister: unix.NFT_REG_1, Base: expr.PayloadBaseNetworkHeader, Offset: f.sourceAt + which*size, Len: size}
}

// lookUp matches the packets in a list. A map leaves its value in the first register.
func (f family) lookUp(l list) []expr.Any {
	set := l.declare(f, nil)
	lookup := &expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: set.Name, SetID: set.ID}
	if set.IsMap {
		lookup.IsDestRegSet, lookup.DestRegister = true, unix.NFT_REG_1
	}

	if l.byMark {
		return []expr.Any{&expr.Meta{Key: expr.MetaKeyMARK, Register: unix.NFT_REG_1}, lookup}
	}

	port := func(register uint32) expr.Any {
		const destinationPortAt = 2
		return &expr.Payload{DestRegister: register, Base: expr.PayloadBaseTransportHeader, Offset: destinationPortAt, Len: 2}
	}
	next := unix.NFT_REG32_00 + f.addressType.Bytes/4
	if l.ranges != "" {
		return append(isProtocol(l.ranges), f.address(destinationAddress), port(next), lookup)
	}
	return []expr.Any{f.address(destinationAddress), &expr.Meta{Key: expr.MetaKeyL4PROTO, Register: next}, port(next + 1), lookup}
}

func isProtocol(p spec.Protocol) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: unix.NFT_REG_1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: unix.NFT_REG_1, Data: []byte{protocolNumbers[p]}},
	}
}

// afterSYN matches TCP packets without SYN that no earlier rule has exempted from conntrack or given a zone.
func afterSYN() []expr.Any {
	const flagsAt, syn = 13, 0x02
	return append(isProtocol(spec.TCP),
		&expr.Payload{DestRegister: unix.NFT_REG_1, Base: expr.PayloadBaseTransportHeader, Offset: flagsAt, Len: 1},
		&expr.Bitwise{SourceRegister: unix.NFT_REG_1, DestRegister: unix.NFT_REG_1, Len: 1, Mask: []byte{syn}, Xor: []byte{0}},
		&expr.Cmp{Op: expr.CmpOpEq, Register: unix.NFT_REG_1, Data: []byte{0}},
		&expr.Ct{Key: expr.CtKeySTATE, Register: unix.NFT_REG_1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: unix.NFT_REG_1, Data: binary.NativeEndian.AppendUint32(nil, expr.CtStateBitINVALID)},
	)
}
