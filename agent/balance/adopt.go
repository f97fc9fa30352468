package balance

import (
	"maps"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// adopt keeps the existing real servers of an externally created service that a virtual server takes over. Terraform
// creates real servers one by one after their service, so removing them would disconnect clients from servers that are
// about to be configured. After the service's drain timeout, the next comparison removes those that are still unconfigured.
// A restart cuts this period short, because the agent then owns the service.
func (b *Balancer) adopt(seen observation, desired spec.Desired, now time.Time) {
	for name, v := range desired.VirtualServers {
		key := serviceKey(v)
		if _, wanted := seen.desired[key]; !wanted {
			continue // it is on standby
		}

		service, inTable := seen.table[key]
		until, adopted := b.adopted[key]
		isForeign := inTable && !b.ledger.has(key)
		if isForeign && !adopted {
			adopted = true
			until = now.Add(v.DrainTimeout.Std())
			b.adopted[key] = until
		}
		if !adopted {
			continue
		}

		if !inTable || !now.Before(until) {
			delete(b.adopted, key)
			continue
		}

		keepUndecided(seen.desired[key], service, v.SorryServer, func(address netip.AddrPort) bool {
			server := spec.ServerKey{VirtualServer: name, Address: address}
			_, wanted := desired.RealServers.Get(server)
			_, drained := desired.Drains.Get(server)
			return wanted || drained
		})
	}
}

// forgetAdopted forgets services that are no longer ours. If one is recreated externally, it is adopted again.
func (b *Balancer) forgetAdopted() {
	maps.DeleteFunc(b.adopted, func(key ipvs.ServiceKey, _ time.Time) bool { return !b.ledger.has(key) })
}

// keepUndecided copies the existing destinations for which decided is false into the desired service. While there are any,
// the sorry server is neither added nor removed, because it is not yet known whether it is needed.
func keepUndecided(desired, actual ipvs.Service, sorry *spec.SorryServer, decided func(netip.AddrPort) bool) {
	before := len(desired.Destinations)
	for address, destination := range actual.Destinations {
		if _, wanted := desired.Destinations[address]; !wanted && !decided(address) {
			desired.Destinations[address] = destination
		}
	}

	if sorry == nil || len(desired.Destinations) == before {
		return
	}
	if _, inTable := actual.Destinations[sorry.AddrPort()]; !inTable {
		delete(desired.Destinations, sorry.AddrPort())
	}
}
