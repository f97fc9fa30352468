package report

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RoutingWarnings returns the virtual routes and rules that an instance cannot install, for the response to its write.
func (r *Reporter) RoutingWarnings(instance string) spec.Warnings {
	instances := r.Running().VRRPInstances
	v := instances[instance]
	hasRouting := len(v.VirtualRoutes)+len(v.VirtualRules) > 0
	if !hasRouting && r.Engine.RoutingFailures(instance) == nil {
		return nil
	}

	// The holder has tried, and another director can only foresee the result.
	r.Engine.Settle()
	status, _ := r.Engine.InstanceStatus(instance)
	if status.State == spec.InstanceActive {
		return r.Engine.RoutingFailures(instance)
	}

	if len(v.VirtualRoutes) == 0 {
		return nil
	}

	var all spec.Warnings
	for _, e := range r.Host.RouteObstacles(v.Routes(), vipsOf(instances)) {
		// The next member of the sync group may bring the address that the route needs.
		mayResolve := status.SyncGroup == spec.SyncGroupIncomplete && e.Obstacle != spec.RouteTaken
		if !mayResolve {
			all = append(all, e.Warning())
		}
	}
	return all
}

func vipsOf(instances map[string]spec.VRRPInstance) (all []netip.Prefix) {
	for _, v := range instances {
		for _, addresses := range v.AddressesOn() {
			all = append(all, addresses...)
		}
	}
	return all
}
