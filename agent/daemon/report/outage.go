package report

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ServesNoClient reports whether this director is known to fail all clients of an instance's sync group. own is its snapshot.
func (r *Reporter) ServesNoClient(own *spec.Snapshot, instance string) bool {
	if serving.IsCutOff(own.VRRPInstances[instance].Status.Network) {
		return true
	}

	services := serving.ServicesOn(own, serving.VIPsOf(own, spec.KindVRRPInstance.Named(instance)))
	if slices.ContainsFunc(services, func(name string) bool { return serving.MayForward(own, name) }) {
		return false
	}

	// A reboot may repair the host's firewall. It repairs no real server, and the host may run a proxy that nothing tracks.
	d := r.Running()
	host := r.localHost(d)
	if !host.ServesBesidesIPVS(instance) && r.dropsAll(d, forwardedServices(d, services)) {
		return true
	}

	return host.FailsEveryClient(instance,
		func(member string, port spec.ServicePort) bool {
			return r.dropsAll(d, flows.LocalServicesOn(d, member, port))
		},
		func(member string) bool { return r.dropsAll(d, flows.EveryLocalService(d, member)) })
}

// MayMoveVIP implements readiness.Yielder.Matters.
func (r *Reporter) MayMoveVIP(ctx context.Context, service string) bool {
	stored := r.Store.Desired()
	if stored.Tracked(service) {
		return true
	}

	alone := spec.Desired{VirtualServers: stored.VirtualServers, RealServers: stored.RealServers, Drains: stored.Drains}.Of(service)
	own := spec.NewSnapshot(alone, r.StatusOf(ctx, spec.KindVirtualServer, service))
	_, exists := own.Service(service)
	return exists && serving.Fails(&own, service)
}

// dropsAll reports whether there are services, and the firewall drops each of them.
func (r *Reporter) dropsAll(d spec.Desired, services []flows.Service) bool {
	director, filtered := r.FirewallNeeds(d)
	if !filtered || len(services) == 0 {
		return false
	}

	mayPass := func(s flows.Service) bool { return !r.Firewall.Check(director, s).Total }
	return !slices.ContainsFunc(services, mayPass)
}

func forwardedServices(d spec.Desired, names []string) (all []flows.Service) {
	for _, name := range names {
		all = append(all, flows.Service{Name: name, Spec: d.VirtualServers[name], Servers: d.RealServers[name]})
	}
	return all
}
