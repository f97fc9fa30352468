package ipvs

import (
	"net/netip"
	"slices"
)

// Diff returns the minimal operations that turn actual into desired. They are in this order:
//
//  1. Services and destinations that are added, and edits that keep a destination in service. This includes destinations
//     that are re-added to fix their order: see Placement.
//  2. Destinations that get weight 0.
//  3. Deletions.
//
// So a service that has destinations before and after is never without one in between, and a service that moves to another
// address is added before the old one is deleted.
func Diff(actual, desired Table) []Op {
	missing := 0
	for key, want := range desired {
		if _, exists := actual[key]; !exists {
			missing += 1 + len(want.Destinations)
		}
	}
	additions := make([]Op, 0, missing)
	var quiesces, deletions []Op
	for _, key := range desired.Keys() {
		want := desired[key]
		have, exists := actual[key]
		lifted := want.outOfOrder(have)
		switch {
		case exists && have.Equal(want) && len(lifted) == 0:
			continue
		case !exists:
			additions = append(additions, Op{Action: AddService, Service: key, Options: want.Options})
		case have.Options != want.Options:
			additions = append(additions, Op{Action: EditService, Service: key, Options: want.Options})
		}
		for _, server := range want.differing(have, lifted) {
			_, exists := have.Destinations[server]
			op := Op{Action: AddDestination, Service: key, Server: server, Destination: want.Destinations[server]}
			switch {
			case !exists:
				additions = append(additions, want.addition(key, server)...)
			case lifted[server]:
				additions = append(additions, Op{Action: LiftDestination, Service: key, Server: server})
				additions = append(additions, want.addition(key, server)...)
			case op.Destination.Weight == 0:
				op.Action = EditDestination
				quiesces = append(quiesces, op)
			default:
				op.Action = EditDestination
				additions = append(additions, op)
			}
		}
		for _, server := range have.missingIn(want) {
			deletions = append(deletions, Op{Action: DeleteDestination, Service: key, Server: server})
		}
	}
	for _, key := range actual.Keys() {
		if _, wanted := desired[key]; !wanted {
			deletions = append(deletions, Op{Action: DeleteService, Service: key})
		}
	}
	return append(append(additions, quiesces...), deletions...)
}

// differing returns the sorted destinations that are lifted, or are missing or different in other. There are usually few.
func (s Service) differing(other Service, lifted map[netip.AddrPort]bool) (servers []netip.AddrPort) {
	for server, is := range s.Destinations {
		if was, present := other.Destinations[server]; !present || was != is || lifted[server] {
			servers = append(servers, server)
		}
	}
	slices.SortFunc(servers, netip.AddrPort.Compare)
	return servers
}

// missingIn returns, in order, the destinations that another service does not have.
func (s Service) missingIn(other Service) (servers []netip.AddrPort) {
	for server := range s.Destinations {
		if _, present := other.Destinations[server]; !present {
			servers = append(servers, server)
		}
	}
	slices.SortFunc(servers, netip.AddrPort.Compare)
	return servers
}
