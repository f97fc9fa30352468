package balance

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxAge is how long the status may use a cached observation. The agent's own changes appear immediately, but external
// changes and counters may lag by this much.
const maxAge = time.Second

// Status returns the status of each virtual server by name, the status of IPVS, and the table's drift.
func (b *Balancer) Status(ctx context.Context) (map[string]spec.VirtualServerStatus, spec.IPVSStatus, []spec.Drift) {
	b.Refresh(ctx)
	desired, seen := b.current()
	services := map[string]spec.VirtualServerStatus{}
	if desired != nil {
		services = b.serviceStatuses(*desired, seen)
	}
	kernel, drift := seen.overview(desired)
	return services, kernel, drift
}

// Overview is Status without the services.
func (b *Balancer) Overview(ctx context.Context) (spec.IPVSStatus, []spec.Drift) {
	b.Refresh(ctx)
	desired, seen := b.current()
	return seen.overview(desired)
}

// overview returns the status of IPVS and the table's drift. Foreign services cannot be identified while desired is nil.
func (s *observation) overview(desired *spec.Desired) (spec.IPVSStatus, []spec.Drift) {
	kernel := spec.IPVSStatus{Available: s.version != "", Version: s.version, Reason: s.reason}
	if desired != nil {
		kernel.ForeignServices = s.foreign()
	}
	if len(kernel.ForeignServices) > 0 {
		kernel.UnmanagedServices = s.unmanaged(*desired)
	}
	return kernel, s.drift()
}

// ServiceStatus returns the status of one service as of the last pass. It does not read the kernel's table, so the counters
// may be as old as the last comparison of the whole table.
func (b *Balancer) ServiceStatus(name string) (_ spec.VirtualServerStatus, ok bool) {
	desired, seen, ok := b.currentOf(name)
	if !ok {
		return spec.VirtualServerStatus{}, false
	}
	return b.serviceStatuses(desired, seen)[name], true
}

// ServerStatus is the part of ServiceStatus that covers one real server. The service may have thousands.
func (b *Balancer) ServerStatus(key spec.ServerKey) (_ spec.VirtualServerStatus, ok bool) {
	desired, seen, ok := b.currentOf(key.VirtualServer)
	if !ok {
		return spec.VirtualServerStatus{}, false
	}

	desired.RealServers = onlyServer(desired.RealServers, key)
	desired.Drains = onlyServer(desired.Drains, key)
	return b.serviceStatuses(desired, seen)[key.VirtualServer], true
}

func onlyServer[V any](all spec.Servers[V], key spec.ServerKey) spec.Servers[V] {
	one := spec.Servers[V]{}
	if v, ok := all.Get(key); ok {
		one.Put(key, v)
	}
	return one
}

// Service reports whether a virtual server is up: whether the servers that get traffic reach its quorum, including backup
// servers and those that fail open. known is false while that depends on pending first checks, and when there is no such
// virtual server. It does not read the kernel's table.
func (b *Balancer) Service(name string) (up, known bool) {
	health := b.currentPool(name).health
	return health == spec.Healthy, health != spec.HealthUnknown
}

// LastResort reports whether a virtual server is up only because it fails open. The director may be cut off from the
// servers, so it should get traffic only if no other director does better.
func (b *Balancer) LastResort(name string) bool {
	b.mu.Lock()
	possible := b.desired != nil && b.desired.VirtualServers[name].FailOpen.IsOn()
	b.mu.Unlock()
	return possible && b.currentPool(name).lastResort
}

// Recovered reports whether all servers of a virtual server are healthy, both in the kernel's table and by the latest
// check results. Until then, this director may hash a connection to another server than the other directors do.
func (b *Balancer) Recovered(name string) bool {
	desired, seen, ok := b.currentOf(name)
	if !ok || seen.degraded[name] != "" {
		return false
	}

	v := desired.VirtualServers[name]
	for address, server := range desired.RealServers[name] {
		key := spec.ServerKey{VirtualServer: name, Address: address}
		applied := seen.states.server(key)
		if applied.health != spec.Healthy || applied.after(checkedHealth(&v, server, key, b.health)).health != spec.Healthy {
			return false
		}
	}
	return true
}

