package link

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"

	"github.com/vishvananda/netlink"
)

// device manages the addresses of interfaces, in the kernel or in memory.
type device interface {
	// addresses returns all addresses of an interface, or none if it does not exist. See retryInterrupted.
	addresses(iface string) ([]address, error)
	// hasAddress reports whether an interface has an address, with any prefix length.
	hasAddress(iface string, ip netip.Addr) bool
	// markedAddresses returns the addresses that agents have added to any interface, as far as the kernel knows.
	markedAddresses() ([]ClaimedAddress, error)
	// mark marks existing addresses as added by an agent.
	mark(iface string, addresses []netip.Prefix) error
	// add adds addresses and returns those that were new. It continues after a failure.
	add(iface string, addresses []netip.Prefix) (added []netip.Prefix, err error)
	// remove removes addresses and returns those that are now absent, including any that already were.
	remove(iface string, addresses []netip.Prefix) (gone []netip.Prefix, err error)
	// preferOwnAddresses keeps the host's outgoing connections from using a VIP as their source.
	preferOwnAddresses(iface string, ours func(netip.Prefix) bool) error
}

// claims tracks the agent's addresses for Kernel and Memory. It adds and removes only addresses that are in its ledger, or
// that have an agent's mark.
//
// An address is recorded in the ledger before it is first added, and forgotten only after it has been removed. After a
// crash at any point, the ledger therefore covers every address that the agent may have left.
type claims struct {
	device device
	ledger Ledger

	// ledgerMu protects the ledger. Lock it before mu.
	ledgerMu longlock.Mutex
	// mu protects the device. It is never held while writing to disk, because a takeover must not wait for that.
	mu sync.Mutex
	// claimed is a copy of the ledger.
	claimed map[ClaimedAddress]bool
	// foundMarked is set after the scan for marked addresses that are missing from the ledger.
	foundMarked bool
}

func readClaims(d device, l Ledger) (*claims, error) {
	entries, err := l.Entries()
	if err != nil {
		return nil, fmt.Errorf("read the list of managed addresses: %w", err)
	}

	c := &claims{device: d, ledger: l, claimed: map[ClaimedAddress]bool{}}
	for _, claim := range entries {
		c.claimed[claim] = true
	}
	c.markAll()
	return c, nil
}

// markAll marks claimed addresses that earlier versions have added without a mark. The mark only matters if the ledger
// is lost.
func (c *claims) markAll() {
	interfaces := map[string]bool{}
	for claim := range c.claimed {
		interfaces[claim.Interface] = true
	}

	for iface := range interfaces {
		present, _ := c.device.addresses(iface)
		present = slices.DeleteFunc(present, func(a address) bool {
			return a.marked || !c.claimed[ClaimedAddress{iface, a.prefix}]
		})
		if len(present) > 0 {
			_ = c.device.mark(iface, prefixesOf(present))
		}
	}
}

// Claim records on disk that these addresses may be added to the interface and removed from it. An existing address without
// a claim belongs to the host. If one is listed, Claim claims nothing and returns an error. A repeated claim writes
// nothing.
func (c *claims) Claim(iface string, addresses []netip.Prefix) error {
	return c.claim(iface, addresses, func(_, own []netip.Prefix) ([]netip.Prefix, error) {
		return nil, fmt.Errorf(
			"%s is an address of %s itself: use an unused address, or priority 255 here%s",
			own[0].Addr(),
			iface,
			c.removalAdvice(iface, own[0].Addr()),
		)
	})
}

// ClaimForOwner claims only the addresses that the host does not have yet. The host's own addresses stay unclaimed, so they
// are never removed.
func (c *claims) ClaimForOwner(iface string, addresses []netip.Prefix) error {
	return c.claim(iface, addresses, func(fresh, own []netip.Prefix) ([]netip.Prefix, error) {
		return sets.Difference(fresh, own), nil
	})
}

