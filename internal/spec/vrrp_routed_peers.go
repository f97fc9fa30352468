package spec

import (
	"fmt"
	"net/netip"
	"slices"
)

// RoutedPeerWarnings reports a unicast peer outside the subnets of the instance's interface, whose adverts the default
// minimum TTL would drop. It is not an error, because some clouds route between hosts without lowering the TTL.
func (v *VRRPInstance) RoutedPeerWarnings(subnets []netip.Prefix) Warnings {
	if len(subnets) == 0 || v.UnicastMinimumTTL != 0 {
		return nil
	}
	for _, peer := range v.UnicastPeers {
		if peer.IsLinkLocalUnicast() || slices.ContainsFunc(subnets, func(p netip.Prefix) bool { return p.Contains(peer) }) {
			continue
		}
		return Warnings{{
			Code: WarningUnicastPeerRouted, Pointer: "/unicast_minimum_ttl",
			Message: fmt.Sprintf("the peer %s is in no subnet of %s. If a router lowers the TTL of its adverts, they are "+
				"dropped and both directors become active", peer, v.Interface),
			Fix: fmt.Sprintf("set unicast_minimum_ttl to %d minus the number of routers between the directors", v.UnicastTTL),
		}}
	}
	return nil
}
