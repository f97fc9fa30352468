package agent

import (
	"cmp"
	"errors"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const fixFirewall = "run lvs-agent doctor on this director, which prints the commands that allow it"

func (a *Agent) newFirewallWatch() *flows.Watch {
	if !a.plane.realKernel {
		return &flows.Watch{Rules: func() *firewall.Host { return nil }}
	}
	cache := &firewall.Cache{Run: sandbox.SystemOutput, Log: a.log}
	return &flows.Watch{Rules: cache.Rules, Host: func() (flows.Director, error) {
		interfaces, err := a.plane.interfaces()
		routes, errRoutes := flows.ReadRoutes()
		return flows.Director{Interfaces: interfaces, Routes: routes}, errors.Join(err, errRoutes)
	}}
}

// firewallNeeds describes this director to the firewall's watch. It reports false if no rule can drop a packet.
func (a *Agent) firewallNeeds(d spec.Desired) (flows.Director, bool) {
	if rules := a.firewall.Rules(); rules == nil || rules.Empty() {
		return flows.Director{}, false
	}
	return flows.Director{Desired: d, Partners: a.partners.known(), Tracks: a.settings.KeepsConntrack(), Translates: a.rules.Translates()}, true
}

// addFirewallProblems reports the virtual servers whose traffic the host's firewall drops.
func (a *Agent) addFirewallProblems(d spec.Desired, services map[string]spec.VirtualServerStatus) {
	if len(services) == 0 {
		return
	}
	director, filtered := a.firewallNeeds(d)
	if !filtered {
		return
	}
	for name, service := range services {
		servers := maps.Clone(d.RealServers[name])
		maps.DeleteFunc(servers, func(at netip.AddrPort, _ spec.RealServer) bool {
			is := service.RealServers[at.String()]
			return !is.Healthy || is.Weight == 0 && service.Standby == ""
		})
		drop := a.firewall.Check(director, flows.Service{Name: name, Spec: d.VirtualServers[name], Servers: servers})
		if drop.Reason == "" {
			continue
		}
		if drop.Total {
			service.NotForwarded = cmp.Or(service.NotForwarded, drop.Reason)
		}
		service.WarningFields = append(slices.Clip(service.WarningDetails), firewallWarning(name, drop)).Fields()
		services[name] = service
	}
}

// firewallWarnings is for the log, which does not read the servers' health.
func (a *Agent) firewallWarnings() (all spec.Warnings) {
	d := a.running()
	if len(d.VirtualServers) == 0 {
		return nil
	}
	director, filtered := a.firewallNeeds(d)
	if !filtered {
		return nil
	}
	for name, v := range d.VirtualServers {
		if drop := a.firewall.Check(director, flows.Service{Name: name, Spec: v, Servers: d.RealServers[name]}); drop.Reason != "" {
			all = append(all, firewallWarning(name, drop).Qualified())
		}
	}
	return all
}

func firewallWarning(service string, drop flows.Drop) spec.Warning {
	return spec.Warning{Code: spec.WarningFirewallDrops, Object: spec.KindVirtualServer.Named(service), Message: drop.Reason, Fix: fixFirewall}
}

// dropped returns why the firewall would let no connection of a virtual server work, or "".
func (a *Agent) dropped(d spec.Desired, service string) string {
	director, filtered := a.firewallNeeds(a.running())
	if !filtered {
		return ""
	}
	v := d.VirtualServers[service]
	if v.SourceNAT != nil {
		director.Tracks, director.Translates = true, true
	}
	if drop := a.firewall.Check(director, flows.Service{Name: service, Spec: v, Servers: d.RealServers[service]}); drop.Total {
		return drop.Reason
	}
	return ""
}

// droppedServicePorts returns why the firewall drops a port on which this director serves the VIPs of an instance, or "".
func (a *Agent) droppedServicePorts(d spec.Desired, instance string) string {
	services := flows.LocalServices(d, instance)
	if services == nil {
		return ""
	}
	director, filtered := a.firewallNeeds(d)
	for _, s := range services {
		if !filtered {
			break
		}
		if drop := a.firewall.Check(director, s); drop.Total {
			return drop.Reason
		}
	}
	return ""
}
