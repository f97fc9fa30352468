package spec

import (
	"fmt"
	"net/netip"
	"slices"
)

// This file finds the layouts that work only with a route on another host. A director cannot see that route, so it only warns.

// OffSubnetWarnings reports a new VIP that is in no subnet of its interface, which usually means a wrong address or interface.
// subnets returns the host's own addresses on an interface.
func (d Desired) OffSubnetWarnings(v VRRPInstance, subnets func(iface string) []netip.Prefix) Warnings {
	// A gateway may have only its VIP in a subnet, and brings the routes for it.
	if len(v.VirtualRoutes) > 0 {
		return nil
	}

	addresses := v.AddressesOn()
	for _, iface := range sortedNames(addresses) {
		own := slices.DeleteFunc(slices.Clone(subnets(iface)), func(p netip.Prefix) bool { return !p.Addr().IsGlobalUnicast() || p.IsSingleIP() })
		for _, vip := range addresses[iface] {
			mayBeRoutedByHook := vip.IsSingleIP() && len(v.Notify) > 0
			needsSubnet := len(own) > 0 && vip.Addr().IsGlobalUnicast() && !mayBeRoutedByHook
			if !needsSubnet || slices.ContainsFunc(own, vip.Overlaps) || d.SourceOf(vip.Addr()) != nil {
				continue
			}

			return Warnings{{
				Code: WarningVIPOffSubnet,
				Message: fmt.Sprintf("%s is in no subnet of %s, which has %s, so clients reach it only if the network delivers it there",
					vip.Addr(), iface, own[0].Masked()),
				Fix: "check the address and the interface",
			}}
		}
	}
	return nil
}

// LeftSubnetWarnings reports a VIP that v takes from an interface whose subnet contains it to one whose subnets do not. Clients keep
// their neighbor entries, so the mistake may show only at the next failover. subnets is that of OffSubnetWarnings.
func (d Desired) LeftSubnetWarnings(v VRRPInstance, subnets func(iface string) []netip.Prefix) (all Warnings) {
	inSubnet := func(vip netip.Addr, iface string) bool {
		return slices.ContainsFunc(subnets(iface), func(p netip.Prefix) bool { return p.Contains(vip) })
	}

	present, planned := d.vipInterfaces(), v.AddressesOn()
	for _, to := range sortedNames(planned) {
		for _, prefix := range planned[to] {
			vip := prefix.Addr()
			from, exists := present[vip]
			moves := exists && from != to
			if !moves || !inSubnet(vip, from) || inSubnet(vip, to) {
				continue
			}

			all = append(all, Warning{
				Code: WarningVIPOffSubnet,
				Message: fmt.Sprintf("%[1]s moves from %[2]s, whose subnet contains it, to %[3]s, which has no such subnet. A failover "+
					"then announces it on %[3]s, so clients on %[2]s can lose it", vip, from, to),
				Fix: "check the interface; to move only the adverts, keep the VIP on " + from + " with address_options",
			})
		}
	}
	return all
}

// vipInterfaces returns the interface of each VIP of the VRRP instances. It omits link-local ones, which can be on several.
func (d Desired) vipInterfaces() map[netip.Addr]string {
	interfaces := map[netip.Addr]string{}
	for _, v := range d.VRRPInstances {
		for iface, vips := range v.AddressesOn() {
			for _, vip := range vips {
				if vip.Addr().IsGlobalUnicast() {
					interfaces[vip.Addr()] = iface
				}
			}
		}
	}
	return interfaces
}

// ReturnRouteWarnings reports the layouts in which a service's nat servers are unlikely to respond through the director by
// themselves, unless it had such a server before. subnets returns all addresses of the host, and is called only for a service
// with that method.
func (d Desired) ReturnRouteWarnings(before Desired, service string, subnets func() []netip.Prefix) Warnings {
	if len(d.plainNATServers(service)) == 0 {
		return nil
	}
	local := slices.Clone(subnets())
	if len(local) == 0 {
		return nil
	}

	// A backup gets the subnets of the VIPs with its takeover.
	for _, v := range d.VRRPInstances {
		for _, vips := range v.AddressesOn() {
			local = append(local, vips...)
		}
	}

	return append(d.routedNATWarnings(before, service, local), d.oneArmedNATWarnings(before, service, local)...)
}

// routedNATWarnings reports the first nat server behind a router.
func (d Desired) routedNATWarnings(before Desired, service string, local []netip.Prefix) Warnings {
	isLocal := func(server netip.Addr) bool {
		return slices.ContainsFunc(local, func(p netip.Prefix) bool { return p.Contains(server) })
	}

	routed := slices.DeleteFunc(d.plainNATServers(service), isLocal)
	if len(routed) == 0 || len(slices.DeleteFunc(before.plainNATServers(service), isLocal)) > 0 {
		return nil
	}
	return Warnings{{
		Code: WarningNATServerRouted, Object: KindVirtualServer.Named(service),
		Message: fmt.Sprintf("real server %s is behind a router, so with nat its clients are served only if the return route leads "+
			"through the active director", slices.MinFunc(routed, netip.Addr.Compare)),
		Fix: "test it as a client; without such a route, set source_nat = {} in lvs_virtual_server",
	}}
}

// oneArmedNATWarnings reports the first nat server on the subnet of its VIP.
func (d Desired) oneArmedNATWarnings(before Desired, service string, local []netip.Prefix) Warnings {
	servers := d.oneArmedServers(service, local)
	if len(servers) == 0 || len(before.oneArmedServers(service, local)) > 0 {
		return nil
	}

	return Warnings{{
		Code: WarningNATOneArmed, Object: KindVirtualServer.Named(service),
		Message: fmt.Sprintf("real server %s is on the subnet of the VIP %s, so with nat a client is served only if the server's "+
			"return route to it leads through the active director. By default, a server responds directly to clients on its "+
			"subnet, and through its gateway to others", slices.MinFunc(servers, netip.Addr.Compare), d.VirtualServers[service].Address),
		Fix: "test it as a client; if it hangs, set source_nat = {} in lvs_virtual_server, or on each server route the clients through a VIP",
	}}
}

// oneArmedServers returns the plain nat servers that share one of the host's subnets with their VIP. It omits the host itself,
// whose responses need no route.
func (d Desired) oneArmedServers(service string, local []netip.Prefix) []netip.Addr {
	vip := d.VirtualServers[service].Address
	return slices.DeleteFunc(d.plainNATServers(service), func(server netip.Addr) bool {
		isHost := slices.ContainsFunc(local, func(p netip.Prefix) bool { return p.Addr() == server })
		sharesSubnet := slices.ContainsFunc(local, func(p netip.Prefix) bool { return p.Contains(vip) && p.Contains(server) })
		return isHost || !sharesSubnet
	})
}

// plainNATServers returns the nat servers of a service that respond to the clients' own addresses.
func (d Desired) plainNATServers(name string) (all []netip.Addr) {
	service := d.VirtualServers[name]
	if service.SourceNAT != nil {
		return nil
	}

	for address, server := range d.RealServers[name] {
		if server.Method(&service) == NAT {
			all = append(all, address.Addr())
		}
	}
	return all
}
