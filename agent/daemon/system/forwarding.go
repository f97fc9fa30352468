package system

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides whether this host forwards the responses of nat servers. Status, doctor, plans and trials all ask it.

// Forwarding is what becomes of the responses of a nat server.
type Forwarding int

// The values of Forwarding.
const (
	ForwardingOff Forwarding = iota
	// ForwardingUntilReboot means that the agent has enabled it for a virtual server that no longer derives it.
	ForwardingUntilReboot
	ForwardingOn
)

// Routes returns the routes of this director with a configuration.
func (s *System) Routes(d spec.Desired) recommended.Routes { return recommended.RoutesOf(d, s.Host) }

// ForwardingFrom returns the rule for a configuration. It reads each interface once, so it serves one pass of one goroutine.
func (s *System) ForwardingFrom(d spec.Desired) func(server netip.Addr) Forwarding {
	routes := sync.OnceValue(func() recommended.Routes { return s.Routes(d) })
	derived := sync.OnceValue(func() []spec.DerivedSysctl {
		return recommended.InterfaceSysctls(d, s.Host, s.Settings.HasForceForwarding())
	})

	judge := func(family spec.Family, interfaces []string) Forwarding {
		isDerived := func(iface string) bool {
			name := recommended.ForwardingSysctl(family, iface)
			return slices.ContainsFunc(derived(), func(s spec.DerivedSysctl) bool { return s.Name == name })
		}

		switch {
		case !s.Settings.ForwardsFrom(family, interfaces):
			return ForwardingOff
		case s.Settings.OnlyAgentForwardsFrom(family, interfaces) && !slices.ContainsFunc(interfaces, isDerived):
			return ForwardingUntilReboot
		}
		return ForwardingOn
	}

	known := map[string]Forwarding{}
	return func(server netip.Addr) Forwarding {
		if !s.Host.Forwards {
			return ForwardingOn
		}

		family, interfaces := spec.FamilyOf(server), routes().Toward(server)
		key := fmt.Sprint(family, interfaces)
		if _, isKnown := known[key]; !isKnown {
			known[key] = judge(family, interfaces)
		}

		// The responses of a program on this host need no forwarding.
		if known[key] != ForwardingOn && s.Host.IsLocal(server) {
			return ForwardingOn
		}
		return known[key]
	}
}

// InterfaceSysctls implements ipvssettings.Config.InterfaceSysctls.
func (s *System) InterfaceSysctls() []spec.DerivedSysctl {
	if !s.Survey().HasNATServers() {
		return nil
	}
	return recommended.InterfaceSysctls(s.Running(), s.Host, s.Settings.HasForceForwarding())
}

// DerivesForwarding is that of package recommended, on this host.
func (s *System) DerivesForwarding(d spec.Desired, v *spec.VirtualServer) bool {
	return recommended.DerivesForwarding(d, v, s.Settings.HasForceForwarding())
}

// Translates implements ipvssettings.Config.Translates.
func (s *System) Translates() (hasServers bool, bypassed []string) {
	if !s.Survey().HasNATServers() {
		return false, nil
	}
	d := s.Running()

	var servers []netip.Addr
	for name := range d.VirtualServers {
		servers = append(servers, recommended.NATServers(d, name)...)
	}
	if len(servers) == 0 {
		return false, nil
	}
	return true, s.Routes(d).Bypassed(servers)
}
