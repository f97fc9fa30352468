package system

import (
	"context"
	"iter"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/realserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what package realserver needs to know about this director.

// HeldServices implements realserver.Config.Held. It includes a VIP that is on this host without a VRRP instance.
func (s *System) HeldServices() map[string]spec.VirtualServer {
	d := s.Running()
	if len(d.VirtualServers) == 0 || !s.Host.Balances {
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

// Clients implements realserver.Clients.
type Clients struct {
	*System
	// Witnesses reports whether this director takes part in the tests of the clients' path.
	Witnesses func() bool
}

// Table implements realserver.Clients.
func (s Clients) Table() iter.Seq[conntable.Entry] { return s.Host.Connections() }

// IsSloppy implements realserver.Clients.
func (s Clients) IsSloppy() bool { return s.Settings.IsSloppy() }

// ReportsClients implements realserver.Clients.
func (s Clients) ReportsClients() bool { return s.Witnesses() }

// ServersInService implements realserver.Clients.
func (s Clients) ServersInService(service string) map[netip.AddrPort]spec.RealServer {
	status, _ := s.Balancer.ServiceStatus(service) // a deleted service has no servers

	servers := map[netip.AddrPort]spec.RealServer{}
	for address, v := range s.Running().RealServers[service] {
		if is := status.RealServers[address.String()]; is.Healthy && (is.Weight > 0 || is.Paused != "") {
			servers[address] = v
		}
	}
	return servers
}

// DirectorAddresses implements realserver.Clients.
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

// RewritesClients implements realserver.Clients. Source NAT turns conntrack on by itself.
func (s Clients) RewritesClients() bool {
	d := s.Running()
	isRequested := d.IPVSSettings != nil && d.IPVSSettings.Sysctls != nil && d.IPVSSettings.Sysctls.Conntrack != nil
	return s.Settings.KeepsConntrack() && (isRequested || !s.Rules.OwnsConntrack())
}

// ProbeServers implements realserver.Clients.
func (s Clients) ProbeServers(ctx context.Context, service string, servers []netip.AddrPort, clients []netip.Addr) map[netip.AddrPort]spec.Warning {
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

// PartnerReaches implements realserver.Config.PartnerReaches.
func (s *System) PartnerReaches(ctx context.Context, key spec.ServerKey) bool {
	for _, partner := range s.Directors.Others(ctx, peers.Current) {
		if partner == nil {
			continue
		}

		is := partner.VirtualServers[key.VirtualServer].RealServers[key.Address.String()].Status
		if is.Healthy && !is.Unconfirmed && is.Paused == "" {
			return true
		}
	}
	return false
}

// ServerNetwork returns nil on a host that cannot probe.
func (s *System) ServerNetwork() realserver.Network {
	if s.Host.VIPs == nil {
		return nil
	}
	return serverNetwork{s.Host.VIPs, s.Host.Prober, s.Host}
}

type serverNetwork struct {
	host.ServerProber
	check.Prober
	host *host.Host
}

func (n serverNetwork) LinkOf(server netip.Addr) string {
	if hop, leaves := n.host.NextHop(netip.Addr{}, server); !leaves || hop.Neighbor != server {
		return ""
	}
	return n.host.InterfaceTo(server)
}

// Solicit waits for its turn in the ARP budget before the timeout begins.
func (n serverNetwork) Solicit(ctx context.Context, iface string, server netip.Addr, timeout time.Duration) (bool, error) {
	if !n.host.ARPBudget.AwaitSurvey(ctx, iface, neighbor.Cost(server)) {
		return false, context.Cause(ctx)
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return n.host.Neighbors.Solicit(ctx, iface, server, nil)
}
