package overview

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// place is where a VIP is.
type place struct {
	// holders are the reachable directors that have it, sorted.
	holders []string
	// router is the address of the active router that a backup follows.
	router string
}

func (p place) with(other place) place {
	holders := slices.Sorted(slices.Values(slices.Concat(p.holders, other.holders)))
	return place{slices.Compact(holders), cmp.Or(p.router, other.router)}
}

// locateVIPs returns the place and the addresses of each VRRP instance and anycast address.
func locateVIPs(c spec.Cluster) (map[spec.Subject]place, map[spec.Subject][]netip.Addr) {
	places, addresses := map[spec.Subject]place{}, map[spec.Subject][]netip.Addr{}
	// A director that resigns, or announces a last resort, has the clients only if no other one does.
	fallbacks := map[spec.Subject]place{}

	for _, d := range c.Reachable() {
		here := place{holders: []string{d.Name}}
		for name, v := range d.Status.VRRPInstances {
			object := spec.KindVRRPInstance.Named(name)
			for _, prefix := range v.VirtualAddresses {
				addresses[object] = append(addresses[object], prefix.Addr())
			}

			switch {
			case v.State == spec.InstanceActive:
				places[object] = places[object].with(here)
			case v.Resigning:
				fallbacks[object] = fallbacks[object].with(here)
			case v.State == spec.InstanceBackup:
				fallbacks[object] = fallbacks[object].with(place{router: v.ActiveRouter})
			}
		}

		for name, a := range d.Status.AnycastAddresses {
			object := spec.KindAnycastAddress.Named(name)
			addresses[object] = append(addresses[object], a.Addresses...)

			switch a.State {
			case spec.AnycastAdvertised:
				places[object] = places[object].with(here)
			case spec.AnycastLastResort:
				fallbacks[object] = fallbacks[object].with(here)
			}
		}
	}

	for object := range addresses {
		if _, isHeld := places[object]; !isHeld {
			places[object] = fallbacks[object]
		}
	}
	return places, addresses
}

func placesByAddress(places map[spec.Subject]place, addresses map[spec.Subject][]netip.Addr) map[netip.Addr]place {
	byAddress := map[netip.Addr]place{}
	for object, p := range places {
		for _, address := range addresses[object] {
			byAddress[address] = byAddress[address].with(p)
		}
	}
	return byAddress
}

// locateService returns the VIP of a virtual server, and its place. A firewall mark has no VIP, and other software may manage
// one. Then the traffic is on the directors that run the service, and among those, on the ones that hold any VIP.
func locateService(c spec.Cluster, name string, vips map[netip.Addr]place) (netip.Addr, place) {
	var address netip.Addr
	var running, holding place

	for _, d := range c.Reachable() {
		service, has := d.Status.VirtualServers[name]
		if !has {
			continue
		}
		address = service.Identity.Address
		if p, isManaged := vips[address]; isManaged {
			return address, p
		}

		if service.AddressMissing || service.Standby != "" {
			continue
		}
		here := place{holders: []string{d.Name}}
		running = running.with(here)
		for _, p := range vips {
			if slices.Contains(p.holders, d.Name) {
				holding = holding.with(here)
				break
			}
		}
	}

	if len(holding.holders) > 0 {
		return address, holding
	}
	return address, running
}

// listOf joins the names of directors: "d1 and d2".
func listOf(names []string) string {
	if len(names) == 2 {
		return names[0] + " and " + names[1]
	}
	return spec.FirstFew(names)
}
