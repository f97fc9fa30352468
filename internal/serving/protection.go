package serving

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Unprotected returns what a failure would still cost the clients of a VRRP instance or a virtual server, with the line that
// prevents it. It is advice for directors that share a VIP, and never a problem.
func Unprotected(s *spec.Snapshot, object spec.Subject) spec.Warnings {
	if object.Kind == spec.KindVirtualServer {
		return unprotectedService(s.VirtualServers[object.Name]).About(object)
	}

	instance, exists := s.VRRPInstances[object.Name]
	if !exists {
		return nil
	}
	return unprotectedInstance(s, object.Name, instance.Spec).About(object)
}

func unprotectedService(service spec.VirtualServerSnapshot) spec.Warnings {
	for _, server := range service.RealServers {
		if len(service.RealServers) > 1 && service.Spec.Resolve(server.Spec).HealthCheck == nil {
			return spec.Warnings{{
				Code:    spec.WarningNoHealthCheck,
				Message: "a real server that fails keeps its share of the clients",
				Fix:     "set health_check in lvs_virtual_server, such as health_check = { tcp = {} }",
			}}
		}
	}
	return nil
}

// checksDirector reports whether an instance moves its VIPs for a failure of a director that still sends adverts. A gateway has
// no service to track other than its networks.
func checksDirector(v spec.VRRPInstance) bool {
	return len(v.TrackScripts)+len(v.TrackInterfaces) > 0 || slices.Contains(v.YieldOn, spec.YieldOnNetwork)
}

func unprotectedInstance(s *spec.Snapshot, name string, v spec.VRRPInstance) (all spec.Warnings) {
	if len(s.VirtualServers) == 0 && !slices.ContainsFunc(SyncGroup(s, v), checksDirector) {
		return spec.Warnings{{
			Code:    spec.WarningNoTracker,
			Message: "the VIPs stay on a director whose own service has failed",
			Fix: "add an lvs_check_script for that service, and name it in track_scripts; " +
				`on a gateway, set yield_on = ["network"], or recommended = true in the module`,
		}}
	}

	var tracksFlows, hasConnections bool
	for _, service := range s.VirtualServers {
		// A firewall mark that follows no instance may match any VIP.
		matchesAnyVIP := !service.Spec.Address.IsValid() && service.Spec.Follow == ""
		if matchesAnyVIP || service.Spec.Follow == name || includes(v, service.Spec.Address) {
			tracksFlows = tracksFlows || !service.Spec.OnePacket
			hasConnections = hasConnections || service.Spec.Protocol != spec.UDP
		}
	}

	var settings spec.IPVSSettings
	if s.IPVSSettings != nil {
		settings = s.IPVSSettings.Spec
	}

	if hasConnections && settings.ConnectionSync == nil {
		all = append(all, spec.Warning{
			Code:    spec.WarningNoConnectionSync,
			Message: "open connections break at a failover",
			Fix:     fmt.Sprintf("set connection_sync = { interface = %q, sync_id = %d } in lvs_ipvs_settings", v.Interface, v.VirtualRouterID),
		})
	}

	expiryUnset := settings.Sysctls == nil || settings.Sysctls.ExpireNodestConn == nil
	if tracksFlows && expiryUnset {
		all = append(all, spec.Warning{
			Code:    spec.WarningPortReuse,
			Message: "clients that reuse their source port, such as NFS and busy proxies, stay on a failed real server for minutes",
			Fix:     "set sysctls = { expire_nodest_conn = true } in lvs_ipvs_settings",
		})
	}

	return all
}
