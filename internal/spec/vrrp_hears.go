package spec

import (
	"net/netip"
	"slices"
)

// Hears reports whether a director with this instance accepts the adverts of a director with the other one, if both are on
// the same network. Two directors that reject each other's adverts are both active. Passwords are compared by
// auth_pass_version and keys by ID, since responses omit secrets.
//
// The address list can change on one director at a time, as long as one address stays. Directors with no address in common
// are different virtual routers (SameVirtualRouter).
func (v *VRRPInstance) Hears(o *VRRPInstance) bool {
	if v.VirtualRouterID != o.VirtualRouterID || v.Family() != o.Family() || v.Version != o.Version {
		return false
	}

	// Version 2 discards an advert with a different interval or password (RFC 3768 §7.1).
	sameV2Settings := v.AdvertisementInterval == o.AdvertisementInterval && v.AuthPassVersion == o.AuthPassVersion
	if v.Version == VRRPv2 && !sameV2Settings {
		return false
	}

	if v.Unicasts() != o.Unicasts() || !v.AuthHMAC.accepts(o.AuthHMAC) {
		return false
	}

	// Another virtual router with the same ID is ignored, unless the two would use the same virtual MAC.
	if !v.VirtualMAC && !SameVirtualRouter(v.advertised(), o.advertised()) {
		return false
	}

	if !v.Unicasts() {
		return true
	}

	acceptsSender := slices.Contains(v.UnicastPeers, o.UnicastSource)
	isRecipient := slices.Contains(o.UnicastPeers, v.UnicastSource)
	return acceptsSender && isRecipient && o.UnicastTTL >= v.MinimumTTL()
}

// SameVirtualRouter reports whether adverts with one virtual_router_id and these addresses belong to one virtual router:
// they have an address in common, or neither has any. Otherwise two networks happen to use the same id, and the state of one
// implies nothing about the addresses of the other.
//
// IPv6 link-local addresses count only where a list has no others. Many virtual routers have fe80::VRID, so two with
// the same id have it in common.
func SameVirtualRouter(a, b []netip.Addr) bool {
	if len(a) == 0 && len(b) == 0 {
		return true
	}

	linkLocalCounts := !slices.ContainsFunc(a, isUnique) || !slices.ContainsFunc(b, isUnique)
	return slices.ContainsFunc(a, func(address netip.Addr) bool {
		counts := linkLocalCounts || isUnique(address)
		return counts && slices.Contains(b, address)
	})
}

// isUnique reports whether an address can be assumed to be unique to one virtual router.
func isUnique(a netip.Addr) bool { return !a.Is6() || !a.IsLinkLocalUnicast() }

// advertised are the addresses that adverts carry.
func (v *VRRPInstance) advertised() []netip.Addr {
	all := make([]netip.Addr, len(v.VirtualAddresses))
	for i, p := range v.VirtualAddresses {
		all[i] = p.Addr()
	}
	return all
}

// VIPs returns the virtual and the excluded addresses, sorted.
func (v VRRPInstance) VIPs() []netip.Addr {
	all := v.advertised()
	for _, x := range v.ExcludedAddresses {
		all = append(all, x.Address.Addr())
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Compact(all)
}
