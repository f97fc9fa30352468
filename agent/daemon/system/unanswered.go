package system

import (
	"context"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what package unanswered needs to know about this director.

// HeldServices implements unanswered.Config.Held. It includes a VIP that is on this host without a VRRP instance.
func (s *System) HeldServices() map[string]spec.VirtualServer {
	d := s.Running()
	if len(d.VirtualServers) == 0 {
		return nil
	}

	states := s.Engine.States()
	isHere := map[netip.Addr]bool{}
	for name, instance := range d.VRRPInstances {
		for _, vip := range instance.VIPs() {
			isHere[vip] = isHere[vip] || states[name] == spec.InstanceActive
		}
	}

	held, stages := map[string]spec.VirtualServer{}, s.Store.Desired().Stages
	for name, v := range d.VirtualServers {
		if _, known := isHere[v.Address]; !known {
			isHere[v.Address] = v.Address.IsValid() && s.Host.IsLocal(v.Address)
		}

		// A staged service runs in a form that is about to be replaced or restored.
		if _, isStaged := stages[name]; isHere[v.Address] && !isStaged {
			held[name] = v
		}
	}
	return held
}

// ServersInService implements unanswered.Config.InService.
func (s *System) ServersInService(service string) map[netip.AddrPort]spec.RealServer {
	status, _ := s.Balancer.ServiceStatus(service) // a deleted service has no servers

	servers := map[netip.AddrPort]spec.RealServer{}
	for address, v := range s.Running().RealServers[service] {
		if is := status.RealServers[address.String()]; is.Healthy && is.Weight > 0 {
			servers[address] = v
		}
	}
	return servers
}

// DirectorAddresses implements unanswered.Config.Directors.
func (s *System) DirectorAddresses() map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	for _, source := range s.Witness.Sources() {
		all[source] = true
	}

	for _, api := range s.Partners.Known().Addresses() {
		all[api.Addr()] = true
	}

	interfaces, _ := s.Host.Interfaces() // the status logs the error
	for _, i := range interfaces {
		for _, p := range i.Addresses {
			all[p.Addr()] = true
		}
	}
	return all
}

// RewritesClients implements unanswered.Config.RewritesClients. Source NAT turns conntrack on by itself.
func (s *System) RewritesClients() bool {
	d := s.Running()
	isRequested := d.IPVSSettings != nil && d.IPVSSettings.Sysctls != nil && d.IPVSSettings.Sysctls.Conntrack != nil
	return s.Settings.KeepsConntrack() && (isRequested || !s.Rules.OwnsConntrack())
}

// ProbeServers implements unanswered.Config.Probe.
func (s *System) ProbeServers(ctx context.Context, service string, servers []netip.AddrPort, clients []netip.Addr) map[netip.AddrPort]spec.Warning {
	d := s.Running()
	only := map[netip.AddrPort]spec.RealServer{}
	for _, address := range servers {
		if v, exists := d.RealServers[service][address]; exists {
			only[address] = v
		}
	}

	d.RealServers = spec.Servers[spec.RealServer]{service: only}
	return s.Host.Unanswered(ctx, d, clients)
}
