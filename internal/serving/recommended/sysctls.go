package recommended

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The names of the derived IPVS sysctls.
const (
	ExpireNodestConn        = "net.ipv4.vs.expire_nodest_conn"
	ExpireQuiescentTemplate = "net.ipv4.vs.expire_quiescent_template"
	ConnReuseMode           = "net.ipv4.vs.conn_reuse_mode"
	Conntrack               = "net.ipv4.vs.conntrack"
)

// Survey is what the virtual servers of a director need from its sysctls, or rule out. Equal surveys derive the same IPVS sysctls.
type Survey struct {
	// recommended means that some virtual server is, and plain that some is not.
	recommended, plain bool
	anycast            bool
	// removes means that a failed TCP server leaves the table without being fenced.
	removes       bool
	hasNATServers bool
	// The rest concerns the servers of recommended virtual servers.
	fences, direct, translates bool
}

// surveys has the Survey of each virtual server alone. Few of them differ, so they are combined by their distinct values.
type surveys struct {
	byName   map[string]Survey
	distinct tally[Survey]
}

func (all *surveys) set(name string, s Survey, exists bool) {
	if former, existed := all.byName[name]; existed {
		all.distinct.add(former, -1, nil)
		delete(all.byName, name)
	}
	if exists {
		all.distinct.add(s, 1, nil)
		all.byName = with(all.byName, name, s)
	}
}

func (all *surveys) combined(d spec.Desired) Survey {
	s := Survey{anycast: len(d.AnycastAddresses) > 0}
	for one := range all.distinct {
		s.recommended, s.plain, s.removes = s.recommended || one.recommended, s.plain || one.plain, s.removes || one.removes
		s.hasNATServers = s.hasNATServers || one.hasNATServers
		s.fences, s.direct, s.translates = s.fences || one.fences, s.direct || one.direct, s.translates || one.translates
	}

	if !s.recommended {
		return Survey{hasNATServers: s.hasNATServers}
	}
	return s
}

// surveyOfService takes the running form of a virtual server.
func surveyOfService(d spec.Desired, udp hashes, name string, v *spec.VirtualServer) Survey {
	s := Survey{recommended: v.Recommended, plain: !v.Recommended, hasNATServers: len(NATServers(d, name)) > 0}
	s.add(d, udp, v, spec.RealServer{})

	for _, server := range d.RealServers[name] {
		if hasOwnSettings := server.OnFailure != "" || server.DrainTimeout != nil || server.ForwardingMethod != ""; hasOwnSettings {
			s.add(d, udp, v, server)
		}
	}
	return s
}

func (s *Survey) add(d spec.Desired, udp hashes, v *spec.VirtualServer, server spec.RealServer) {
	action, _ := v.FailureAction(server)
	needsExpiry := v.Protocol == spec.UDP || v.Fences(server) || turnsExpiryOn(d, v)
	s.removes = s.removes || action == spec.Remove && !needsExpiry && !quiescesWithExpiry(d, udp, v, server)

	if v.Recommended {
		s.fences = s.fences || v.Fences(server)
		s.direct = s.direct || server.Method(v) != spec.NAT
		s.translates = s.translates || server.Method(v) == spec.NAT
	}
}

// quiescesWithExpiry reports whether a hash stops removing a failed server once ExpireNodestConn is on.
func quiescesWithExpiry(d spec.Desired, udp hashes, v *spec.VirtualServer, server spec.RealServer) bool {
	keepsPersistentClients := v.Persistence != nil && isOff(sysctlsOf(d).ExpireQuiescentTemplate)
	return mayBorrowFallback(v, udp) && v.Resolve(server).OnFailure == "" && !keepsPersistentClients
}

func isOff(setting *bool) bool { return setting != nil && !*setting }

// HasNATServers spares the callers of NATServers a look at every virtual server.
func (s Survey) HasNATServers() bool { return s.hasNATServers }

// Fences reports whether a fence needs ExpireNodestConn, which then outranks other programs' services.
func (s Survey) Fences() bool { return s.fences && !s.anycast }

// IPVSSysctls returns the sysctls of IPVS that are derived or left out. Each applies to all services of the host.
func (s Survey) IPVSSysctls() []spec.DerivedSysctl {
	if !s.recommended {
		return nil
	}

	var shared string
	if s.plain {
		shared = "a virtual server is not recommended"
	}

	nodest := spec.DerivedSysctl{
		Name: ExpireNodestConn, Value: 1, LeftOut: shared, Reason: "clients that reuse their source port would stay on a failed server",
	}
	switch {
	case s.Fences():
		nodest.LeftOut, nodest.Reason = "", "a fence resets the clients of a failed server"
	case s.anycast:
		nodest.LeftOut = "with anycast, it could end connections while the servers are reordered"
	case s.removes:
		nodest.LeftOut = "a failed TCP server is removed, so a short failure would end its idle connections"
	}

	all := []spec.DerivedSysctl{nodest, {
		Name: ExpireQuiescentTemplate, Value: 1, LeftOut: shared, Reason: "persistent clients would keep returning to a drained server",
	}}
	if s.direct {
		all = append(all, spec.DerivedSysctl{
			Name: ConnReuseMode, Value: 2, LeftOut: shared, Reason: "with dr and tunnel, IPVS does not see a server close a connection",
		})
	}
	return all
}

