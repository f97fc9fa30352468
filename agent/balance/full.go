package balance

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// markFull records which servers have no free connection slot, and whether their pools have others that do. A full server
// stays healthy, so that a peak costs neither the quorum nor a VIP.
func (s states) markFull(desired spec.Desired, isFull func(spec.ServerKey) bool) {
	for name, v := range desired.VirtualServers {
		pool := s.services[name]
		for address, server := range desired.RealServers[name] {
			state := s.servers[name][address]
			state.full = isFull(spec.ServerKey{VirtualServer: name, Address: address})
			s.servers[name][address] = state

			takesConnections := state.health == spec.Healthy && !state.idle && !pool.excludes(&v, server)
			if takesConnections && !state.full {
				pool.hasRoom = true
			}
		}
		s.services[name] = pool
	}
}
