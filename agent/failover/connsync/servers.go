package connsync

import (
	"maps"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Destination is the real server of a sync record. The kernel finds the service by the mark, if there is one.
type Destination struct {
	Server netip.AddrPort
	Method spec.ForwardingMethod
	Mark   uint32
	// Translated means that the server sees another source than the client.
	Translated bool
}

// Servers looks up the real server of a connection. The port of server is the one in the forwarded packets.
type Servers func(protocol byte, virtual, server netip.AddrPort) (_ Destination, found bool)

// ServersOf returns the lookup for a configuration. A connection does not show its firewall mark, so the first such
// service with the server counts.
func ServersOf(d spec.Desired) Servers {
	index := d.IndexServices()
	marked := map[netip.Addr][]Destination{}
	for _, name := range slices.Sorted(maps.Keys(d.VirtualServers)) {
		v := d.VirtualServers[name]
		if v.FirewallMark == 0 {
			continue
		}
		for at, server := range d.RealServers[name] {
			marked[at.Addr()] = append(marked[at.Addr()], Destination{Server: at, Method: server.Method(&v), Mark: v.Mark()})
		}
	}

	return func(protocol byte, virtual, server netip.AddrPort) (Destination, bool) {
		if name, exists := index.Find(protocolNames[protocol], virtual); exists {
			v := d.VirtualServers[name]
			if method, found := methodOf(d, name, server); found {
				return Destination{Server: server, Method: method, Mark: v.Mark(), Translated: v.SourceNAT != nil}, true
			}
		}

		for _, to := range marked[server.Addr()] {
			if to.Server.Port() == 0 || to.Server == server {
				return Destination{Server: server, Method: to.Method, Mark: to.Mark}, true
			}
		}
		return Destination{}, false
	}
}

var protocolNames = [256]spec.Protocol{unix.IPPROTO_TCP: spec.TCP, unix.IPPROTO_UDP: spec.UDP, unix.IPPROTO_SCTP: spec.SCTP}

// Sources looks up the source address that a nat server sees. It is invalid if the connection has no conntrack entry.
type Sources func(protocol byte, client, virtual netip.AddrPort) netip.Addr

// SourcesOf returns the lookup for a configuration, or nil if it would find nothing. tracksAll means that net.ipv4.vs.conntrack is on.
func SourcesOf(d spec.Desired, tracksAll bool) Sources {
	hasNAT := false
	sources := map[string]netip.Addr{}
	for name, v := range d.VirtualServers {
		sources[name] = v.SourceAddress()
		hasNAT = hasNAT || v.SourceNAT != nil || len(recommended.NATServers(d, name)) > 0
	}
	if !hasNAT {
		return nil
	}

	index := d.IndexServices()
	return func(protocol byte, client, virtual netip.AddrPort) netip.Addr {
		name, _ := index.Find(protocolNames[protocol], virtual)

		// An SCTP entry needs its verification tags, which no record has.
		if keepsClient := !sources[name].IsValid(); keepsClient && tracksAll && protocol != unix.IPPROTO_SCTP {
			return client.Addr()
		}
		return sources[name]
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
		if v.Protocol != spec.TCP || mayBeLocal(d, name, own) {
			continue
		}

		for _, ports := range v.Ports() {
			// A range would need an XFRM policy for each port.
			if ports.First == ports.Last {
				services = append(services, netip.AddrPortFrom(v.Address, ports.First))
			}
		}
	}

	return services
}

// OnlyBalancing returns the VRRP instances whose connections another director can continue: their sync group has virtual servers, all
// of which are synced and end on other hosts, and it shows no sign of a service on the directors.
func OnlyBalancing(d spec.Desired, facts recommended.Facts) map[string]bool {
	isSynced := syncTest(d)
	balanced, tiedToHost := map[netip.Addr]bool{}, map[netip.Addr]bool{}
	for name, v := range d.VirtualServers {
		if isSynced(v) && !mayBeLocal(d, name, facts.Addresses) {
			balanced[v.Address] = true
		} else if v.TracksConnections() {
			tiedToHost[v.Address] = true
		}
	}

	// A firewall mark has no address, and may match any VIP.
	if tiedToHost[netip.Addr{}] {
		return nil
	}

	all := map[string]bool{}
	for name := range d.VRRPInstances {
		group := d.GroupOf(name)
		service := recommended.LocalServiceOf(d, group, facts)

		balances, needsHost := false, service.Tracked || service.Undecided
		for _, member := range group {
			v := d.VRRPInstances[member]
			needsHost = needsHost || len(v.ServicePorts) > 0
			for _, vip := range v.VIPs() {
				balances, needsHost = balances || balanced[vip], needsHost || tiedToHost[vip]
			}
		}
		all[name] = balances && !needsHost
	}
	return all
}

// mayBeLocal reports whether a socket of this host may receive the packets of a service.
func mayBeLocal(d spec.Desired, service string, own []netip.Addr) bool {
	v := d.VirtualServers[service]
	isLocal := func(a netip.Addr) bool { return a.IsLoopback() || a == v.Address || slices.Contains(own, a) }

	hasLocalSorryServer := v.SorryServer != nil && isLocal(v.SorryServer.Address)
	if v.Follow != "" || hasLocalSorryServer {
		return true
	}

	for at := range d.RealServers[service] {
		if isLocal(at.Addr()) {
			return true
		}
	}
	for at := range d.Drains[service] {
		if isLocal(at.Addr()) {
			return true
		}
	}
	return false
}
