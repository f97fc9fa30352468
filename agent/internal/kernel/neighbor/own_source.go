package neighbor

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/arp"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// ownSourceTable exists in the families arp and ip6.
const ownSourceTable = "lvs-neighbors"

// arpOutput is NF_ARP_OUT. The arp family numbers its hooks differently from the others.
const arpOutput = 1

// UseOwnSource makes the kernel resolve neighbors from the host's own addresses, on exactly these interfaces. Otherwise a packet
// from a VIP causes a request from that VIP, which directs the neighbor's traffic for the VIP to this host.
//
// The rules drop nothing, so they are harmless if they outlive the agent.
func (k *Kernel) UseOwnSource(interfaces []string) error {
	var arpRules, ndpRules [][]expr.Any
	for _, iface := range interfaces {
		from, err := k.senderOn(iface, 0)
		if err != nil {
			return err
		}

		for _, own := range from.own {
			if own.Addr().Is4() {
				arpRules = append(arpRules, arpSourceRule(from.index, own))
			} else if own.Addr().IsLinkLocalUnicast() {
				ndpRules = append(ndpRules, ndpSourceRule(from.index, own.Addr()))
			}
		}
	}

	return errors.Join(
		replaceTable(nftables.TableFamilyARP, nftables.ChainHookRef(arpOutput), arpRules),
		replaceTable(nftables.TableFamilyIPv6, nftables.ChainHookPostrouting, ndpRules))
}

func replaceTable(family nftables.TableFamily, hook *nftables.ChainHook, rules [][]expr.Any) error {
	var conn nftables.Conn
	table := &nftables.Table{Name: ownSourceTable, Family: family}
	if _, err := conn.ListTableOfFamily(table.Name, family); err == nil {
		conn.DelTable(table)
	}

	if len(rules) > 0 {
		conn.AddTable(table)
		chain := conn.AddChain(&nftables.Chain{
			Name: "own-source", Table: table, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: nftables.ChainPriorityFilter,
		})
		for _, rule := range rules {
			conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: rule})
		}
	}

	if err := conn.Flush(); err != nil {
		return fmt.Errorf("replace the nftables table %s: %w", table.Name, err)
	}
	return nil
}

// arpSourceRule sets the sender of the requests for an own subnet.
func arpSourceRule(index int, own netip.Prefix) []expr.Any {
	const operationAt, senderAt, targetAt = 6, 14, 24

	return slices.Concat(leavesThrough(index), []expr.Any{
		load(operationAt, 2),
		&expr.Cmp{Register: 1, Data: []byte{0, byte(arp.OperationRequest)}},
		load(targetAt, net.IPv4len),
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: net.IPv4len, Mask: net.CIDRMask(own.Bits(), 32), Xor: make([]byte, net.IPv4len)},
		&expr.Cmp{Register: 1, Data: own.Masked().Addr().AsSlice()},

		&expr.Immediate{Register: 1, Data: own.Addr().AsSlice()},
		&expr.Payload{OperationType: expr.PayloadWrite, SourceRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: senderAt, Len: net.IPv4len},
		&expr.Verdict{Kind: expr.VerdictAccept},
	})
}

// ndpSourceRule sets the source of all solicitations, except for those of duplicate address detection.
func ndpSourceRule(index int, own netip.Addr) []expr.Any {
	const nextHeaderAt, sourceAt, checksumAt = 6, 8, ipv6.HeaderLen + 2

	return slices.Concat(leavesThrough(index), []expr.Any{
		load(nextHeaderAt, 1),
		&expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_ICMPV6}},
		load(ipv6.HeaderLen, 1),
		&expr.Cmp{Register: 1, Data: []byte{byte(ipv6.ICMPTypeNeighborSolicitation)}},
		load(sourceAt, net.IPv6len),
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: net.IPv6unspecified},

		&expr.Immediate{Register: 1, Data: own.AsSlice()},
		&expr.Payload{
			OperationType: expr.PayloadWrite, SourceRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: sourceAt, Len: net.IPv6len,
			CsumType: expr.CsumTypeInet, CsumOffset: checksumAt,
		},
	})
}

func leavesThrough(index int) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyOIF, Register: 1},
		&expr.Cmp{Register: 1, Data: binary.NativeEndian.AppendUint32(nil, uint32(index))},
	}
}

func load(offset, length uint32) expr.Any {
	return &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: length}
}