// currentPool returns the state of a virtual server by the latest check results, which no pass may have seen yet.
func (b *Balancer) currentPool(name string) poolState {
	desired, seen, ok := b.currentOf(name)
	if !ok {
		return poolState{}
	}

	desired = b.withScriptWeights(desired, seen.table)
	v := desired.VirtualServers[name]
	servers, pool := desired.RealServers[name], seen.states.services[name]
	resultOf := func(address netip.AddrPort) (was serverState, checked spec.Health, weight int) {
		key := spec.ServerKey{VirtualServer: name, Address: address}
		return seen.states.server(key), checkedHealth(&v, servers[address], key, b.health), activeWeight(desired, key, servers[address])
	}
	vetoes := b.derived.vetoes(name, &v, servers, resultOf)

	var count poolCount
	for address, server := range servers {
		was, checked, weight := resultOf(address)
		was.veto = vetoes[address].Out

		state := was.after(was.withVeto(checked))
		if v.FailOpen.IsNarrow() {
			state = b.derived.spare(&v, spec.ServerKey{VirtualServer: name, Address: address}, server, pool, was, state, time.Now())
		}
		count.add(tierOf(server), weight, state)
	}

	return pool.next(&v, count)
}

// Awaited returns the sorted virtual servers on these addresses whose health is not known yet. Without addresses it
// considers all virtual servers, because hooks may move any address. Before the desired state is set, it returns no names
// and awaited is true.
func (b *Balancer) Awaited(addresses []netip.Addr) (virtualServers []string, awaited bool) {
	desired := b.latestDesired()
	if desired == nil {
		return nil, true
	}

	for name, v := range desired.VirtualServers {
		if len(addresses) == 0 || slices.Contains(addresses, v.Address) {
			if _, known := b.Service(name); !known {
				virtualServers = append(virtualServers, name)
			}
		}
	}

	slices.Sort(virtualServers)
	return virtualServers, len(virtualServers) > 0
}

// current returns the desired state, nil before SetDesired, and a copy of the observation.
func (b *Balancer) current() (*spec.Desired, observation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.desired, b.observed.clone()
}

// currentOf is current for one virtual server; ok is false if it does not exist.
func (b *Balancer) currentOf(name string) (of spec.Desired, seen observation, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.desired == nil {
		return spec.Desired{}, observation{}, false
	}

	of = b.desired.Of(name)
	_, ok = of.VirtualServers[name]
	seen = b.observed.part(named(name), of)

	// Until a pass has processed a rename, the states are under the former name.
	if former := b.formerName(name); former != "" {
		seen.states = b.observed.states.part([]string{former})
		seen.states.rename(former, name)
	}
	return of, seen, ok
}

// Refresh reads the table again if the observation is old, unless a pass is running.
func (b *Balancer) Refresh(ctx context.Context) {
	select {
	case b.passing <- struct{}{}:
		defer b.endPass()
	default:
		return
	}

	b.mu.Lock()
	seen := b.observed
	b.mu.Unlock()
	if time.Since(seen.at) < maxAge {
		return
	}

	if err := b.reread(ctx, &seen); err != nil {
		// A canceled request shows nothing about the kernel.
		if ctx.Err() != nil {
			return
		}
		seen.unreadable(err)
	}
	b.setObserved(seen)
}

// reread reads the whole table into an observation, which is unchanged after an error.
func (b *Balancer) reread(ctx context.Context, seen *observation) error {
	version, err := b.kernel.Info(ctx)
	if err != nil {
		return err
	}
	table, stats, err := b.readTable(ctx, seen.table)
	if err != nil {
		return err
	}

	seen.version, seen.reason = version, ""
	seen.setTable(table, stats)
	return nil
}

func (b *Balancer) serviceStatuses(desired spec.Desired, seen observation) map[string]spec.VirtualServerStatus {
	desired = b.withScriptWeights(desired, seen.table)
	services := make(map[string]spec.VirtualServerStatus, len(desired.VirtualServers))
	for name, v := range desired.VirtualServers {
		state := serviceState(name, v, seen)
		service := spec.VirtualServerStatus{
			VirtualServerState: state,
			WarningFields:      fallbackWarnings(state).About(spec.KindVirtualServer.Named(name)).Fields(),
			Identity:           v.Identity(),
			Scheduler:          v.Scheduler,
			AdditionalPorts:    v.AdditionalPorts,
			SourceAddress:      v.SourceAddress(),
			AllowedNetworks:    len(v.Clients.Networks()),
			Traffic:            traffic(seen.stats[KeyOf(v)].Traffic),
			RealServers:        make(map[string]spec.RealServerStatus, len(desired.RealServers[name])),
		}

		statusOf := b.serverStatuses(name, v, &seen)
		primariesDown := seen.states.services[name].primaries == spec.Unhealthy
		for address, wanted := range desired.RealServers[name] {
			server := statusOf(address, wanted)
			service.RealServers[address.String()] = server

			countsForQuorum := !wanted.Backup || primariesDown
			if server.Healthy && countsForQuorum {
				service.LiveWeight += activeWeight(desired, spec.ServerKey{VirtualServer: name, Address: address}, wanted)
			}
		}

		for address, d := range desired.Drains[name] {
			server := service.RealServers[address.String()]
			if d.Removes() {
				server = statusOf(address, *d.Server)
			}
			server.Drain = d.State()
			key := spec.ServerKey{VirtualServer: name, Address: address}
			server.ConnectionsLeft = b.flows.left(v, key, seen.stats[KeyOf(v)].Destinations[address].Connections)
			if !d.Removes() && server.PersistentConnections > 0 && !b.expiresTemplates() {
				server.ReturningClients = b.withoutProbes(key, server.PersistentConnections)
			}
			service.RealServers[address.String()] = server
		}

		services[name] = service
	}
	return services
}

