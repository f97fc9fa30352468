package spec

import "slices"

// IsProgram reports whether the check script runs a program. No other kind learns which real server it checks.
func (v *CheckScript) IsProgram() bool { return len(v.Command) > 0 || v.Content != "" }

// TrackedScripts returns the check scripts that a VRRP instance or an anycast address tracks.
func (d Desired) TrackedScripts() map[string]bool {
	all := map[string]bool{}
	for _, instance := range d.VRRPInstances {
		for name := range instance.TrackScripts {
			all[name] = true
		}
	}
	for _, address := range d.AnycastAddresses {
		for _, name := range address.TrackScripts {
			all[name] = true
		}
	}
	return all
}

// HealthCheckScripts returns the check scripts in the health checks of a virtual server and its real servers.
func (d Desired) HealthCheckScripts(service string) (names []string) {
	add := func(check *HealthCheck) {
		if check != nil && check.Script != nil && !slices.Contains(names, check.Script.Name) {
			names = append(names, check.Script.Name)
		}
	}

	add(d.VirtualServers[service].HealthCheck)
	for _, server := range d.RealServers[service] {
		add(server.HealthCheck)
	}
	return names
}
