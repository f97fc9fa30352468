package balance

import (
	"maps"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// states holds the state of services and real servers between passes. The zero value is empty.
//
// Each pass derives new states from the previous ones with next, and publishes them as part of its observation. From then
// on readers share the inner maps, so a virtual server's entries are only ever replaced as a whole.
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
//
// It starts as firstState, and changes with each check result in after. Three changes are final: a known health never
// becomes unknown, a server that has joined stays joined, and one that has passed is never a newcomer again. A healthy
// server has always joined.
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

	// veto is why a derived probe keeps a server out although its own check passes, or "".
	veto  string
	fault spec.ServerFault
	pause pause
	// gone is set while the server leaves the table, so that its clients are reset.
	gone bool
	// vacated is set while a drained server is out of the table, so that its UDP flows move.
	vacated bool
	// served is when an unhealthy server last got new connections. It is forgotten once other servers have served without it.
	served time.Time
	// spared is set if the narrow fail-open may keep the server.
	spared bool
}

// reading is the kernel's table at one moment, with the evidence for recommended virtual servers.
type reading struct {
	table   ipvs.Table
	stats   ipvs.Stats
	at      time.Time
	derived derivedEvidence
	flows   flowCounter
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

	// A server that is being removed keeps its state, in case it is configured again before it is gone.
	for key, drain := range next.drains.All() {
		if state, known := s.servers.Get(key); known && !drain.ended {
			next.servers.Put(key, state)
		}
	}

	for name, v := range desired.VirtualServers {
		was, known := s.services[name]
		if !known {
			was = poolInTable(v, desired.RealServers[name], r.table[KeyOf(v)])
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
	v := desired.VirtualServers[name]
	drains := desired.Drains[name]
	previous := s.servers[name]
	previousStarts := s.slowStarts[name]
	pool, serviceKnown := s.services[name]
	service, inTable := r.table[KeyOf(v)]

	history := serviceHistory{actual: service, inherited: inTable && !serviceKnown, working: pool.anyPasses}
	if !serviceKnown {
		history.working = serviceHealthInTable(v, service) == spec.Healthy
	}

	resultOf := func(address netip.AddrPort) (was serverState, checked spec.Health, weight int) {
		server := servers[address]
		checked = checkedHealth(&v, server, spec.ServerKey{VirtualServer: name, Address: address}, health)
		if _, drained := drains[address]; !drained {
			weight = server.Weight
		}

		was, known := previous[address]
		if !known {
			was = history.firstState(&v, address, server, checked)
		}
		return was, checked, weight
	}
	vetoes := r.derived.vetoes(name, &v, servers, resultOf)

	next = make(map[netip.AddrPort]serverState, len(servers))
	for address, server := range servers {
		key := spec.ServerKey{VirtualServer: name, Address: address}
		was, checked, weight := resultOf(address)
		was.veto, was.fault = vetoes[address].Out, vetoes[address].Fault
		checked = was.withVeto(checked)

		state := was.after(checked)
		state.idle = weight == 0
		if v.FailOpen.IsNarrow() {
			state = r.derived.spare(&v, key, server, pool, was, state, r.at)
		}
		next[address] = state
		count.add(tierOf(server), weight, state)

		// A slow start begins when the server becomes healthy or takes connections again. One that was failing open
		// already carries its full load.
		becomesHealthy := checked == spec.Healthy && was.health != spec.Healthy
		carriesLoad := pool.forces(server, was) && !state.idle
		recovers := becomesHealthy && !carriesLoad
		resumes := was.idle && !state.idle

		start, ramping := previousStarts[address]
		if recovers || resumes {
			start, ramping = slowStart{since: r.at}, true
		}
		if !ramping || state.health != spec.Healthy {
			continue
		}
		if grown, ongoing := start.grow(r.at, v.Resolve(server).SlowStart.Std(), server.Weight); ongoing {
			slowStarts.Put(key, grown)
		}
	}

	return next, count
}

// after returns the state after a check result.
func (s serverState) after(checked spec.Health) serverState {
	s.checked = checked != spec.HealthUnknown
	s.suspected = checked == spec.SuspectedUnhealthy
	if checked == spec.Healthy || checked == spec.AssumedHealthy {
		s.newcomer = false
	}

	// A suspicion or an assumption decides only if nothing else is known. It must not overturn what the kernel's table
	// implied, or one lost packet after a restart would remove a working server.
	switch {
	case checked == spec.Healthy, checked == spec.Unhealthy:
		s.health = checked
	case checked == spec.SuspectedUnhealthy && s.health == spec.HealthUnknown:
		s.health = spec.Unhealthy
	case checked == spec.AssumedHealthy && s.health == spec.HealthUnknown:
		s.health = spec.Healthy
	}

	if s.health == spec.Healthy {
		s.joined = true
	}
	return s
}

// withVeto returns the result of a server's check as the derived probes leave it.
func (s serverState) withVeto(checked spec.Health) spec.Health {
	if s.veto != "" && checked == spec.Healthy {
		return spec.Unhealthy
	}
	return checked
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

// serviceHistory is what is known about a service when one of its servers is seen for the first time.
type serviceHistory struct {
	// actual is the service in the kernel's table, or the zero value.
	actual ipvs.Service
	// inherited is set if the service is in the table but new to this process, as after a restart or an adoption.
	inherited bool
	// working is set if a server passed its check in the last pass or, without such a pass, has a weight in the table.
	working bool
}

// firstState returns the state of a new server before its check result is counted: what the kernel's table implies, or
// else its configured initial state.
func (h serviceHistory) firstState(v *spec.VirtualServer, address netip.AddrPort, server spec.RealServer, checked spec.Health) serverState {
	var state serverState
	destination, inTable := h.actual.Destinations[address]

	switch {
	case inTable:
		state = stateInTable(v, server, destination)

	case h.inherited:
		// The previous process had a reason to omit the server. Neither its initial state nor an assumption brings it
		// back.
		if checked == spec.AssumedHealthy {
			state.health = spec.Unhealthy
		}

	case v.Resolve(server).InitialState == spec.InitialUp:
		state = serverState{health: spec.Healthy, joined: true}
	}

	state.newcomer = h.working && !hasServed(v, h.actual, address)
	return state
}

// hasServed reports whether the kernel's table shows that a server gets traffic, or once did.
func hasServed(v *spec.VirtualServer, service ipvs.Service, address netip.AddrPort) bool {
	destination, inTable := service.Destinations[address]

	// With mh-fallback, even a server that has failed from the start is in the table.
	if v.KeepsPlaces() {
		return destination.Weight > 0
	}
	return inTable
}

// stateInTable returns what a destination in the kernel's table implies of its server.
func stateInTable(v *spec.VirtualServer, server spec.RealServer, destination ipvs.Destination) serverState {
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
