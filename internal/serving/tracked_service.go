package serving

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// localService is what the check scripts of a sync group reveal about the program behind its VIPs.
type localService struct {
	// tracked means that a script tests the service, and undecided that one may or may not.
	tracked, undecided bool
	// mayHaveState means that a script tests a service that is not known to be stateless.
	mayHaveState bool
}

// isStateless reports whether any director whose checks pass can take the clients.
func (s localService) isStateless() bool { return s.tracked && !s.undecided && !s.mayHaveState }

func localServiceOf(d spec.Desired, group []string) (s localService) {
	for _, instance := range group {
		for name, tracker := range d.VRRPInstances[instance].TrackScripts {
			script := d.CheckScripts[name]
			unclassified := needsClassification(tracker, script)
			provesProgram := tracker.Proves(script) && script.Ping == nil // a ping tests the network

			switch {
			case unclassified && !checksStateless(script):
				s.undecided = true
			case unclassified || provesProgram:
				s.tracked = true
				s.mayHaveState = s.mayHaveState || !checksStateless(script)
			}
		}
	}
	return s
}

// needsClassification reports whether the operator should set proves_service. A tracked file is usually a switch, and passes.
func needsClassification(tracker spec.Track, script spec.CheckScript) bool {
	return IsUnclassified(tracker, script) && script.File == ""
}

// statelessPrograms and statelessPorts identify proxies, web servers, DNS servers and the Kubernetes API.
var (
	statelessPrograms = []string{
		"apache2", "caddy", "coredns", "dnsdist", "dnsmasq", "envoy", "haproxy", "httpd", "kube-apiserver", "named", "nginx",
		"squid", "traefik", "unbound", "varnishd",
	}
	statelessPorts = []int{53, 80, 443, 6443}
)

// checksStateless reports whether a script is known to test a service that has no primary.
func checksStateless(script spec.CheckScript) bool {
	isStatelessPort := func(port *int) bool { return port != nil && slices.Contains(statelessPorts, *port) }

	switch {
	case script.Unit != "":
		return slices.Contains(statelessPrograms, strings.TrimSuffix(script.Unit, ".service"))
	case script.Process != "":
		return slices.Contains(statelessPrograms, script.Process[strings.LastIndex(script.Process, "/")+1:])
	case script.PostgreSQL != nil || script.MySQL != nil || script.Redis != nil:
		return false
	case script.HTTP != nil:
		return isStatelessPort(script.HTTP.Port)
	case script.TCP != nil:
		return isStatelessPort(script.TCP.Port)
	}
	return script.DNS != nil
}
