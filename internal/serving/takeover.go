package serving

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Lost returns one of the holder's services that a takeover would stop or send to a fenced server, or "".
func Lost(holder, candidate *spec.Snapshot, services []string) string {
	for _, name := range services {
		if _, fenced := compareServers(holder.VirtualServers[name], candidate.VirtualServers[name]); fenced {
			return name
		}
		if preventsTakeover(CanServe(candidate, name)) && CanServe(holder, name).Verdict == spec.VerdictYes {
			return name
		}
	}

	return ""
}

// Rescued returns one of the holder's services that a takeover would restore without losing another, or "". Services and
// servers that were removed or drained on the holder never count in the candidate's favor.
func Rescued(holder, candidate *spec.Snapshot, services []string) string {
	if Lost(holder, candidate, services) != "" {
		return ""
	}

	for _, name := range services {
		current, _ := compareServers(holder.VirtualServers[name], candidate.VirtualServers[name])
		if current && CanServe(holder, name).Verdict == spec.VerdictNo && CanServe(candidate, name).Verdict == spec.VerdictYes {
			return name
		}
	}

	return ""
}

// Unsettled describes how the candidate's health checks may not have given it the holder's pool yet, or returns "".
func Unsettled(holder, candidate *spec.Snapshot, services []string) string {
	for _, name := range services {
		here, remote := candidate.VirtualServers[name], holder.VirtualServers[name]
		if poolOf(here).absent > 0 {
			return "the first health checks of virtual server " + name + " have not finished"
		}

		for _, address := range slices.Sorted(maps.Keys(here.RealServers)) {
			own, other := here.RealServers[address].Status, remote.RealServers[address]
			if own.Phase() == spec.CheckPaused {
				continue
			}

			// With initial_state = "up", a server is in service from the candidate's start.
			inServiceUnproven := own.Healthy && own.Weight > 0 && own.Reason != ""
			if inServiceUnproven && other.Status.Reason != "" && !passes(remote, other) {
				return "real server " + name + "/" + address + " is in service here, but has not passed its health check"
			}

			if own.IsTrouble() && passes(remote, other) && other.Status.Weight > 0 {
				return "real server " + name + "/" + address + " has not passed its health check here yet"
			}
		}
	}

	return ""
}

// Unchecked reports whether a real server of some services is out of service until its first health check finishes.
func Unchecked(s *spec.Snapshot, services []string) bool {
	return slices.ContainsFunc(services, func(name string) bool { return poolOf(s.VirtualServers[name]).absent > 0 })
}

// Proven reports whether a real server of a service has passed its latest health check on a director.
func Proven(s *spec.Snapshot, name string) bool {
	service := s.VirtualServers[name]
	for _, server := range service.RealServers {
		if isEnabled(server) && passes(service, server) {
			return true
		}
	}
	return false
}

type realServer = spec.Object[spec.RealServer, spec.RealServerState]

// isEnabled reports whether a server should get new connections while it is healthy. It is false for the zero value.
func isEnabled(server realServer) bool {
	return server.Spec.Weight > 0 && server.Status.Drain == nil
}

func inMaintenance(server realServer) bool {
	return server.Status.Drain != nil && server.Status.Drain.Kind == spec.DrainMaintenance
}

// passes reports whether a server's latest check passed.
func passes(service spec.VirtualServerSnapshot, server realServer) bool {
	if !server.Status.Healthy {
		return false
	}

	// Only a script that reports a weight gives a reason when it passes.
	check := service.Spec.Resolve(server.Spec).HealthCheck
	reportsWeight := check != nil && check.Script != nil && check.Script.DynamicWeight
	return server.Status.Reason == "" || reportsWeight
}

// compareServers examines the servers that the candidate would use. current reports whether the holder's configuration
// gives traffic to one of them, and fenced whether it may have fenced one.
func compareServers(holder, candidate spec.VirtualServerSnapshot) (current, fenced bool) {
	serviceChanged := !haveSameSettings(holder, candidate)

	for address, server := range candidate.RealServers {
		if !server.Status.Healthy || !isEnabled(server) {
			continue
		}

		there := holder.RealServers[address]
		wanted := isEnabled(there)
		current = current || wanted

		// Any change to a fenced server or to its service may have demoted the server.
		if holder.Spec.Fences(there.Spec) || candidate.Spec.Fences(server.Spec) {
			changed := there.ETag != server.ETag || serviceChanged
			fenced = fenced || !wanted || changed
		}
	}

	return current, fenced
}

// ServicesOn is Index.ServicesOn for a single question.
func ServicesOn(s *spec.Snapshot, vips []netip.Addr) []string { return IndexOf(s).ServicesOn(vips) }
