package recommended

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// LocalService is what the check scripts of a sync group reveal about the program behind its VIPs.
type LocalService struct {
	// Tracked means that a script tests the service, and Undecided that one may or may not.
	Tracked, Undecided bool
	// hasStateless means that a script tests a service that is known to be stateless, and mayHaveState that one suggests otherwise.
	hasStateless, mayHaveState bool
	// hasRole means that a script selects a database by its role, and hasPrimary that only one should pass.
	hasRole, hasPrimary bool
}

// IsStateless reports whether any director whose checks pass can take the clients.
func (s LocalService) IsStateless() bool { return s.hasStateless && !s.Undecided && !s.mayHaveState }

// LocalServiceOf classifies the service of some instances that move together.
func LocalServiceOf(d spec.Desired, group []string, facts Facts) (s LocalService) {
	ports := statelessPortsOf(d, group, facts)

	for _, instance := range group {
		for name, tracker := range d.VRRPInstances[instance].TrackScripts {
			script := d.CheckScripts[name]

			switch {
			case testsService(d, tracker, script, facts):
				isStateless := checksStatelessOn(ports, script)
				s.Tracked = true
				s.hasStateless = s.hasStateless || isStateless
				s.mayHaveState = s.mayHaveState || !isStateless && !checksUnknownProgram(script)
				s.hasRole = s.hasRole || script.SelectsRole()
				s.hasPrimary = s.hasPrimary || script.SelectsPrimary()
			case NeedsClassification(tracker, script):
				s.Undecided = true
			}
		}
	}
	return s
}

// statelessPortsOf adds the health ports of the programs that a group tracks. Without that program, such a port may be anything.
func statelessPortsOf(d spec.Desired, group []string, facts Facts) []int {
	ports := statelessPorts
	for _, instance := range group {
		for name, tracker := range d.VRRPInstances[instance].TrackScripts {
			if script := d.CheckScripts[name]; testsService(d, tracker, script, facts) {
				ports = slices.Concat(ports, statelessPrograms[programOf(script)])
			}
		}
	}
	return ports
}

// MayTestService reports whether a tracker is neither a preference, a switch nor a probe of the network.
func MayTestService(d spec.Desired, tracker spec.Track, script spec.CheckScript) bool {
	return NeedsClassification(tracker, script) || testsService(d, tracker, script, Usual())
}

// testsService reports whether a tracker is known to test the program behind the VIPs. A ping tests the network.
func testsService(d spec.Desired, tracker spec.Track, script spec.CheckScript, facts Facts) bool {
	if NeedsClassification(tracker, script) {
		return ChecksStateless(script)
	}

	isElsewhere := tracker.ProvesService == nil && probesOtherHost(d, script, facts)
	return tracker.Proves(script) && script.Ping == nil && !isElsewhere
}

// probesOtherHost reports whether no probe of a script is sent to this director or to a VIP.
func probesOtherHost(d spec.Desired, script spec.CheckScript, facts Facts) bool {
	isOwn := func(a netip.Addr) bool { return slices.Contains(facts.Addresses, a) || d.SourceOf(a) != nil }
	hosts := script.OtherHosts()
	return hosts != nil && !slices.ContainsFunc(hosts, isOwn)
}

// NeedsClassification reports whether only proves_service can tell what the failure of a script means. A tracked file is usually a
// switch, and passes.
func NeedsClassification(tracker spec.Track, script spec.CheckScript) bool {
	return tracker.IsUnclassified(script) && script.File == ""
}

var (
	// statelessPrograms and statelessPorts identify proxies, web servers, DNS servers and the Kubernetes API. Each program has the
	// ports of its usual health and status pages. 8008 is never among them, because that is Patroni's.
	statelessPrograms = map[string][]int{
		"apache2": {8080, 8081, 8443}, "httpd": {8080, 8081, 8443}, "nginx": {8080, 8081, 8443},
		"caddy": {2019, 8080, 8443}, "envoy": {8080, 8443, 9901}, "traefik": {8080, 8082, 8443},
		"haproxy": {1936, 8080, 8404, 8405, 8443}, "squid": {3128}, "varnishd": {6081, 8080},
		"coredns": {8080, 8181}, "dnsdist": {8083}, "dnsmasq": nil, "named": {8053}, "unbound": nil,
		"kube-apiserver": nil,
	}
	statelessPorts = []int{53, 80, 443, 6443}
	// statefulPrograms are parts of the names of databases, file servers and queues.
	statefulPrograms = []string{
		"ceph", "drbd", "etcd", "galera", "gluster", "iscsi", "kafka", "ldap", "maria", "mongo", "nfs", "oracle", "patroni", "pg",
		"postgres", "postmaster", "rabbit", "redis", "samba", "slapd", "smb", "sql", "valkey", "vault",
	}
	// roleWords identify a page that reports the role of a database, whatever its port.
	roleWords = []string{"leader", "master", "primary", "read-only", "read-write", "replica"}
)

// ChecksStateless reports whether a script is known to test a service that has no primary.
func ChecksStateless(script spec.CheckScript) bool { return checksStatelessOn(statelessPorts, script) }

func checksStatelessOn(ports []int, script spec.CheckScript) bool {
	isStatelessPort := func(port *int) bool { return port != nil && slices.Contains(ports, *port) }
	namesRole := func(path string) bool {
		return slices.ContainsFunc(roleWords, func(word string) bool { return strings.Contains(strings.ToLower(path), word) })
	}

	switch {
	case script.Unit != "", script.Process != "":
		_, isKnown := statelessPrograms[programOf(script)]
		return isKnown
	case script.PostgreSQL != nil || script.MySQL != nil || script.Redis != nil:
		return false
	case script.TCP != nil && !isStatelessPort(script.TCP.Port):
		return false
	case script.HTTP != nil:
		return isStatelessPort(script.HTTP.Port) && !namesRole(script.HTTP.Path)
	}
	return script.TCP != nil || script.DNS != nil
}

// programOf returns the name of the unit or process that a script tests, or "".
func programOf(script spec.CheckScript) string {
	if script.Unit != "" {
		return strings.TrimSuffix(script.Unit, ".service")
	}
	return script.Process[strings.LastIndex(script.Process, "/")+1:]
}

// checksUnknownProgram reports whether a script tests a unit or a process whose name says nothing. The probes beside it then decide.
func checksUnknownProgram(script spec.CheckScript) bool {
	name := strings.ToLower(script.Unit + script.Process)
	return name != "" && !slices.ContainsFunc(statefulPrograms, func(part string) bool { return strings.Contains(name, part) })
}
