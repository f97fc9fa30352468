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
	// drains holds the drains in progress. It is nil before the first pass.
	drains spec.Servers[spec.Drain]
}

// publishStates publishes the state changes of the services and servers in the scope. desired is the part of the desired
// state that is in the scope.
func (b *Balancer) publishStates(s scope, desired spec.Desired, seen observation) {
	first := b.announced.services == nil
	if first {
		b.announced.services, b.announced.servers = map[string]spec.VirtualServerState{}, spec.Servers[string]{}
	}
	var ofServers, ofServices []spec.Event
	change := func(e spec.Event, from, to string) []spec.Event {
		if first || from == to {
			return nil
		}
		e.Type, e.State = spec.EventStateChanged, &spec.StateChange{From: from, To: to}
		return []spec.Event{e}
	}
	for name, v := range desired.VirtualServers {
		from, known := b.announced.services[name]
		if !known {
			from.State = spec.ServiceDown // a new service is down until its servers are healthy
		}
		to := serviceState(name, v, seen)
		b.announced.services[name] = to
		ofServices = append(ofServices, change(spec.Event{Kind: spec.KindVirtualServer, Name: name}, from.State, to.State)...)
		if !first {
			ofServices = append(ofServices, fallbackEvents(name, from, to)...)
		}
	}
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
		reason := b.serverStatuses(key.VirtualServer, v, &seen)(key.Address, server).Reason
		event := spec.Event{
			Kind: spec.KindRealServer, Name: key.VirtualServer, Server: key.Address.String(), Reason: reason,
		}
		ofServers = append(ofServers, change(event, from, to)...)
	}
	b.forgetAnnounced(s, desired)
	inOrder(ofServers)
	inOrder(ofServices)
	b.publish(append(ofServers, ofServices...)...) // a service changes because of its servers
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
				b.announced.servers.Delete(spec.ServerKey{VirtualServer: name, Address: address})
			}
		}
	}
}

// publishDrains publishes the start and completion of the drains in the scope.
func (b *Balancer) publishDrains(s scope) {
	b.mu.Lock()
	desired := *b.desired
	b.mu.Unlock()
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
