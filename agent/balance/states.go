package balance

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// states holds the state of services and real servers between passes. The zero value is empty.
type states struct {
	servers spec.Servers[serverState]
	// services has the health of each service, and which of its servers get traffic.
	services map[string]poolState
	// drains has the real server removals in progress.
	drains spec.Servers[drainState]
	// slowStarts are the servers in slow start.
	slowStarts spec.Servers[slowStart]
}

// serverState is the state of a real server between passes.
type serverState struct {
	// health is spec.Healthy or spec.Unhealthy by the last check that decided, or by what the kernel's table implied.
	// It is spec.HealthUnknown before both.
	health spec.Health
	// checked is set if the server's check had a result when this state was computed.
	checked bool
	// suspected is set if the server has been checked and has never passed. It may still be healthy because it was found in
	// the table, but fail open leaves failing servers there too.
	suspected bool
	// newcomer is set if the server was added to a working service and has not passed since, so its failure casts no doubt
	// on the check.
	newcomer bool
	// joined is set once the server has been healthy or has failed open. Only then does it stay in the table when it
	// becomes unhealthy.
	joined bool
	// idle is set if a drain or a weight of 0 keeps new connections from a healthy server.
	idle bool
	// full is set if the server's database has no free connection slot. It still counts as healthy.
	full bool
}

// reading is the kernel's table at one moment.
type reading struct {
	table ipvs.Table
	stats ipvs.Stats
	at    time.Time
}

// next returns the states for the current check results. A new server without a result takes its state from the kernel's
// table, so neither a restart nor the adoption of a service changes anything before the first checks finish.
func (s states) next(desired spec.Desired, health func(spec.ServerKey) spec.Health, r reading) states {
	next := states{
		drains:     s.nextDrains(desired, health, r),
		servers:    make(spec.Servers[serverState], len(desired.VirtualServers)),
		services:   make(map[string]poolState, len(desired.VirtualServers)),
		slowStarts: spec.Servers[slowStart]{},
	}
	counts := make(map[string]poolCount, len(desired.VirtualServers))
	for name, servers := range desired.RealServers {
		next.servers[name], counts[name] = s.nextOf(name, servers, desired, health, r, next.slowStarts)
	}
	for key, drain := range next.drains.All() {
		if state, known := s.servers.Get(key); known && !drain.ended {
			next.servers.Put(key, state) // for a server that comes back before it is gone
		}
	}
	for name, v := range desired.VirtualServers {
		was, known := s.services[name]
		if !known {
			was = poolInTable(v, desired.RealServers[name], r.table[serviceKey(v)])
		}
		next.services[name] = was.next(&v, counts[name])
		next.joinForced(name, desired.RealServers[name])
	}
	return next
}

// joinForced marks the servers that fail open as joined, so that their connections can finish afterward.
func (s states) joinForced(name string, servers map[netip.AddrPort]spec.RealServer) {
	pool := s.services[name]
	if !pool.failingOpen() {
		return
	}
	for address, server := range servers {
		if state := s.servers[name][address]; pool.forces(server, state) {
			state.joined = true
			s.servers[name][address] = state
		}
	}
}

