package report

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file finds the virtual servers whose connections fail although their real servers are healthy.

// addRouteProblem reports healthy real servers that IPVS has no route to.
func (v *serviceView) addRouteProblem(name string, s *spec.VirtualServerStatus) {
	service := v.running.VirtualServers[name]
	inService := func(is spec.RealServerStatus) bool { return is.Healthy && is.Weight > 0 }

	var serving, unroutable int
	var sample netip.AddrPort
	var problem link.RouteProblem
	for at, server := range v.running.RealServers[name] {
		p := v.Host.RouteProblem(at.Addr(), server.Method(&service) == spec.DirectRouting)
		if p.Reason != "" && inService(s.RealServers[at.String()]) && !v.routeComesWithRole(at.Addr()) {
			unroutable++
			if unroutable == 1 || at.Compare(sample) < 0 {
				sample, problem = at, p
			}
		}
	}
	if unroutable == 0 {
		return
	}

	for at := range v.running.RealServers[name] {
		if inService(s.RealServers[at.String()]) {
			serving++
		}
	}
	if unroutable == serving {
		s.NoRoute = problem.Reason
	}

	warn(s, spec.Warning{
		Code: spec.WarningNoRoute, Object: spec.KindVirtualServer.Named(name), Fix: problem.Fix,
		Message: fmt.Sprintf("connections to %d of %d healthy real servers fail: %s", unroutable, serving, problem.Reason),
	})
}

// routeComesWithRole reports whether a takeover may add a route to an address: with a VIP, a virtual route or a hook.
func (v *serviceView) routeComesWithRole(to netip.Addr) bool {
	states := v.states()
	for name, instance := range v.running.VRRPInstances {
		if states[name] == spec.InstanceActive {
			continue
		}

		reaches := func(r spec.VirtualRoute) bool { return r.Destination.Contains(to) }
		if len(instance.Notify) > 0 || slices.ContainsFunc(instance.VirtualRoutes, reaches) {
			return true
		}

		for _, addresses := range instance.AddressesOn() {
			if slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Contains(to) }) {
				return true
			}
		}
	}
	return false
}

// addRuleProblem reports what source NAT, additional ports or allowed clients lack.
func (v *serviceView) addRuleProblem(name string, s *spec.VirtualServerStatus) {
	service := v.running.VirtualServers[name]
	needsRules := service.SourceNAT != nil || service.Clients != nil || service.HasAdditionalPorts()
	if !v.Host.Forwards || !needsRules {
		return
	}

	w := spec.Warning{Code: spec.WarningNotForwarded, Object: spec.KindVirtualServer.Named(name)}
	w.Message, w.Fix = v.ruleProblem(name, &service)
	s.NotForwarded = w.Message

	// A source NAT address can be separated from its VIP only if there is another director.
	if w.Message == "" && len(v.Partners.Known()) > 0 {
		w.Code = spec.WarningSourceSeparate
		w.Message = v.running.SourceSeparation(&service)
		w.Fix = spec.FixSourceSeparation
	}
	if w.Message != "" {
		warn(s, w)
	}
}

func (v *serviceView) ruleProblem(name string, service *spec.VirtualServer) (problem, fix string) {
	if problem := v.Rules.Problem(name); problem != "" {
		return problem, "run terraform apply, and check that the kernel's nftables and NAT modules can load"
	}

	source := service.SourceAddress()
	switch {
	case !source.IsValid():
	case !v.forwardsResponses(name):
		return "source NAT needs IP forwarding, which is off", "set sysctls." + spec.ForwardingSysctl(service.AddressFamily()) + " = true in lvs_ipvs_settings"
	case !v.Settings.KeepsConntrack():
		return "source NAT needs net.ipv4.vs.conntrack, which is off", "set it to 1, and remove what resets it"
	case v.lacksSource(service.Address, source):
		return fmt.Sprintf("the source NAT address %s is not on this director, so responses do not return", source), spec.FixSourceSeparation
	}
	return "", ""
}

