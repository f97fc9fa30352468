package onlink

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// AddressConflict probes the network for the addresses of the VRRP instances in Desired, and describes the first one that
// belongs to another host. It returns nil if there is none, or if that cannot be determined. It needs the interfaces in
// Status.Facts.
func AddressConflict(ctx context.Context, d *Director) error {
	holders, _ := d.findHolders(ctx) // a failed probe is not a conflict

	// For an address in another subnet, the reply may come from a router's proxy ARP.
	i := slices.IndexFunc(holders, func(h holder) bool { return d.onLink(h.address) })
	if i < 0 || HasActivePeer(ctx, d.Desired.VRRPInstances[holders[i].instance]) {
		return nil
	}
	return fmt.Errorf("another host (%s) already has %s", holders[i].mac, holders[i].address)
}

// onLink reports whether an address is in the subnet of one of this host's addresses.
func (d *Director) onLink(address netip.Addr) bool {
	for _, i := range d.Status.Facts.Interfaces {
		if slices.ContainsFunc(i.Addresses, func(p netip.Prefix) bool { return p.Contains(address) }) {
			return true
		}
	}
	return false
}

// HasActivePeer reports whether another router sends adverts for an instance, and so may hold its addresses. It also returns
// true if that cannot be determined, because a failed probe is not a conflict.
func HasActivePeer(ctx context.Context, v spec.VRRPInstance) bool {
	i, err := net.InterfaceByName(v.Interface)
	if err != nil {
		return true
	}

	found := false
	listening := min(maxListening, 2*v.AdvertisementInterval.Std())
	err = receiveAdverts(ctx, v.Family(), listening, func(key advertKey) bool {
		found = key == advertKey{i.Index, v.VirtualRouterID}
		return found
	})
	return found || err != nil
}
