package system

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// FirewallNeedsConntrack reports whether the firewall passes the responses of a recommended service's nat servers only with
// net.ipv4.vs.conntrack. That applies to all services of the host, so obstacle says which other one it may stop, or is "".
func (s *System) FirewallNeedsConntrack(d spec.Desired) (needs bool, obstacle string) {
	director, filtered := s.FirewallNeeds(s.Running())
	if !filtered {
		return false, ""
	}

	for name, v := range d.VirtualServers {
		if !needs && v.Recommended && len(recommended.NATServers(d, name)) > 0 {
			needs = s.Firewall.NeedsConntrack(director, flows.Service{Name: name, Spec: v, Servers: d.RealServers[name]})
		}
	}
	if !needs {
		return false, ""
	}
	return true, s.harmedByConntrack(d)
}

// harmedByConntrack finds a dr or tunnel service whose packets conntrack would find invalid. The agent's nftables rules prevent
// that, but they match only addresses and ports, and protect no other program's services.
func (s *System) harmedByConntrack(d spec.Desired) string {
	if s.Balancer.SharesTable() {
		return "another program has IPVS services"
	}

	for _, name := range slices.Sorted(maps.Keys(d.VirtualServers)) {
		v := d.VirtualServers[name]
		isProtected := v.FirewallMark == 0 && v.Port != 0 && !s.Rules.Unsupported(v.AddressFamily())
		if isProtected || v.Protocol == spec.UDP {
			continue
		}

		for _, server := range d.RealServers[name] {
			if server.Method(&v) != spec.NAT {
				return fmt.Sprintf("the firewall might then drop the connections of virtual server %s", name)
			}
		}
	}
	return ""
}