// lacksSource reports whether this director has the VIP without the source NAT address, or would have after a takeover.
func (v *serviceView) lacksSource(vip, source netip.Addr) bool {
	if source == vip || v.Host.IsLocal(source) {
		return false
	}
	if v.Host.IsLocal(vip) {
		return true
	}

	// A takeover adds only the addresses that the agent manages.
	return v.running.SourceOf(vip) != nil && v.running.SourceOf(source) == nil
}

// pathOf returns the witness's verdict. If that lacks the return path of nat servers, the host's settings may still rule it out.
func (v *serviceView) pathOf(name string) spec.Answer {
	path := v.Witness.Path(spec.KindVirtualServer.Named(name))
	service := v.running.VirtualServers[name]
	if path.Verdict != spec.VerdictUnknown || len(v.running.RealServers[name]) == 0 {
		return path
	}

	for at, server := range v.running.RealServers[name] {
		if server.Method(&service) != spec.NAT || v.forwardsFrom(at.Addr()) {
			return path
		}
	}

	return spec.Answer{
		Verdict: spec.VerdictNo,
		Reason:  spec.ReasonPathFails,
		Detail:  "IP forwarding is off, so the responses of nat servers reach no client",
	}
}

// forwardsResponses reports whether the host forwards the responses of any nat server of a service, or would without one.
func (v *serviceView) forwardsResponses(name string) bool {
	service, servers := v.running.VirtualServers[name], recommended.NATServers(v.running, name)
	if len(servers) == 0 {
		return v.DerivesForwarding(v.running, &service) || v.Settings.Forwards(service.AddressFamily())
	}
	return slices.ContainsFunc(servers, v.forwardsFrom)
}

// forwardsFrom reports whether the host forwards what arrives from a server now.
func (v *serviceView) forwardsFrom(server netip.Addr) bool {
	return v.forwardingFrom(server) != system.ForwardingOff
}

// addFTPProblem reports a missing FTP helper.
func (v *serviceView) addFTPProblem(name string, s *spec.VirtualServerStatus) {
	if service := v.running.VirtualServers[name]; service.NeedsFTPHelper(v.running.RealServers[name]) && v.Host.LacksFTPHelper() {
		w := spec.FTPHelperMissing()
		w.Object = spec.KindVirtualServer.Named(name)
		warn(s, w)
	}
}

// addFirewallProblem reports traffic that the host's firewall drops.
func (v *serviceView) addFirewallProblem(name string, s *spec.VirtualServerStatus) {
	director, filtered := v.firewall()
	if !filtered {
		return
	}

	// Check only the servers that get connections. A service on standby is not in the table, so its weights show nothing.
	servers := maps.Clone(v.running.RealServers[name])
	maps.DeleteFunc(servers, func(at netip.AddrPort, _ spec.RealServer) bool {
		server := s.RealServers[at.String()]
		quiesced := server.Weight == 0 && s.Standby == ""
		return !server.Healthy || quiesced
	})

	drop := v.Firewall.Check(director, flows.Service{Name: name, Spec: v.running.VirtualServers[name], Servers: servers})
	if drop.Total {
		s.NotForwarded = cmp.Or(s.NotForwarded, drop.Reason)
	}
	if drop.Reason != "" {
		warn(s, firewallWarning(name, drop))
	}
}

// firewallWarnings is for the log, which does not read the servers' health.
func (r *Reporter) firewallWarnings() (all spec.Warnings) {
	d := r.Running()
	if len(d.VirtualServers) == 0 {
		return nil
	}

	director, filtered := r.FirewallNeeds(d)
	if !filtered {
		return nil
	}

	for name, v := range d.VirtualServers {
		if drop := r.Firewall.Check(director, flows.Service{Name: name, Spec: v, Servers: d.RealServers[name]}); drop.Reason != "" {
			all = append(all, firewallWarning(name, drop).Qualified())
		}
	}
	return all
}

func firewallWarning(service string, drop flows.Drop) spec.Warning {
	return spec.Warning{Code: spec.WarningFirewallDrops, Object: spec.KindVirtualServer.Named(service), Message: drop.Reason, Fix: fixFirewall}
}

var fixFirewall = spec.FixByRunning("for the commands that allow it, on this director run", "lvs-agent doctor")
