package balance

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// withScriptWeights returns the desired state with the weights that check scripts have set. Until a script has a result,
// its server keeps its weight in the table, so a restart changes nothing.
func (b *Balancer) withScriptWeights(desired spec.Desired, table ipvs.Table) spec.Desired {
	// The maps of the desired state are shared, so they are copied on the first change.
	copied := false
	for name, v := range desired.VirtualServers {
		servers := b.reweighted(name, v, desired.RealServers[name], table)
		if servers == nil {
			continue
		}

		if !copied {
			desired.RealServers = maps.Clone(desired.RealServers)
			copied = true
		}
		desired.RealServers[name] = servers
	}

	return desired
}

// reweighted returns a copy of a virtual server's real servers with the weights from their check scripts, or nil if all
// have their configured weights.
func (b *Balancer) reweighted(
	name string, v spec.VirtualServer, servers map[netip.AddrPort]spec.RealServer, table ipvs.Table,
) (changed map[netip.AddrPort]spec.RealServer) {
	for address, server := range servers {
		if !hasScriptWeight(v, server) {
			continue
		}

		actual := table[KeyOf(v)].Destinations[address]
		weight := b.scriptWeight(spec.ServerKey{VirtualServer: name, Address: address}, server.Weight, actual)
		if weight == server.Weight {
			continue
		}

		if changed == nil {
			changed = maps.Clone(servers)
		}
		server.Weight = weight
		changed[address] = server
	}

	return changed
}

// scriptWeight returns the weight of a server whose check script may set one.
func (b *Balancer) scriptWeight(key spec.ServerKey, configured int, actual ipvs.Destination) int {
	// A first result sets both the health and the weight. If it arrived between the two reads in the opposite order, the
	// script would seem to have passed without setting a weight.
	healthy := b.health(key) == spec.Healthy
	if weight, ok := b.weights(key); ok {
		return weight
	}

	if !healthy && actual.Weight > 0 {
		return int(actual.Weight)
	}
	return configured
}

// hasScriptWeight reports whether a server's check script sets its weight.
func hasScriptWeight(v spec.VirtualServer, server spec.RealServer) bool {
	check := v.HealthCheck
	if server.HealthCheck != nil {
		check = server.HealthCheck
	}
	return check != nil && check.Script != nil && check.Script.DynamicWeight
}
