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
	// Whole services are what makes the list long, so room for them is reserved.
	missing := 0
	for key, want := range desired {
		if _, exists := actual[key]; !exists {
			missing += 1 + len(want.Destinations)
		}
	}
	ops := phases{additions: make([]Op, 0, missing)}

	for _, key := range desired.Keys() {
		want := desired[key]
		have, exists := actual[key]
		lifted := want.outOfOrder(have)

		switch {
		case !exists:
			ops.additions = append(ops.additions, Op{Action: AddService, Service: key, Options: want.Options})
		case have.Equal(want) && len(lifted) == 0:
			continue
		case have.Options != want.Options:
			ops.additions = append(ops.additions, Op{Action: EditService, Service: key, Options: want.Options})
		}
		ops.diffDestinations(key, have, want, lifted)
	}

	for _, key := range actual.Keys() {
		if _, wanted := desired[key]; !wanted {
			ops.deletions = append(ops.deletions, Op{Action: DeleteService, Service: key})
		}
	}

	return append(append(ops.additions, ops.quiesces...), ops.deletions...)
}

// phases collects operations in the three groups that Diff describes.
type phases struct{ additions, quiesces, deletions []Op }

// diffDestinations adds the operations for the destinations of one service. lifted has those to remove and add again.
func (p *phases) diffDestinations(key ServiceKey, have, want Service, lifted map[netip.AddrPort]bool) {
	for _, server := range want.differing(have, lifted) {
		_, exists := have.Destinations[server]
		edit := Op{Action: EditDestination, Service: key, Server: server, Destination: want.Destinations[server]}

		switch {
		case !exists:
			p.additions = append(p.additions, want.addition(key, server)...)
		case lifted[server]:
			p.additions = append(p.additions, Op{Action: LiftDestination, Service: key, Server: server})
			p.additions = append(p.additions, want.addition(key, server)...)
		case edit.Destination.Weight == 0:
			p.quiesces = append(p.quiesces, edit)
		default:
			p.additions = append(p.additions, edit)
		}
	}

	for _, server := range have.missingIn(want) {
		p.deletions = append(p.deletions, Op{Action: DeleteDestination, Service: key, Server: server})
	}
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
