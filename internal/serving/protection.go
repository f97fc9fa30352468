package serving

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Untracked warns if nothing moves the VIPs of an instance when the program that serves them fails. No default can replace a check.
func Untracked(stored spec.Desired, instance string) spec.Warnings {
	if d, _ := recommended.Derive(stored, recommended.Usual()); len(d.VirtualServers) > 0 || checksDirector(d, instance) {
		return nil
	}

	r := trackerRequirement()
	return spec.Warnings{{Code: r.Code, Object: spec.KindVRRPInstance.Named(instance), Message: r.Risk, Fix: r.Fix()}}
}

// UncheckedServers warns if a virtual server could avoid a failed real server, but does not check it.
func UncheckedServers[Address comparable](service spec.VirtualServer, servers map[Address]spec.RealServer) spec.Warnings {
	for _, server := range servers {
		isProbed := recommended.ProbesOf(&service, netip.AddrPort{}, server).Unchecked
		if len(servers) > 1 && service.Resolve(server).HealthCheck == nil && !isProbed {
			return spec.Warnings{{
				Code:    spec.WarningNoHealthCheck,
				Message: "a real server that fails keeps its share of the clients",
				Fix:     "set health_check in lvs_virtual_server, such as health_check = { tcp = {} }",
			}}
		}
	}
	return nil
}
