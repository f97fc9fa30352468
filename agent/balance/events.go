package balance

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// announced is the state that events have reported so far. Each pass publishes the differences, so a state that changes and
// reverts between two passes causes no event.
type announced struct {
	// services and servers hold the reported states. They are nil before the first pass, which publishes no changes.
	services map[string]spec.VirtualServerState
	servers  spec.Servers[string]
	pauses   spec.Servers[announcedPauses]
	// drains holds the drains in progress. It is nil before the first pass.
	drains spec.Servers[spec.Drain]
}

// publishStates publishes the state changes of the services and servers in the scope. desired is the part of the desired
// state that is in the scope.
func (b *Balancer) publishStates(s scope, desired spec.Desired, seen observation) {
	first := b.announced.services == nil
	if first {
		b.announced.services = map[string]spec.VirtualServerState{}
		b.announced.servers = spec.Servers[string]{}
		b.announced.pauses = spec.Servers[announcedPauses]{}
	}

	ofServices := b.announceServices(desired, seen, first)
	ofServers := append(b.announcePauses(desired, seen), b.announceServers(desired, seen, first)...)
	b.forgetAnnounced(s, desired)

	// A service changes because of its servers, so their events come first.
	inOrder(ofServers)
	inOrder(ofServices)
	b.publish(append(ofServers, ofServices...)...)
}

// announceServices records the states of the virtual servers, and returns their changes unless this is the first pass.
func (b *Balancer) announceServices(desired spec.Desired, seen observation, first bool) (events []spec.Event) {
	for name, v := range desired.VirtualServers {
		from, known := b.announced.services[name]
		if !known {
			from.State = spec.ServiceDown // a new service is down until its servers are healthy
		}
		to := serviceState(name, v, seen)
		b.announced.services[name] = to
		if first {
			continue
		}

		if from.State != to.State {
			events = append(events, spec.Event{
				Type: spec.EventStateChanged, Kind: spec.KindVirtualServer, Name: name,
				State: &spec.StateChange{From: from.State, To: to.State},
			})
		}
		events = append(events, fallbackEvents(name, from, to)...)
	}

	return events
}

// announceServers is announceServices for the real servers.
func (b *Balancer) announceServers(desired spec.Desired, seen observation, first bool) (events []spec.Event) {
	for key, server := range desired.RealServers.All() {
		v, ok := desired.VirtualServers[key.VirtualServer]
		if !ok {
			continue
		}

		to := spec.ServerUnhealthy
		from, _ := b.announced.servers.Get(key)

		// Use the state from this pass. A first check result that arrived since would make a healthy server appear
		// unhealthy here.
		state := seen.states.server(key)
		switch {
		case state.health == spec.Healthy:
			to = spec.ServerHealthy
		case from == "" && !state.checked:
			continue
		}
		if from == to {
			continue
		}

		b.announced.servers.Put(key, to)
		if first {
			continue
		}

		statusOf := b.serverStatuses(key.VirtualServer, v, &seen)
		events = append(events, spec.Event{
			Type: spec.EventStateChanged, Kind: spec.KindRealServer, Name: key.VirtualServer, Server: key.Address.String(),
			Reason: statusOf(key.Address, server).Reason,
			State:  &spec.StateChange{From: from, To: to},
		})
	}

	return events
}

// fallbackEvents reports that a virtual server started or stopped using its backup servers, or failing open.
func fallbackEvents(name string, from, to spec.VirtualServerState) (events []spec.Event) {
	add := func(happened bool, t spec.EventType) {
		if happened {
			events = append(events, spec.Event{Type: t, Kind: spec.KindVirtualServer, Name: name})
		}
	}

	add(from.FailingOpen && !to.FailingOpen, spec.EventFailOpenEnded)
	add(from.BackupsActive && !to.BackupsActive, spec.EventBackupsEnded)
	add(!from.BackupsActive && to.BackupsActive, spec.EventBackupsBegun)
	add(!from.FailingOpen && to.FailingOpen, spec.EventFailOpenBegun)
	return events
}

// forgetAnnounced forgets the services and servers in the scope that are no longer desired.
func (b *Balancer) forgetAnnounced(s scope, desired spec.Desired) {
	for name := range within(s, b.announced.services) {
		if _, wanted := desired.VirtualServers[name]; !wanted {
			delete(b.announced.services, name)
		}
	}

	for name, servers := range within(s, b.announced.servers) {
		for address := range servers {
			if _, wanted := desired.RealServers[name][address]; !wanted {
				key := spec.ServerKey{VirtualServer: name, Address: address}
				b.announced.servers.Delete(key)
				b.announced.pauses.Delete(key)
			}
		}
	}
}

// publishDrains publishes the start and completion of the drains in the scope.
func (b *Balancer) publishDrains(s scope) {
	desired := b.latestDesired()
	first := b.announced.drains == nil
	if first {
		b.announced.drains = spec.Servers[spec.Drain]{}
	}

	var events []spec.Event
	addEvent := func(t spec.EventType, key spec.ServerKey, d spec.Drain, reason string) {
		events = append(events, spec.Event{
			Type: t, Kind: spec.KindRealServer, Name: key.VirtualServer, Server: key.Address.String(),
			Reason: reason, Drain: d.State(),
		})
	}

	// Ends come first, because one drain may have replaced another on the same server.
	for name, drains := range within(s, b.announced.drains) {
		for address, d := range drains {
			key := spec.ServerKey{VirtualServer: name, Address: address}
			now, ongoing := desired.Drains.Get(key)
			if ongoing && now.Since.Equal(d.Since) {
				continue
			}

			b.announced.drains.Delete(key)
			reason := "removed"
			if _, back := desired.RealServers.Get(key); back {
				reason = "in service again"
			} else if ongoing {
				reason = "is being removed"
			}
			addEvent(spec.EventDrainEnded, key, d, reason)
		}
	}

	for name, drains := range within(s, desired.Drains) {
		for address, d := range drains {
			key := spec.ServerKey{VirtualServer: name, Address: address}
			if _, known := b.announced.drains.Get(key); known {
				continue
			}

			b.announced.drains.Put(key, d)
			if !first {
				addEvent(spec.EventDrainBegun, key, d, "")
			}
		}
	}

	inOrder(events)
	b.publish(events...)
}

// inOrder sorts by object: maps have no order.
func inOrder(events []spec.Event) {
	slices.SortStableFunc(events, func(a, b spec.Event) int {
		if by := strings.Compare(a.Name, b.Name); by != 0 {
			return by
		}
		return strings.Compare(a.Server, b.Server)
	})
}
