package connsync

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Destination is what a sync record says about a real server. The kernel finds the service by the mark, if there is one.
type Destination struct {
	Server netip.AddrPort
	Method spec.ForwardingMethod
	Mark   uint32
}

// Servers looks up the real server of a connection. The port of server is the one in the forwarded packets.
type Servers func(protocol byte, virtual, server netip.AddrPort) (_ Destination, found bool)

// ServersOf returns the lookup for a configuration. A connection does not show its firewall mark, so the first such
// service with the server counts.
func ServersOf(d spec.Desired) Servers {
	type endpoint struct {
		protocol byte
		at       netip.AddrPort
	}
	names, marked := map[endpoint]string{}, map[netip.Addr][]Destination{}
	for _, name := range slices.Sorted(maps.Keys(d.VirtualServers)) {
		v := d.VirtualServers[name]
		if v.FirewallMark == 0 {
			names[endpoint{protocols[strings.ToUpper(string(v.Protocol))], netip.AddrPortFrom(v.Address, uint16(v.Port))}] = name
			continue
		}
		for at, server := range d.RealServers[name] {
			marked[at.Addr()] = append(marked[at.Addr()], Destination{at, server.Method(&v), uint32(v.FirewallMark)})
		}
	}
	return func(protocol byte, virtual, server netip.AddrPort) (Destination, bool) {
		for _, port := range []uint16{virtual.Port(), 0} {
			name, exists := names[endpoint{protocol, netip.AddrPortFrom(virtual.Addr(), port)}]
			if method, found := methodOf(d, name, server); exists && found {
				return Destination{Server: server, Method: method}, true
			}
		}
		for _, to := range marked[server.Addr()] {
			if to.Server.Port() == 0 || to.Server == server {
				return Destination{server, to.Method, to.Mark}, true
			}
		}
		return Destination{}, false
	}
}

// methodOf returns the forwarding method of a server, also of one that drains or takes all ports.
func methodOf(d spec.Desired, service string, at netip.AddrPort) (_ spec.ForwardingMethod, found bool) {
	v := d.VirtualServers[service]
	for _, key := range []netip.AddrPort{at, netip.AddrPortFrom(at.Addr(), 0)} {
		if server, ok := d.RealServers[service][key]; ok {
			return server.Method(&v), true
		}
		if drain := d.Drains[service][key]; drain.Removes() {
			return drain.Server.Method(&v), true
		}
		if v.SorryServer != nil && v.SorryServer.AddrPort() == key {
			sorry := spec.RealServer{ForwardingMethod: v.SorryServer.ForwardingMethod}
			return sorry.Method(&v), true
		}
	}
	return "", false
}

// RemoteServices returns the TCP services whose packets never belong to a socket of this host, which has these addresses.
func RemoteServices(d spec.Desired, own []netip.Addr) (services []netip.AddrPort) {
	for name, v := range d.VirtualServers {
		isLocal := func(a netip.Addr) bool { return a.IsLoopback() || a == v.Address || slices.Contains(own, a) }
		local := v.Follow != "" || v.SorryServer != nil && isLocal(v.SorryServer.Address)
		for at := range d.RealServers[name] {
			local = local || isLocal(at.Addr())
		}
		for at := range d.Drains[name] {
			local = local || isLocal(at.Addr())
		}
		if !local && v.FirewallMark == 0 && v.Protocol == spec.TCP && v.Port != 0 {
			services = append(services, netip.AddrPortFrom(v.Address, uint16(v.Port)))
		}
	}
	return services
}
