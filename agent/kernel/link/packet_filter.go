package link

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/google/nftables"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// packetFilter uses a dedicated nftables table to drop packets to some local addresses. The host still needs those
// addresses to reply to ARP and neighbor solicitations. packet_filter_rules.go has what passes.
type packetFilter struct {
	mu   sync.Mutex
	conn nft.Conn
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

// filterPriority follows the hooks of IPVS at 98 and 99, which take the packets that they forward.
const filterPriority = 110

func filterTable() nft.Table { return nft.Table{Family: nftables.TableFamilyINet, Name: "lvs-agent"} }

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
	presence, err := f.conn.Find(filterTable())
	if err == nil {
		err = f.replaceTable(presence, closed, filterChains(openings, len(closed.ssh) > 0))
	}

	if lacksNftables := err != nil && presence == nft.Absent; lacksNftables && len(closed.all) == 0 {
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

// replaceTable writes only if the table differs.
func (f *packetFilter) replaceTable(presence nft.Presence, closed closedAddresses, chains nft.Chains) error {
	switch {
	case closed.isEmpty() && presence == nft.Absent:
		return nil
	case closed.isEmpty():
		return f.conn.Delete(filterTable())
	case presence == nft.Active && f.has(closed, chains):
		return nil
	}

	return f.conn.Replace(filterTable(), func(c *nftables.Conn, table *nftables.Table) error {
		for set, addresses := range closed.sets(table) {
			var elements []nftables.SetElement
			for _, ip := range addresses {
				elements = append(elements, nftables.SetElement{Key: ip.AsSlice()})
			}
			if err := c.AddSet(set, elements); err != nil {
				return err
			}
		}

		chains.Queue(c, table)
		return nil
	})
}

// has is false if the table cannot be read. The write that follows then reports why.
func (f *packetFilter) has(closed closedAddresses, chains nft.Chains) bool {
	matches, _ := f.conn.HasChains(filterTable(), chains)

	for set, want := range closed.sets(filterTable().Ref()) {
		var has []netip.Addr
		err := f.conn.Do(func(c *nftables.Conn) error {
			elements, err := c.GetSetElements(&nftables.Set{Table: set.Table, Name: set.Name})
			for _, e := range elements {
				ip, _ := netip.AddrFromSlice(e.Key) // an invalid one differs
				has = append(has, ip)
			}
			return err
		})
		matches = matches && err == nil && slices.Equal(sortedAddrs(has), want)
	}
	return matches
}

func sortedAddrs(list []netip.Addr) []netip.Addr {
	return slices.SortedFunc(slices.Values(list), netip.Addr.Compare)
}

func (f *packetFilter) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.conn.Close()
}
