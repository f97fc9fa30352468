package balance

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// adopt keeps the existing real servers of an externally created service that a virtual server takes over. Terraform
// creates real servers one by one after their service, so removing them would disconnect clients from servers that are
// about to be configured. The service's drain timeout runs while a real server of its own takes connections. After
// that, the next comparison removes those that are still unconfigured.
func (b *Balancer) adopt(seen observation, desired spec.Desired, now time.Time) {
	for name, v := range desired.VirtualServers {
		key := KeyOf(v)
		if _, wanted := seen.desired[key]; !wanted {
			continue // it is on standby
		}

		service, inTable := seen.table[key]
		until, adopted := b.adopted[key]
		isForeign := inTable && !b.ledger.has(key)
		if !adopted && !isForeign {
			continue
		}

		hasOwnServers := takesConnections(seen.desired[key], desired.RealServers[name])
		switch {
		case !hasOwnServers:
			until = time.Time{}
		case until.IsZero():
			until = now.Add(v.DrainTimeout.Std())
		}

		if isOver := hasOwnServers && !now.Before(until); isOver || !inTable {
			delete(b.adopted, key)
			continue
		}
		b.adopted[key] = until

		keepUndecided(seen.desired[key], service, v.SorryServer, func(address netip.AddrPort) bool {
			server := spec.ServerKey{VirtualServer: name, Address: address}
			_, wanted := desired.RealServers.Get(server)
			_, drained := desired.Drains.Get(server)
			return wanted || drained
		})
	}
}

// takesConnections reports whether one of these servers has weight in a service. A mistyped one never gets any.
func takesConnections(service ipvs.Service, servers map[netip.AddrPort]spec.RealServer) bool {
	for address := range servers {
		if service.Destinations[address].Weight > 0 {
			return true
		}
	}
	return false
}

// resumeAdoptions continues the adoptions of an earlier process, whose services are in the ledger by now. Their timeouts
// start over.
func (b *Balancer) resumeAdoptions() {
	recorded, _ := b.adoptions.Entries() // recordAdoptions reports the error
	for _, key := range recorded {
		b.adopted[key] = time.Time{}
	}
}

// recordAdoptions stores the adoptions that continue. It forgets services that are no longer ours, so that one which is recreated
// externally is adopted again.
func (b *Balancer) recordAdoptions() error {
	maps.DeleteFunc(b.adopted, func(key ipvs.ServiceKey, _ time.Time) bool { return !b.ledger.has(key) })

	recorded, err := b.adoptions.Entries()
	if err != nil {
		return fmt.Errorf("read the list of adopted services: %w", err)
	}

	ended := slices.DeleteFunc(recorded, func(key ipvs.ServiceKey) bool {
		_, continues := b.adopted[key]
		return continues
	})
	if len(ended)+len(b.adopted) == 0 {
		return nil
	}

	if err := errors.Join(b.adoptions.Forget(ended...), b.adoptions.Record(slices.Collect(maps.Keys(b.adopted))...)); err != nil {
		return fmt.Errorf("update the list of adopted services: %w", err)
	}
	return nil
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
