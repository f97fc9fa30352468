package spec

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// A director that is also a real server receives packets for the VIP from the active director. If the service is in its own
// table, it balances them a second time, and some return to the sender. A virtual server that follows a VRRP instance avoids
// this loop. So does the forwarding method nat, because it rewrites the address.

// InstanceVIPs returns the set of all addresses of the VRRP instances.
func (d Desired) InstanceVIPs() map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	for _, v := range d.VRRPInstances {
		for _, vip := range v.VIPs() {
			all[vip] = true
		}
	}
	return all
}

// OwnAddresses returns the addresses that identify a host on the network, which excludes VIPs and loopback and
// link-local addresses.
func (d Desired) OwnAddresses(interfaces map[string]NetworkInterface) []netip.Addr {
	virtual := d.InstanceVIPs()
	for _, v := range d.VirtualServers {
		virtual[v.Address] = true
	}

	var own []netip.Addr
	for _, i := range interfaces {
		for _, p := range i.Addresses {
			if a := p.Addr(); !virtual[a] && !a.IsLoopback() && !a.IsLinkLocalUnicast() {
				own = append(own, a)
			}
		}
	}

	slices.SortFunc(own, netip.Addr.Compare)
	return slices.Compact(own)
}

// Followers returns the virtual servers that follow a VRRP instance, in order.
func (d Desired) Followers(instance string) []string {
	var names []string
	for name, v := range d.VirtualServers {
		if v.Follow == instance {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (d Desired) instanceInUse(name string) error {
	if followers := d.Followers(name); len(followers) > 0 {
		return fmt.Errorf("virtual server %s follows VRRP instance %q and would be removed from the IPVS table permanently: change or "+
			"remove its follow first", strings.Join(followers, ", "), name)
	}
	return nil
}

// ReturnsTo returns those of the real servers that are a director with these addresses, and to which packets go
// unchanged. A virtual server that follows a VRRP instance has none.
func (v *VirtualServer) ReturnsTo(own []netip.Addr, servers map[netip.AddrPort]RealServer) []netip.AddrPort {
	if v.Follow != "" || len(own) == 0 {
		return nil
	}

	var found []netip.AddrPort
	for address, server := range servers {
		if server.Method(v) != NAT && slices.Contains(own, address.Addr()) {
			found = append(found, address)
		}
	}
	slices.SortFunc(found, netip.AddrPort.Compare)
	return found
}

// ForwardsTo reports whether a virtual server sends packets unchanged to the director with these addresses. A server that is being
// removed counts, because it still gets those of its open connections.
func (d Desired) ForwardsTo(virtualServer string, own []netip.Addr) bool {
	v := d.VirtualServers[virtualServer]
	isOwn := func(at netip.AddrPort, server RealServer) bool {
		return server.Method(&v) != NAT && slices.Contains(own, at.Addr())
	}

	for at, server := range d.RealServers[virtualServer] {
		if isOwn(at, server) {
			return true
		}
	}
	for at, drain := range d.Drains[virtualServer] {
		if drain.Removes() && isOwn(at, *drain.Server) {
			return true
		}
	}
	return false
}

// MayLoop reports whether LoopWarnings could report anything, whatever the director's addresses.
func (d Desired) MayLoop(virtualServer string) bool {
	return d.VirtualServers[virtualServer].Follow == "" && len(d.RealServers[virtualServer]) > 0 && len(d.VRRPInstances) > 0
}

// LoopWarnings reports that connections to a virtual server may loop between directors, as seen by the director with
// these addresses. A director whose VRRP instances lack the VIP gets no warning, because it may be the only one.
func (d Desired) LoopWarnings(virtualServer string, own []netip.Addr) Warnings {
	v := d.VirtualServers[virtualServer]
	servers := v.ReturnsTo(own, d.RealServers[virtualServer])
	if len(servers) == 0 {
		return nil
	}

	for _, name := range slices.Sorted(maps.Keys(d.VRRPInstances)) {
		if instance := d.VRRPInstances[name]; v.FirewallMark != 0 || instance.has(v.Address) {
			return Warnings{loopWarning(virtualServer, servers, name)}
		}
	}
	return nil
}

func loopWarning(virtualServer string, servers []netip.AddrPort, instance string) Warning {
	return Warning{
		Code: WarningForwardingLoop, Object: KindVirtualServer.Named(virtualServer),
		Message: fmt.Sprintf("real server %s is this director itself: while another director is active, this one balances forwarded "+
			"connections a second time, and some of them loop", Join(servers, ", ")),
		Fix: fmt.Sprintf("set follow = %q on the virtual server", instance),
	}
}