// nextOf returns the next states of a virtual server's real servers, and what they add to its quorum. It adds their slow
// starts. There may be thousands of servers, so what they have in common is looked up once.
func (s states) nextOf(
	name string, servers map[netip.AddrPort]spec.RealServer, desired spec.Desired, health func(spec.ServerKey) spec.Health,
	r reading, slowStarts spec.Servers[slowStart],
) (next map[netip.AddrPort]serverState, count poolCount) {
	next = make(map[netip.AddrPort]serverState, len(servers))
	v := desired.VirtualServers[name]
	before, starting, drains := s.servers[name], s.slowStarts[name], desired.Drains[name]
	pool, serviceKnown := s.services[name]
	service, inTable := r.table[serviceKey(v)]
	working := pool.anyPasses || !serviceKnown && serviceHealthInTable(v, service) == spec.Healthy
	for address, server := range servers {
		key := spec.ServerKey{VirtualServer: name, Address: address}
		checked := checkedHealth(&v, server, key, health)
		state, known := before[address]
		if !known {
			state = firstState(v, server, service, inTable, address, serviceKnown)
			state.newcomer = working && !hasServed(&v, service, address)
			if inTable && !serviceKnown && state.health == spec.HealthUnknown && checked == spec.AssumedHealthy {
				state.health = spec.Unhealthy // the previous process had a reason to omit it
			}
		}

		// A slow start begins when the server becomes healthy or takes connections again. One that was failing open
		// already carries its full load.
		weight := server.Weight
		if _, drained := drains[address]; drained {
			weight = 0
		}
		start, starts := starting[address]
		wasIdle := state.idle
		state.idle = weight == 0
		recovers := checked == spec.Healthy && state.health != spec.Healthy
		if recovers && !pool.forces(server, state) || wasIdle && !state.idle {
			start, starts = slowStart{since: r.at}, true
		}
		state = state.after(checked)
		next[address] = state
		if starts && state.health == spec.Healthy {
			if start, starts = start.grow(r.at, v.Resolve(server).SlowStart.Std(), server.Weight); starts {
				slowStarts.Put(key, start)
			}
		}
		count.add(tierOf(server), weight, state)
	}
	return next, count
}

// after returns the state after a check result.
func (s serverState) after(checked spec.Health) serverState {
	s.checked, s.suspected = checked != spec.HealthUnknown, checked == spec.SuspectedUnhealthy
	s.newcomer = s.newcomer && checked != spec.Healthy && checked != spec.AssumedHealthy
	switch {
	case checked == spec.Healthy, checked == spec.Unhealthy:
		s.health = checked
	case checked == spec.SuspectedUnhealthy && s.health == spec.HealthUnknown:
		s.health = spec.Unhealthy // otherwise it is unchanged
	case checked == spec.AssumedHealthy && s.health == spec.HealthUnknown:
		s.health = spec.Healthy
	}
	s.joined = s.joined || s.health == spec.Healthy
	return s
}

// tableHealth returns the health from which the table is computed. A server that has never been healthy is not added as an
// unhealthy one.
func (s serverState) tableHealth() spec.Health {
	if s.health == spec.Unhealthy && !s.joined {
		return spec.HealthUnknown
	}
	return s.health
}

// checkedHealth returns the result of a server's check. A server without a check is healthy.
func checkedHealth(
	v *spec.VirtualServer, server spec.RealServer, key spec.ServerKey, health func(spec.ServerKey) spec.Health,
) spec.Health {
	if v.HealthCheck == nil && server.HealthCheck == nil {
		return spec.Healthy
	}
	return health(key)
}

// firstState returns the state of a new server until its check has a result: its state in the kernel's table, or else its
// initial state. If the service is also new to this process, a server that is missing from the table was removed by the
// previous process, and stays out regardless of its initial state.
func firstState(
	v spec.VirtualServer, server spec.RealServer, service ipvs.Service, inTable bool, address netip.AddrPort,
	serviceKnown bool,
) serverState {
	if destination, in := service.Destinations[address]; in {
		return stateInTable(v, server, destination)
	}
	if v.Resolve(server).InitialState == spec.InitialUp && (serviceKnown || !inTable) {
		return serverState{health: spec.Healthy, joined: true}
	}
	return serverState{}
}

// hasServed reports whether the kernel's table shows that a server gets traffic, or once did.
func hasServed(v *spec.VirtualServer, service ipvs.Service, address netip.AddrPort) bool {
	destination, in := service.Destinations[address]
	return destination.Weight > 0 || in && !v.KeepsPlaces()
}