// DerivesForwarding reports whether a director enables the forwarding that a virtual server's nat servers need. For IPv6, that takes
// a kernel with force_forwarding. The host-wide setting turns the host into a router, so it stays the operator's decision.
func DerivesForwarding(d spec.Desired, v *spec.VirtualServer, hasForceForwarding bool) bool {
	if v.AddressFamily() == spec.IPv6 {
		return v.Recommended && hasForceForwarding && !isOff(sysctlsOf(d).IPv6Forward)
	}
	return v.Recommended && !isOff(sysctlsOf(d).IPForward)
}

// ForwardingSysctl returns the name of the setting that lets the host forward what arrives on an interface.
func ForwardingSysctl(family spec.Family, iface string) string {
	if family == spec.IPv6 {
		return interfaceSysctl(family, iface, "force_forwarding")
	}
	return interfaceSysctl(family, iface, "forwarding")
}

// IsForwardingSysctl reports whether a name is a result of ForwardingSysctl.
func IsForwardingSysctl(name string) bool { return strings.HasSuffix(name, "forwarding") }

// interfaceSysctl returns the name of an interface's setting, as sysctl(8) writes it.
func interfaceSysctl(family spec.Family, iface, setting string) string {
	prefix := "net.ipv4.conf."
	if family == spec.IPv6 {
		prefix = "net.ipv6.conf."
	}
	return prefix + strings.ReplaceAll(iface, ".", "/") + "." + setting
}

// InterfaceSysctls returns the sysctls that the nat servers of some virtual servers need. Forwarding is enabled only on the
// interfaces toward them, because the host-wide setting would also let clients reach them directly.
func InterfaceSysctls(d spec.Desired, host HostRoutes, hasForceForwarding bool) []spec.DerivedSysctl {
	routes := sync.OnceValue(func() Routes { return RoutesOf(d, host) }) // only nat needs them
	all := map[string]spec.DerivedSysctl{}
	add := func(name string, value int, reason string) {
		all[name] = spec.DerivedSysctl{Name: name, Value: value, Reason: reason}
	}

	for name, v := range d.VirtualServers {
		if !v.Recommended {
			continue
		}

		interfaces := map[string]bool{}
		for _, server := range NATServers(d, name) {
			for _, iface := range routes().Toward(server) {
				interfaces[iface] = true
			}
		}

		// With source NAT, a server responds to the director's own address, which no redirect can change. IPv6 has no such setting.
		var clientSide []string
		if len(interfaces) > 0 && v.SourceNAT == nil && v.Address.Is4() {
			clientSide = routes().Toward(v.Address)
		}

		for iface := range interfaces {
			if DerivesForwarding(d, &v, hasForceForwarding) {
				add(ForwardingSysctl(v.AddressFamily(), iface), 1, "the responses of nat servers arrive on this interface")
			}

			// The kernel sends redirects if either of the two settings is on.
			if slices.Contains(clientSide, iface) {
				const reason = "ICMP redirects would make nat servers on the VIP's network bypass the director"
				add(interfaceSysctl(spec.IPv4, iface, "send_redirects"), 0, reason)
				add(interfaceSysctl(spec.IPv4, "all", "send_redirects"), 0, reason)
			}
		}
	}

	byName := func(a, b spec.DerivedSysctl) int { return strings.Compare(a.Name, b.Name) }
	return slices.SortedFunc(maps.Values(all), byName)
}

// NATServers returns the addresses of a virtual server's nat servers, including the sorry server and those that drain.
func NATServers(d spec.Desired, name string) (all []netip.Addr) {
	v := d.VirtualServers[name]
	add := func(address netip.Addr, server spec.RealServer) {
		if server.Method(&v) == spec.NAT {
			all = append(all, address)
		}
	}

	for address, server := range d.RealServers[name] {
		add(address.Addr(), server)
	}
	for address, drain := range d.Drains[name] {
		if drain.Server != nil {
			add(address.Addr(), *drain.Server)
		}
	}
	if s := v.SorryServer; s != nil {
		add(s.Address, spec.RealServer{ForwardingMethod: s.ForwardingMethod})
	}
	return all
}
