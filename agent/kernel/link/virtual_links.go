package link

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// virtualLinks tracks the virtual links that the agent has created or is about to create.
type virtualLinks struct {
	ledger LedgerOf[spec.VirtualLink]

	mu   sync.Mutex
	ours map[string]spec.VirtualLink // by name
	// standby has the addresses that were added to links on standby.
	standby map[string]standbyAddresses
	// standingBy has the index of each link that was taken out of service.
	standingBy map[string]int
}

// standbyAddresses has the index, because another link may get the name.
type standbyAddresses struct {
	index     int
	addresses []netip.Prefix
}

func readVirtualLinks(ledger LedgerOf[spec.VirtualLink]) (*virtualLinks, error) {
	entries, err := ledger.Entries()
	if err != nil {
		return nil, fmt.Errorf("read the list of managed interfaces: %w", err)
	}

	v := &virtualLinks{
		ledger:     ledger,
		ours:       map[string]spec.VirtualLink{},
		standby:    map[string]standbyAddresses{},
		standingBy: map[string]int{},
	}
	for _, l := range entries {
		v.ours[l.Name] = l
	}
	return v, nil
}

// recognize finds virtual links of an agent whose ledger was lost. They have the name and MAC that we would give them,
// and addresses with an agent's mark.
func (v *virtualLinks) recognize(all []netlink.Link, marked func(netlink.Link) bool) {
	names := map[int]string{}
	for _, l := range all {
		names[l.Attrs().Index] = l.Attrs().Name
	}

	for _, l := range all {
		mac := l.Attrs().HardwareAddr
		if l.Type() != "macvlan" || len(mac) != 6 {
			continue
		}

		for _, family := range []spec.Family{spec.IPv4, spec.IPv6} {
			ours := spec.VirtualLinkOf(names[l.Attrs().ParentIndex], int(mac[5]), family)
			if ours.Name == l.Attrs().Name && ours.MAC == mac.String() && marked(l) {
				v.mu.Lock()
				v.ours[ours.Name] = ours
				v.mu.Unlock()
			}
		}
	}
}

// isOurName reports whether a link of ours may have this name.
func (v *virtualLinks) isOurName(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	_, ok := v.ours[name]
	return ok
}

// isOurs reports whether an interface is one of our links, and not another one with its name.
func (v *virtualLinks) isOurs(l netlink.Link) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	ours, ok := v.ours[l.Attrs().Name]
	return ok && l.Type() == "macvlan" && l.Attrs().HardwareAddr.String() == ours.MAC
}

func (v *virtualLinks) record(l spec.VirtualLink) error {
	if err := v.ledger.Record(l); err != nil {
		return fmt.Errorf("record interface %s as managed: %w", l.Name, err)
	}

	v.mu.Lock()
	defer v.mu.Unlock()
	v.ours[l.Name] = l
	return nil
}

func (v *virtualLinks) forget(l spec.VirtualLink) error {
	v.mu.Lock()
	delete(v.ours, l.Name)
	delete(v.standby, l.Name)
	delete(v.standingBy, l.Name)
	v.mu.Unlock()

	if err := v.ledger.Forget(l); err != nil {
		return fmt.Errorf("delete the record of removed interface %s: %w", l.Name, err)
	}
	return nil
}

// others returns our links that are not listed, sorted by name.
func (v *virtualLinks) others(links []spec.VirtualLink) (all []spec.VirtualLink) {
	v.mu.Lock()
	defer v.mu.Unlock()

	for _, l := range v.ours {
		if !slices.Contains(links, l) {
			all = append(all, l)
		}
	}
	slices.SortFunc(all, func(a, b spec.VirtualLink) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// hasStandby reports whether exactly these addresses were added to the link.
func (v *virtualLinks) hasStandby(name string, index int, addresses []netip.Prefix) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	f := v.standby[name]
	return f.index == index && slices.Equal(f.addresses, addresses)
}

// setStandby records which addresses were added to the link.
func (v *virtualLinks) setStandby(name string, index int, addresses []netip.Prefix) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.standby[name] = standbyAddresses{index, addresses}
}

// setStandingBy records that a link was taken out of service. An index of 0 means that it was put back.
func (v *virtualLinks) setStandingBy(name string, index int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.standingBy[name] = index
}

// isStandingBy reports whether a link was taken out of service and not put back.
func (v *virtualLinks) isStandingBy(name string, index int) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.standingBy[name] == index
}
