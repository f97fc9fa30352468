package system

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what package recommended needs to know about this director.

// KubeProxyInterface exists where kube-proxy runs in IPVS mode.
const KubeProxyInterface = "kube-ipvs0"

// HasKubeProxy implements ipvssettings.Config.HasKubeProxy.
func (s *System) HasKubeProxy() bool {
	interfaces, _ := s.Host.Interfaces() // the status logs the error
	_, has := interfaces[KubeProxyInterface]
	return has
}

// Facts returns the present facts. It does not block.
func (s *System) Facts(d spec.Desired) recommended.Facts {
	facts := recommended.Facts{HasPartners: len(s.Partners.Known()) > 0, CanDrain: s.Host.Detours != nil}

	// The remaining facts cost system calls, and few configurations depend on them.
	for _, v := range d.VirtualServers {
		if v.Recommended && v.Persistence != nil {
			facts.ExpiresTemplates = s.Settings.ExpiresTemplates()
			break
		}
	}
	for _, script := range d.CheckScripts {
		if script.OtherHosts() != nil {
			interfaces, _ := s.Host.Interfaces() // the status logs the error
			facts.Addresses = d.OwnAddresses(interfaces)
			break
		}
	}
	return facts
}

// Toward returns a recommended.Toward for a configuration. A backup may lack the route that comes with its instances' addresses.
func (s *System) Toward(d spec.Desired) recommended.Toward {
	type network struct {
		prefix netip.Prefix
		iface  string
	}

	var virtual []network
	links := map[string][]string{}
	for _, v := range d.VRRPInstances {
		for iface, addresses := range v.AddressesOn() {
			for _, p := range addresses {
				virtual = append(virtual, network{p, iface})
			}
		}
		for _, route := range v.VirtualRoutes {
			if route.Interface != "" {
				virtual = append(virtual, network{route.Destination, route.Interface})
			}
		}

		// Packets to a virtual MAC arrive on its macvlan, and all others on the parent.
		if l, has := v.VirtualLink(); has {
			links[l.Parent] = append(links[l.Parent], l.Name)
			links[l.Name] = []string{l.Parent}
		}
	}

	return func(server netip.Addr) (all []string) {
		for _, n := range virtual {
			if n.prefix.Contains(server) && !slices.Contains(all, n.iface) {
				all = append(all, n.iface)
			}
		}

		// The default route of a backup is not the way to a network that it gets with the active role.
		if len(all) == 0 {
			if routed := s.Host.InterfaceTo(server); routed != "" {
				all = append(all, routed)
			}
		}

		for _, iface := range slices.Clone(all) {
			all = append(all, links[iface]...)
		}
		return all
	}
}

// InterfaceSysctls implements ipvssettings.Config.InterfaceSysctls.
func (s *System) InterfaceSysctls() []spec.DerivedSysctl {
	d := s.Running()
	return recommended.InterfaceSysctls(d, s.Toward(d))
}

// Translates reports whether any virtual server has nat servers.
func (s *System) Translates() bool {
	d := s.Running()
	return slices.ContainsFunc(slices.Collect(maps.Keys(d.VirtualServers)), func(name string) bool {
		return len(recommended.NATServers(d, name)) > 0
	})
}