// serviceState returns the state of a service as of the last pass.
func serviceState(name string, v spec.VirtualServer, seen observation) spec.VirtualServerState {
	pool := seen.states.services[name]
	state := spec.VirtualServerState{State: spec.ServiceDown, FailingOpen: pool.failingOpen(), BackupsActive: pool.backupsActive}
	service, exists := seen.table[KeyOf(v)]
	state.Standby = seen.standby[KeyOf(v)]

	// A service on standby is absent from the table on purpose.
	applied := exists || state.Standby != ""
	if applied && pool.health == spec.Healthy {
		state.State = spec.ServiceUp
	}
	if why := seen.degraded[name]; why != "" {
		state.State, state.Reason = spec.ServiceDegraded, why
	}

	if v.SorryServer != nil {
		state.SorryServer = service.Destinations[v.SorryServer.AddrPort()].Weight > 0
	}
	return state
}

// fallbackWarnings reports that a virtual server fails open or uses its backup servers.
func fallbackWarnings(s spec.VirtualServerState) (all spec.Warnings) {
	if s.FailingOpen {
		all = append(all, spec.Warning{
			Code: spec.WarningFailingOpen, Fix: "fix the health check or the servers",
			Message: "the service is failing open and sends traffic to unhealthy servers, because too few pass their health checks",
		})
	}
	if s.BackupsActive {
		all = append(all, spec.Warning{
			Code: spec.WarningBackupsActive, Fix: "restore the primary servers",
			Message: "the service sends traffic to its backup servers, because the primary servers are below quorum",
		})
	}
	return all
}

// serverStatuses returns a function that reports the servers of one service, so that the service is looked up only once.
func (b *Balancer) serverStatuses(name string, v spec.VirtualServer, seen *observation) func(netip.AddrPort, spec.RealServer) spec.RealServerStatus {
	key := KeyOf(v)
	destinations := seen.table[key].Destinations
	counters := seen.stats[key].Destinations
	pool := seen.states.services[name]
	servers := seen.states.servers[name]

	return func(address netip.AddrPort, wanted spec.RealServer) spec.RealServerStatus {
		checked, reason := spec.Healthy, ""
		if v.Resolve(wanted).HealthCheck != nil {
			checked, reason = b.checks.Server(spec.ServerKey{VirtualServer: name, Address: address})
		}

		if withVeto := servers[address].withVeto(checked); withVeto != checked {
			checked, reason = withVeto, servers[address].veto
		}

		state := servers[address].after(checked)
		if state.health == spec.Unhealthy && !pool.forces(wanted, state) && !state.drainsByVeto(&v, wanted) {
			if action, why := v.FailureAction(wanted); action == spec.Remove {
				reason = strings.TrimPrefix(reason+"; ", "; ") + "taken out of the table: " + why
			}
		}

		counted := counters[address]
		_, slowStart := seen.states.slowStarts[name][address]
		return spec.RealServerStatus{
			RealServerState: spec.RealServerState{
				Healthy: state.health == spec.Healthy, Weight: int(destinations[address].Weight), Reason: reason, Backup: wanted.Backup,
				Paused: state.pause.currentReason(), Fault: state.fault,
			},
			Pauses:                state.pause.count,
			ActiveConnections:     uint64(counted.Connections.Active),
			InactiveConnections:   uint64(counted.Connections.Inactive),
			PersistentConnections: uint64(counted.Connections.Persistent),
			Traffic:               traffic(counted.Traffic),
			ConnectionRate:        counted.Traffic.PerSecond.Connections,
			SlowStart:             slowStart,
			Limit:                 b.overloads.limit(key, seen.table[key], address),
		}
	}
}
