package balance

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// leftovers returns the agent's own services that are retiring, or that a pass could not remove.
func (b *Balancer) leftovers(seen observation) ipvs.Table {
	ours := b.ledger.partOf(seen.table)
	maps.DeleteFunc(ours, func(key ipvs.ServiceKey, _ ipvs.Service) bool { return seen.names[key] != "" })
	return ours
}

// foreign returns the sorted services in the table that belong to no virtual server. That includes the leftovers.
func (s *observation) foreign() []string {
	return s.servicesWhere(func(key ipvs.ServiceKey) bool { return s.names[key] == "" })
}

// unmanaged returns the sorted services that other programs have on the address of a virtual server.
func (s *observation) unmanaged(desired spec.Desired) []string {
	// A virtual server counts only after a pass has seen it. Until then, its own service has no name in the observation.
	addresses := make(map[netip.Addr]bool, len(s.keys))
	for name := range s.keys {
		if address := desired.VirtualServers[name].Address; address.IsValid() {
			addresses[address] = true
		}
	}

	return s.servicesWhere(func(key ipvs.ServiceKey) bool {
		_, isLeftover := s.leftovers[key]
		return s.names[key] == "" && !isLeftover && addresses[key.Address.Addr()]
	})
}

func (s *observation) servicesWhere(keep func(ipvs.ServiceKey) bool) (services []string) {
	for _, key := range s.table.Keys() {
		if keep(key) {
			services = append(services, key.String())
		}
	}
	return services
}

// MayShareTable reports whether another program has IPVS services, or may have, because no pass has read the table yet. It does not
// block.
func (b *Balancer) MayShareTable() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.observed.version == "" || len(b.others) > 0
}

// SharesTable is MayShareTable, but false in doubt.
func (b *Balancer) SharesTable() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.observed.table != nil && len(b.others) > 0
}

// noteOthers updates the services of other programs with what a pass has seen. The caller holds mu.
func (b *Balancer) noteOthers(seen observation) {
	if !seen.isPart() || b.others == nil {
		b.others = map[ipvs.ServiceKey]bool{}
	}
	for _, key := range seen.services {
		delete(b.others, key)
	}

	for key := range seen.table {
		if _, isLeftover := seen.leftovers[key]; seen.names[key] == "" && !isLeftover {
			b.others[key] = true
		}
	}
}
