package onlink

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
)

// AddressConflict probes the network for the addresses of the VRRP instances in Desired, and describes the first one that
// belongs to another host. It returns nil if there is none, or if that cannot be determined.
func (d Director) AddressConflict(ctx context.Context) error {
	holders, _ := d.Holders(ctx) // a failed probe is not a conflict

	// For an address in another subnet, the reply may come from a router's proxy ARP.
	i := slices.IndexFunc(holders, func(h Holder) bool { return d.onLink(h.Address) })
	if i < 0 || HasActivePeer(ctx, d.Desired.VRRPInstances[holders[i].Instance]) {
		return nil
	}
	return fmt.Errorf("another host (%s) already has %s", holders[i].MAC, holders[i].Address)
}

// onLink reports whether an address is in the subnet of one of this host's addresses.
func (d Director) onLink(address netip.Addr) bool {
	for _, i := range d.Interfaces {
		if slices.ContainsFunc(i.Addresses, func(p netip.Prefix) bool { return p.Contains(address) }) {
			return true
		}
	}
	return false
}
