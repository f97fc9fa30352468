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

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ownSourceTable exists in the families arp and ip6.
const ownSourceTable = "lvs-neighbors"

// arpOutput is NF_ARP_OUT. The arp family numbers its hooks differently from the others.
const arpOutput = 1

// UseOwnSource lets the kernel resolve neighbors only from the host's own addresses, on exactly these interfaces. Otherwise a
// packet from a VIP causes a request from that VIP, which directs the neighbor's traffic for the VIP to this host.
//
// With IPv6, such a packet waits until the caller solicits the neighbor, which Recent lists.
func (k *Kernel) UseOwnSource(interfaces map[spec.Family][]string) error {
	var arpRules, ndpRules []nft.Rule
	for family, names := range interfaces {
		for _, iface := range names {
			from, err := k.senderOn(iface, 0)
			if err != nil {
				continue // a missing interface sends nothing
			}

			if family == spec.IPv6 {
				ndpRules = append(ndpRules, nft.Rule{Expressions: ndpSourceRule(from)})
				continue
			}
			for _, own := range from.own {
				if own.Addr().Is4() {
					arpRules = append(arpRules, nft.Rule{Expressions: arpSourceRule(from.index, own)})
				}
			}
		}
	}

	return errors.Join(
		replaceTable(nftables.TableFamilyARP, nftables.ChainHookRef(arpOutput), arpRules),
		replaceTable(nftables.TableFamilyIPv6, nftables.ChainHookPostrouting, ndpRules))
}

func replaceTable(family nftables.TableFamily, hook *nftables.ChainHook, rules []nft.Rule) error {
	var conn nft.Conn
	defer conn.Close()

	table := nft.Table{Name: ownSourceTable, Family: family}
	var err error
	if len(rules) > 0 {
		err = conn.Replace(table, func(c *nftables.Conn, t *nftables.Table) error {
			nft.Chains{"own-source": {Type: nftables.ChainTypeFilter, Hook: hook, Rules: rules}}.Queue(c, t)
			return nil
		})
	} else if presence, _ := conn.Find(table); presence != nft.Absent { // a kernel without nftables has no table
		err = conn.Delete(table)
	}

	if err != nil {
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

// ndpSourceRule drops the solicitations from other sources, except for those of duplicate address detection. Package nftables
// cannot request the update of the checksum that a new source would need.
func ndpSourceRule(from sender) []expr.Any {
	const nextHeaderAt, sourceAt = 6, 8

	rule := append(leavesThrough(from.index),
		load(nextHeaderAt, 1),
		&expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_ICMPV6}},
		load(ipv6.HeaderLen, 1),
		&expr.Cmp{Register: 1, Data: []byte{byte(ipv6.ICMPTypeNeighborSolicitation)}},
		load(sourceAt, net.IPv6len),
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: net.IPv6unspecified})

	for _, own := range from.own {
		if own.Addr().Is6() {
			rule = append(rule, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: own.Addr().AsSlice()})
		}
	}
	return append(rule, &expr.Verdict{Kind: expr.VerdictDrop})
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
