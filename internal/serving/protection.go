package serving

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Unprotected returns what a failure would still cost the clients of a VRRP instance or a virtual server, with the line that
// prevents it. It is advice for directors that share a VIP, and never a problem.
// It is the part of Unmet that plans report.
func Unprotected(d spec.Desired, object spec.Subject) (all spec.Warnings) {
	if object.Kind == spec.KindVirtualServer {
		return UncheckedServers(d.VirtualServers[object.Name], d.RealServers[object.Name]).About(object)
	}
	if _, exists := d.VRRPInstances[object.Name]; !exists {
		return nil
	}

	for _, r := range unmetBasics(d, object.Name) {
		all = append(all, spec.Warning{Code: r.Code, Message: r.Risk, Fix: r.Fix()})
	}
	return all.About(object)
}

// UncheckedServers warns if a virtual server could avoid a failed real server, but does not check it.
func UncheckedServers[Address comparable](service spec.VirtualServer, servers map[Address]spec.RealServer) spec.Warnings {
	for _, server := range servers {
		if len(servers) > 1 && service.Resolve(server).HealthCheck == nil {
			return spec.Warnings{{
				Code:    spec.WarningNoHealthCheck,
				Message: "a real server that fails keeps its share of the clients",
				Fix:     "set health_check in lvs_virtual_server, such as health_check = { tcp = {} }",
			}}
		}
	}
	return nil
}