// claim claims addresses that are not claimed yet. If the host has some of them, decide returns which to claim.
func (c *claims) claim(
	iface string,
	addresses []netip.Prefix,
	decide func(fresh, own []netip.Prefix) ([]netip.Prefix, error),
) error {
	c.ledgerMu.Lock()
	defer c.ledgerMu.Unlock()

	fresh := c.unclaimed(iface, addresses)
	if len(fresh) == 0 {
		return nil
	}

	own, err := c.ownAddresses(iface, fresh)
	if err != nil {
		return err
	}
	if len(own) > 0 {
		fresh, err = decide(fresh, own)
		if len(fresh) == 0 {
			return err
		}
	}

	entries := claimsOn(iface, fresh)
	if err := c.ledger.Record(entries...); err != nil {
		return fmt.Errorf("record the addresses on %s as managed: %w", iface, err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, claim := range entries {
		c.claimed[claim] = true
	}
	return nil
}

// unclaimed returns the addresses without a claim.
func (c *claims) unclaimed(iface string, addresses []netip.Prefix) []netip.Prefix {
	c.mu.Lock()
	defer c.mu.Unlock()

	var fresh []netip.Prefix
	for _, p := range addresses {
		if !c.claimed[ClaimedAddress{iface, p}] {
			fresh = append(fresh, p)
		}
	}
	return fresh
}

// ownAddresses returns the addresses that the interface has without a claim, whatever their prefix length.
func (c *claims) ownAddresses(iface string, addresses []netip.Prefix) ([]netip.Prefix, error) {
	present, err := c.device.addresses(iface)
	interrupted := errors.Is(err, netlink.ErrDumpInterrupted)
	if err != nil && !interrupted {
		return nil, fmt.Errorf("list the addresses of %s: %w", iface, err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	hostOwned := map[netip.Addr]bool{} // whether each listed address belongs to the host
	for _, a := range present {
		ip := a.prefix.Addr()
		addedByAgent := a.marked || c.claimed[ClaimedAddress{iface, a.prefix}]
		hostOwned[ip] = hostOwned[ip] || !addedByAgent
	}

	var own []netip.Prefix
	for _, p := range addresses {
		// An interrupted list may lack an address that exists.
		isOwn, listed := hostOwned[p.Addr()]
		if !listed && interrupted {
			isOwn = c.device.hasAddress(iface, p.Addr())
		}
		if isOwn {
			own = append(own, p)
		}
	}
	return own, nil
}

// removalAdvice explains how to remove an address that keepalived, or an agent without marks, may have left on the
// interface. It returns "" if the interface has no other host address, because removing the last one could disconnect the
// host.
func (c *claims) removalAdvice(iface string, ip netip.Addr) string {
	present, _ := c.device.addresses(iface)
	present = slices.DeleteFunc(present, func(a address) bool {
		return a.prefix.Addr().Is4() != ip.Is4() || a.prefix.Addr().IsLinkLocalUnicast() || c.ours(iface, a)
	})
	at := slices.IndexFunc(present, func(a address) bool { return a.prefix.Addr() == ip })
	if at < 0 || len(present) == 1 {
		return ""
	}

	remove := fmt.Sprintf("ip address del %s dev %s", present[at].prefix, iface)
	if ip.Is4() {
		// Without promote_secondaries, the other addresses of the subnet would be removed too.
		remove = fmt.Sprintf("sysctl -w net.ipv4.conf.%s.promote_secondaries=1 && %s", strings.ReplaceAll(iface, ".", "/"), remove)
	}
	return "; if it is not the host's own, but was left by keepalived or by an agent that lost its state, remove it: " + remove
}

// Retain removes all claimed addresses that are not listed, and their claims. The first call also removes addresses of
// an agent whose ledger was lost.
func (c *claims) Retain(addresses map[string][]netip.Prefix) error {
	c.ledgerMu.Lock()
	defer c.ledgerMu.Unlock()

	gone, err := c.removeOthers(addresses)
	if len(gone) == 0 {
		return err
	}

	if bad := c.ledger.Forget(gone...); bad != nil {
		err = errors.Join(err, fmt.Errorf("delete the records of removed addresses: %w", bad))
	}
	return err
}

func (c *claims) removeOthers(addresses map[string][]netip.Prefix) (gone []ClaimedAddress, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	wanted := make(map[ClaimedAddress]bool, len(c.claimed))
	for iface, prefixes := range addresses {
		for _, p := range prefixes {
			wanted[ClaimedAddress{iface, p}] = true
		}
	}
	others := map[ClaimedAddress]bool{}
	for claim := range c.claimed {
		if !wanted[claim] {
			others[claim] = true
		}
	}

	// If an earlier agent's ledger was lost, only the marks identify its addresses.
	var errs []error
	if !c.foundMarked {
		marked, err := c.device.markedAddresses()
		errs = append(errs, err)
		c.foundMarked = err == nil
		for _, claim := range marked {
			if !wanted[claim] {
				others[claim] = true
			}
		}
	}

	byInterface := map[string][]netip.Prefix{}
	for _, claim := range sorted(others) {
		byInterface[claim.Interface] = append(byInterface[claim.Interface], claim.Prefix)
	}

	for _, iface := range slices.Sorted(maps.Keys(byInterface)) {
		removed, err := c.device.remove(iface, byInterface[iface])
		errs = append(errs, err)
		for _, claim := range claimsOn(iface, removed) {
			delete(c.claimed, claim)
			gone = append(gone, claim)
		}
	}
	return gone, errors.Join(errs...)
}

// Present returns the claimed addresses that are on their interfaces.
func (c *claims) Present() ([]ClaimedAddress, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var present []ClaimedAddress
	for _, claim := range sorted(c.claimed) {
		all, err := c.device.addresses(claim.Interface)
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", claim.Interface, err)
		}
		if slices.ContainsFunc(all, func(a address) bool { return a.prefix == claim.Prefix }) {
			present = append(present, claim)
		}
	}
	return present, nil
}

func sorted(addresses map[ClaimedAddress]bool) []ClaimedAddress {
	return slices.SortedFunc(maps.Keys(addresses), func(a, b ClaimedAddress) int {
		return cmp.Or(strings.Compare(a.Interface, b.Interface), a.Prefix.Compare(b.Prefix))
	})
}

// Ensure adds claimed addresses that are missing on the interface, and returns them. An address that is neither claimed nor
// the host's own is an error; the others are still added.
func (c *claims) Ensure(iface string, addresses []netip.Prefix) (added []netip.Prefix, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var ours []netip.Prefix
	var errs []error
	for _, p := range addresses {
		claim := ClaimedAddress{iface, p}
		if !c.claimed[claim] {
			if !c.device.hasAddress(iface, p.Addr()) {
				errs = append(errs, fmt.Errorf("add %s to %s: the address is not claimed", p, iface))
			}
			continue
		}
		ours = append(ours, p)
	}

	if len(ours) > 0 {
		added, err = c.device.add(iface, ours)
		errs = append(errs, err)
	}

	if hasSubnet(ours) || hasIPv6(ours) {
		isClaimed := func(p netip.Prefix) bool { return c.claimed[ClaimedAddress{iface, p}] }
		errs = append(errs, c.device.preferOwnAddresses(iface, isClaimed))
	}
	return added, errors.Join(errs...)
}

// Remove removes claimed addresses from the interface. It ignores addresses that are absent or unclaimed.
func (c *claims) Remove(iface string, addresses []netip.Prefix) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	var ours []netip.Prefix
	for _, p := range addresses {
		if c.claimed[ClaimedAddress{iface, p}] {
			ours = append(ours, p)
		}
	}
	if len(ours) == 0 {
		return nil
	}

	_, err := c.device.remove(iface, ours)
	return err
}

// Evict removes claimed addresses from an interface that should have none of them, regardless of their origin and prefix
// length, and returns those that it found. A claimed address never belongs to the host.
func (c *claims) Evict(iface string, addresses []netip.Prefix) (evicted []netip.Prefix, err error) {
	present, err := allowPartial(c.device.addresses(iface)) // the next call finds the rest
	if err != nil {
		return nil, fmt.Errorf("list the addresses of %s: %w", iface, err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	ours := map[netip.Addr]bool{}
	for _, p := range addresses {
		if c.claimed[ClaimedAddress{iface, p}] {
			ours[p.Addr()] = true
		}
	}

	present = slices.DeleteFunc(present, func(a address) bool { return !ours[a.prefix.Addr()] })
	if len(present) == 0 {
		return nil, nil
	}
	return c.device.remove(iface, prefixesOf(present))
}

// ours reports whether an agent has added an address.
func (c *claims) ours(iface string, a address) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return a.marked || c.claimed[ClaimedAddress{iface, a.prefix}]
}

func claimsOn(iface string, addresses []netip.Prefix) []ClaimedAddress {
	entries := make([]ClaimedAddress, len(addresses))
	for i, p := range addresses {
		entries[i] = ClaimedAddress{iface, p}
	}
	return entries
}
