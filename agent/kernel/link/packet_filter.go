package link

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// packetFilter uses a dedicated nftables table to drop packets to some local addresses. The host still needs those
// addresses to reply to ARP and neighbor solicitations. packet_filter_rules.go has what passes.
type packetFilter struct {
	mu sync.Mutex
	// conn is opened at the first use, because not every kernel has nftables.
	conn *nftables.Conn
	// empty is set if the table is known not to exist.
	empty bool
	// services is the last argument of AdmitServices.
	services spec.Desired
	// addresses and openings are those of the last table that was written.
	addresses []netip.Addr
	openings  []opening
}

const (
	filterTable = "lvs-agent"
	// filterPriority follows the hooks of IPVS at 98 and 99, which take the packets that they forward.
	filterPriority = 110
	// filterBuffer has room for the rules of thousands of virtual servers, which are one transaction.
	filterBuffer = 16 << 20
)

// DropPacketsTo drops packets to these addresses and to no others. A repeated call only reverts external changes.
func (k *Kernel) DropPacketsTo(addresses []netip.Addr) error {
	f := k.filter
	f.mu.Lock()
	defer f.mu.Unlock()

	if len(addresses) == 0 && f.empty {
		return nil
	}
	addresses = slices.Compact(sortedAddrs(addresses))
	return f.write(addresses, openingsOf(f.services, addresses))
}

// AdmitServices exempts the ports of the virtual servers from DropPacketsTo.
func (k *Kernel) AdmitServices(d spec.Desired) error {
	f := k.filter
	f.mu.Lock()
	defer f.mu.Unlock()

	f.services = d
	openings := openingsOf(d, f.addresses)
	if slices.Equal(openings, f.openings) {
		return nil
	}
	return f.write(f.addresses, openings)
}

// write makes the table match. The caller holds mu.
func (f *packetFilter) write(addresses []netip.Addr, openings []opening) error {
	existing, err := f.findTable()
	if err != nil && len(addresses) == 0 {
		return nil // a kernel without nftables drops nothing
	}
	if err == nil {
		err = f.replaceTable(addresses, filterChains(openings), existing)
	}
	if err != nil {
		return fmt.Errorf("add nftables rules that drop packets to addresses with accept_mode = false: %w", kmod.Explain(err, "nf_tables"))
	}

	f.addresses, f.openings = addresses, openings
	f.empty = len(addresses) == 0
	return nil
}

// findTable returns our table, or nil.
func (f *packetFilter) findTable() (_ *nftables.Table, err error) {
	if f.conn == nil {
		f.conn, err = nftables.New(nftables.AsLasting(), nftables.WithSockOptions(enlargeBuffers))
		if err != nil {
			return nil, err
		}
	}

	tables, err := f.conn.ListTablesOfFamily(nftables.TableFamilyINet)
	if i := slices.IndexFunc(tables, func(t *nftables.Table) bool { return t.Name == filterTable }); i >= 0 {
		return tables[i], nil
	}
	return nil, err
}

func enlargeBuffers(socket *netlink.Conn) error {
	_, _ = socket.SetWriteBuffer(filterBuffer), socket.SetReadBuffer(filterBuffer) // the defaults suit small tables
	return nil
}

// replaceTable creates the table for these addresses. If the table exists and differs, it is deleted first.
func (f *packetFilter) replaceTable(addresses []netip.Addr, chains []filterChain, existing *nftables.Table) error {
	table := &nftables.Table{Name: filterTable, Family: nftables.TableFamilyINet}
	if existing != nil {
		isDormant := existing.Flags&nftables.TableFlagDormant != 0
		if len(addresses) > 0 && !isDormant && f.hasRules(table, chains) && slices.Equal(f.droppedAddresses(table), addresses) {
			return nil
		}
		f.conn.DelTable(table)
	}

	if len(addresses) > 0 {
		if err := f.addTable(table, addresses, chains); err != nil {
			return err
		}
	}
	return f.conn.Flush() // one transaction, so there is no moment without a filter
}

func (f *packetFilter) hasRules(table *nftables.Table, chains []filterChain) bool {
	isSame := func(has *nftables.Rule, wants filterRule) bool { return bytes.Equal(has.UserData, wants.userData()) }

	for _, chain := range chains {
		rules, err := f.conn.GetRules(table, &nftables.Chain{Name: chain.name, Table: table})
		if err != nil || !slices.EqualFunc(rules, chain.rules, isSame) {
			return false
		}
	}
	return true
}

// droppedAddresses returns the addresses in the table, or nil if a set is missing.
func (f *packetFilter) droppedAddresses(table *nftables.Table) (all []netip.Addr) {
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

func (f *packetFilter) addTable(table *nftables.Table, addresses []netip.Addr, chains []filterChain) error {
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

	for _, c := range chains {
		chain := &nftables.Chain{Name: c.name, Table: table}
		if c.hooked {
			chain.Type, chain.Hooknum = nftables.ChainTypeFilter, nftables.ChainHookInput
			chain.Priority = nftables.ChainPriorityRef(filterPriority)
		}

		f.conn.AddChain(chain)
		for _, r := range c.rules {
			f.conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: r.expressions, UserData: r.userData()})
		}
	}
	return nil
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
