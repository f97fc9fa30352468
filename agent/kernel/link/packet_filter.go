package link

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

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
	// closed and openings are those of the last table that was written.
	closed   closedAddresses
	openings []opening
	// unsupported is set if the kernel has rejected a new table that would only have closed SSH.
	unsupported atomic.Bool
}

// closedAddresses has the sorted addresses that drop all packets, and those that only drop new connections to SSH.
type closedAddresses struct{ all, ssh []netip.Addr }

func (c closedAddresses) isEmpty() bool { return len(c.all)+len(c.ssh) == 0 }

// sets returns the nftables sets of a table with their addresses.
func (c closedAddresses) sets(table *nftables.Table) map[*nftables.Set][]netip.Addr {
	sets := map[*nftables.Set][]netip.Addr{}
	for family, f := range familyFilters() {
		for name, addresses := range map[string][]netip.Addr{f.set: c.all, f.sshSet: c.ssh} {
			ofFamily := slices.DeleteFunc(slices.Clone(addresses), func(a netip.Addr) bool { return spec.FamilyOf(a) != family })
			sets[&nftables.Set{Table: table, Name: name, KeyType: f.kind}] = ofFamily
		}
	}
	return sets
}

const (
	filterTable = "lvs-agent"
	// filterPriority follows the hooks of IPVS at 98 and 99, which take the packets that they forward.
	filterPriority = 110
	// filterBuffer has room for the rules of thousands of virtual servers, which are one transaction.
	filterBuffer = 16 << 20
)

// DropPacketsTo implements vrrp.PacketFilter. Nobody has asked for withoutSSH, so a kernel that cannot do that is no error.
func (k *Kernel) DropPacketsTo(addresses, withoutSSH []netip.Addr) error {
	f := k.filter
	f.mu.Lock()
	defer f.mu.Unlock()

	closed := closedAddresses{slices.Compact(sortedAddrs(addresses)), slices.Compact(sortedAddrs(withoutSSH))}
	if closed.isEmpty() && f.empty {
		return nil
	}
	return f.write(closed, openingsOf(f.services, closed.all))
}

// CannotFilter reports whether withoutSSH has no effect on this kernel. It does not block.
func (k *Kernel) CannotFilter() bool { return k.filter.unsupported.Load() }

// AdmitServices exempts the ports of the virtual servers from DropPacketsTo.
func (k *Kernel) AdmitServices(d spec.Desired) error {
	f := k.filter
	f.mu.Lock()
	defer f.mu.Unlock()

	f.services = d
	openings := openingsOf(d, f.closed.all)
	if slices.Equal(openings, f.openings) {
		return nil
	}
	return f.write(f.closed, openings)
}

// write makes the table match. The caller holds mu.
func (f *packetFilter) write(closed closedAddresses, openings []opening) error {
	existing, err := f.findTable()
	if err == nil {
		err = f.replaceTable(closed, filterChains(openings, len(closed.ssh) > 0), existing)
	}

	if lacksNftables := err != nil && existing == nil; lacksNftables && len(closed.all) == 0 {
		if len(closed.ssh) > 0 {
			f.unsupported.Store(true)
		}
		return nil
	}
	if err != nil {
		return fmt.Errorf("add nftables rules that drop packets to addresses with accept_mode = false: %w", kmod.Explain(err, "nf_tables"))
	}

	f.closed, f.openings = closed, openings
	f.empty = closed.isEmpty()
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
func (f *packetFilter) replaceTable(closed closedAddresses, chains []filterChain, existing *nftables.Table) error {
	table := &nftables.Table{Name: filterTable, Family: nftables.TableFamilyINet}
	if existing != nil {
		isDormant := existing.Flags&nftables.TableFlagDormant != 0
		if !closed.isEmpty() && !isDormant && f.hasRules(table, chains) && f.hasAddresses(table, closed) {
			return nil
		}
		f.conn.DelTable(table)
	}

	if !closed.isEmpty() {
		if err := f.addTable(table, closed, chains); err != nil {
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

func (f *packetFilter) hasAddresses(table *nftables.Table, closed closedAddresses) bool {
	for set, want := range closed.sets(table) {
		elements, err := f.conn.GetSetElements(&nftables.Set{Table: table, Name: set.Name})

		var has []netip.Addr
		for _, e := range elements {
			if ip, ok := netip.AddrFromSlice(e.Key); ok {
				has = append(has, ip)
			}
		}
		if err != nil || !slices.Equal(sortedAddrs(has), want) {
			return false
		}
	}
	return true
}

func (f *packetFilter) addTable(table *nftables.Table, closed closedAddresses, chains []filterChain) error {
	f.conn.AddTable(table)
	for set, addresses := range closed.sets(table) {
		var elements []nftables.SetElement
		for _, ip := range addresses {
			elements = append(elements, nftables.SetElement{Key: ip.AsSlice()})
		}
		if err := f.conn.AddSet(set, elements); err != nil {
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
