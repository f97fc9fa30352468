package agent

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addRouteProblems reports the virtual servers whose healthy real servers IPVS has no route to.
func (a *Agent) addRouteProblems(services map[string]spec.VirtualServerStatus) {
	if a.plane.routeProblem == nil {
		return
	}
	d := a.running()
	for name, service := range services {
		v := d.VirtualServers[name]
		var serving, unroutable int
		var sample netip.AddrPort
		var problem link.RouteProblem
		for at, server := range d.RealServers[name] {
			if is := service.RealServers[at.String()]; !is.Healthy || is.Weight == 0 {
				continue
			}
			serving++
			if p := a.plane.routeProblem(at.Addr(), server.Method(&v) == spec.DirectRouting); p.Reason != "" && !a.routeComesWithRole(d, at.Addr()) {
				if unroutable++; unroutable == 1 || at.Compare(sample) < 0 {
					sample, problem = at, p
				}
			}
		}
		if unroutable == 0 {
			continue
		}
		if unroutable == serving {
			service.NoRoute = problem.Reason
		}
		service.WarningFields = append(slices.Clip(service.WarningDetails), spec.Warning{
			Code: spec.WarningNoRoute, Object: spec.KindVirtualServer.Named(name), Fix: problem.Fix,
			Message: fmt.Sprintf("connections to %d of %d healthy real servers fail: %s", unroutable, serving, problem.Reason),
		}).Fields()
		services[name] = service
	}
}

// routeComesWithRole reports whether a takeover may add a route to an address: with a VIP, a virtual route or a hook.
func (a *Agent) routeComesWithRole(d spec.Desired, to netip.Addr) bool {
	states := a.engine.States()
	for name, v := range d.VRRPInstances {
		if states[name] == spec.InstanceActive {
			continue
		}
		if len(v.Notify) > 0 || slices.ContainsFunc(v.VirtualRoutes, func(r spec.VirtualRoute) bool { return r.Destination.Contains(to) }) {
			return true
		}
		for _, addresses := range v.AddressesOn() {
			if slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Contains(to) }) {
				return true
			}
		}
	}
	return false
}
