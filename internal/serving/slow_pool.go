package serving

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

const (
	fixSlowPool = "every check times out: repair the real servers or, if they are only slow, raise health_check.timeout"
	fixFailOpen = ", and set fail_open = {} so that they keep their traffic when all checks fail"
)

// FixSlowPool returns the fix for a service whose checks all time out, or "" if that is not the case. If the checks of any
// director pass or fail in another way, the servers are not just slow.
func (c Cluster) FixSlowPool(name string) string {
	timedOut, mayFailOpen := false, true

	for _, s := range c {
		if s == nil {
			continue
		}

		service := s.VirtualServers[name]
		for _, server := range service.RealServers {
			mayFailOpen = mayFailOpen && suitsFailOpen(&service.Spec, server.Spec)

			isOut := server.Status.Drain != nil || server.Spec.Weight == 0
			if isOut || server.Status.Phase() == spec.CheckPaused {
				continue
			}
			if server.Status.Healthy || !server.Status.TimedOut() {
				return ""
			}
			timedOut = true
		}
	}

	switch {
	case !timedOut:
		return ""
	case mayFailOpen:
		return fixSlowPool + fixFailOpen
	}
	return fixSlowPool
}

// suitsFailOpen reports whether fail_open is unset, and would do no harm. It would displace a sorry server, and send traffic
// to a server that is fenced or has the wrong role.
func suitsFailOpen(v *spec.VirtualServer, server spec.RealServer) bool {
	check := v.Resolve(server).HealthCheck
	selectsRole := check != nil && check.SelectsRole()
	fences := v.Fences(spec.RealServer{}) || v.Fences(server)

	return !v.FailOpen.IsOn() && v.SorryServer == nil && !fences && !selectsRole
}