// stateInTable returns what a destination in the kernel's table implies of its server.
func stateInTable(v spec.VirtualServer, server spec.RealServer, destination ipvs.Destination) serverState {
	// Weight 0 means unhealthy where unhealthy servers are quiesced. A configured weight of 0 looks the same, but then it
	// makes no difference.
	if action, _ := v.FailureAction(server); destination.Weight == 0 && action == spec.Quiesce {
		return serverState{health: spec.Unhealthy, joined: true}
	}
	return serverState{health: spec.Healthy, joined: true}
}

// server returns the state of a real server.
func (s states) server(key spec.ServerKey) serverState {
	state, _ := s.servers.Get(key)
	return state
}

// part returns the states of these virtual servers and their real servers.
func (s states) part(names []string) states {
	return states{
		servers: pick(s.servers, names), services: pick(s.services, names),
		drains: pick(s.drains, names), slowStarts: pick(s.slowStarts, names),
	}
}

// merge replaces the states of these virtual servers with those of a part.
func (s states) merge(part states, names []string) {
	replace(s.servers, part.servers, names)
	replace(s.services, part.services, names)
	replace(s.drains, part.drains, names)
	replace(s.slowStarts, part.slowStarts, names)
}

// clone returns a copy that merge does not change through the receiver.
func (s states) clone() states {
	return states{
		servers: maps.Clone(s.servers), services: maps.Clone(s.services),
		drains: maps.Clone(s.drains), slowStarts: maps.Clone(s.slowStarts),
	}
}

// slowStart tracks the weight ramp of a real server that recently became healthy.
type slowStart struct {
	since  time.Time
	weight int // the current weight
}

// slowStartStep is the interval between weight updates in a slow start.
const slowStartStep = time.Second

// grow advances a slow start. The weight rises linearly from 1 to the full weight, at which point starts is false.
func (s slowStart) grow(now time.Time, duration time.Duration, full int) (_ slowStart, starts bool) {
	passed := now.Sub(s.since)
	if full <= 1 || passed >= duration {
		return slowStart{}, false
	}
	s.weight = 1 + int(int64(full-1)*int64(max(0, passed)/time.Millisecond)/int64(duration/time.Millisecond))
	return s, true
}

// inSlowStart returns the virtual servers that have servers in slow start.
func (b *Balancer) inSlowStart() scope {
	return named(slices.Collect(maps.Keys(b.observed.states.slowStarts))...)
}

// withScriptWeights returns the desired state with the weights that check scripts have set. Until a script has a result,
// its server keeps its weight in the table, so a restart changes nothing.
func (b *Balancer) withScriptWeights(desired spec.Desired, table ipvs.Table) spec.Desired {
	if b.weights == nil {
		return desired
	}
	all, shared := desired.RealServers, true
	for name, v := range desired.VirtualServers {
		var servers map[netip.AddrPort]spec.RealServer // copied on the first change
		for address, server := range desired.RealServers[name] {
			weight := server.Weight
			if hasScriptWeight(v, server) {
				actual := table[serviceKey(v)].Destinations[address]
				weight = b.scriptWeight(spec.ServerKey{VirtualServer: name, Address: address}, weight, actual)
			}
			if weight == server.Weight {
				continue
			}
			if servers == nil {
				servers = maps.Clone(desired.RealServers[name])
			}
			server.Weight = weight
			servers[address] = server
		}
		if servers != nil {
			if shared {
				all, shared = maps.Clone(all), false
			}
			all[name] = servers
		}
	}
	desired.RealServers = all
	return desired
}

func (b *Balancer) scriptWeight(key spec.ServerKey, own int, actual ipvs.Destination) int {
	healthy := b.health(key) == spec.Healthy // read before the weight, because a first result sets both
	if weight, ok := b.weights(key); ok {
		return weight
	}
	if !healthy && actual.Weight > 0 {
		return int(actual.Weight)
	}
	return own
}

// hasScriptWeight reports whether a server's check script sets its weight.
func hasScriptWeight(v spec.VirtualServer, server spec.RealServer) bool {
	check := v.HealthCheck
	if server.HealthCheck != nil {
		check = server.HealthCheck
	}
	return check != nil && check.Script != nil && check.Script.DynamicWeight
}
