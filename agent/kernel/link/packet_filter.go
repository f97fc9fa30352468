package link

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// packetFilter uses a dedicated nftables table to drop packets to some local addresses. The host still needs those
// addresses to reply to ARP and neighbor solicitations.
//
// It accepts packets from the host itself, neighbor solicitations and neighbor advertisements (RFC 9568 §6.1).
type packetFilter struct {
	// connect is called at the first use, because not every kernel has nftables.
	connect func() (*nftables.Conn, error)

	mu   sync.Mutex
	conn *nftables.Conn
	// empty is set if the table is known not to exist.
	empty bool
}

const (
	filterTable = "lvs-agent"
	filterChain = "refused"
)

// familyFilter describes the filter of one address family.
type familyFilter struct {
	set    string
	family byte // NFPROTO_IPV4 or NFPROTO_IPV6
	kind   nftables.SetDatatype
	// offset and length locate the destination in the IP header.
	offset, length uint32
}

func familyFilters() map[spec.Family]familyFilter {
	return map[spec.Family]familyFilter{
		spec.IPv4: {"refused4", unix.NFPROTO_IPV4, nftables.TypeIPAddr, 16, 4},
		spec.IPv6: {"refused6", unix.NFPROTO_IPV6, nftables.TypeIP6Addr, 24, 16},
	}
}

// DropPacketsTo drops packets to these addresses and to no others. A repeated call only reverts external changes.
func (k *Kernel) DropPacketsTo(addresses []netip.Addr) error {
	a := k.filter
	a.mu.Lock()
	defer a.mu.Unlock()

	if len(addresses) == 0 && a.empty {
		return nil
	}

	exists, err := a.hasTable()
	if err != nil && len(addresses) == 0 {
		return nil // a kernel without nftables drops nothing
	}
	if err == nil {
		err = a.replaceTable(addresses, exists)
	}
	if err != nil {
		return fmt.Errorf("add nftables rules that drop packets to addresses with accept_mode = false: %w", kmod.Explain(err, "nf_tables"))
	}

	a.empty = len(addresses) == 0
	return nil
}

// hasTable reports whether our table exists.
func (f *packetFilter) hasTable() (exists bool, err error) {
	if f.conn == nil {
		f.conn, err = f.connect()
		if err != nil {
			return false, err
		}
	}

	tables, err := f.conn.ListTablesOfFamily(nftables.TableFamilyINet)
	return slices.ContainsFunc(tables, func(t *nftables.Table) bool { return t.Name == filterTable }), err
}

// replaceTable creates the table for these addresses. If the table exists and differs, it is deleted first.
func (f *packetFilter) replaceTable(addresses []netip.Addr, exists bool) error {
	table := &nftables.Table{Name: filterTable, Family: nftables.TableFamilyINet}
	if exists {
		if len(addresses) > 0 && slices.Equal(f.droppedAddresses(table), sortedAddrs(addresses)) {
			return nil
		}
		f.conn.DelTable(table)
	}

	if len(addresses) > 0 {
		if err := f.addTable(table, addresses); err != nil {
			return err
		}
	}
	return f.conn.Flush() // one transaction, so there is no moment without a filter
}

// droppedAddresses returns the addresses in the table, or nil if the table was modified externally.
func (f *packetFilter) droppedAddresses(table *nftables.Table) (all []netip.Addr) {
	rules, err := f.conn.GetRules(table, &nftables.Chain{Name: filterChain, Table: table})
	if err != nil || len(rules) != len(filterRules()) {
		return nil
	}

	for _, r := range familyFilters() {
		elements, err := f.conn.GetSetElements(&nftables.Set{Table: table, Name: r.set})
		if err != nil {
			return nil
		}
		for _, e := range elements {
			if ip, ok := netip.AddrFromSlice(e.Key); ok {
				all = append(all, ip)
			}
		}
	}
	return sortedAddrs(all)
}

func (f *packetFilter) addTable(table *nftables.Table, addresses []netip.Addr) error {
	f.conn.AddTable(table)
	for family, r := range familyFilters() {
		var elements []nftables.SetElement
		for _, ip := range addresses {
			if spec.FamilyOf(ip) == family {
				elements = append(elements, nftables.SetElement{Key: ip.AsSlice()})
			}
		}
		if err := f.conn.AddSet(&nftables.Set{Table: table, Name: r.set, KeyType: r.kind}, elements); err != nil {
			return err
		}
	}

	chain := f.conn.AddChain(&nftables.Chain{
		Name:     filterChain,
		Table:    table,
		Type:     nftables.ChainTypeFilter,
		Hooknum:  nftables.ChainHookInput,
		Priority: nftables.ChainPriorityFilter,
	})
	for _, exprs := range filterRules() {
		f.conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: exprs})
	}
	return nil
}

// filterRules returns these rules:
//
//	iifname "lo" accept
//	meta nfproto ipv6 icmpv6 type 135-136 accept
//	ip daddr @refused4 drop
//	ip6 daddr @refused6 drop
func filterRules() [][]expr.Any {
	lo := make([]byte, unix.IFNAMSIZ)
	copy(lo, "lo")

	const solicitation, advertisement = 135, 136
	rules := [][]expr.Any{
		append(equals(expr.MetaKeyIIFNAME, lo), &expr.Verdict{Kind: expr.VerdictAccept}),
		slices.Concat(
			equals(expr.MetaKeyNFPROTO, []byte{unix.NFPROTO_IPV6}),
			equals(expr.MetaKeyL4PROTO, []byte{unix.IPPROTO_ICMPV6}),
			[]expr.Any{
				&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 0, Len: 1},
				&expr.Range{
					Op:       expr.CmpOpEq,
					Register: 1,
					FromData: []byte{solicitation},
					ToData:   []byte{advertisement},
				},
				&expr.Verdict{Kind: expr.VerdictAccept},
			},
		),
	}

	all := familyFilters()
	for _, r := range []familyFilter{all[spec.IPv4], all[spec.IPv6]} {
		rules = append(rules, append(equals(expr.MetaKeyNFPROTO, []byte{r.family}),
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: r.offset, Len: r.length},
			&expr.Lookup{SourceRegister: 1, SetName: r.set},
			&expr.Verdict{Kind: expr.VerdictDrop}))
	}
	return rules
}

func equals(key expr.MetaKey, value []byte) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: key, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: bytes.Clone(value)},
	}
}

func sortedAddrs(list []netip.Addr) []netip.Addr {
	return slices.SortedFunc(slices.Values(list), netip.Addr.Compare)
}

func (f *packetFilter) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.conn == nil {
		return nil
	}
	return f.conn.CloseLasting()
}
