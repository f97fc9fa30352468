package check

import (
	"context"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Set replaces all targets: the real servers of services with a health check, and the check scripts. An unchanged check
// keeps its counters and times. A changed check keeps the health until its first result. A new target is unknown until
// then. Set may be called at any time, even before Run, and does not wait for results.
//
// If changed is not empty, it lists every virtual server that differs from the last call.
func (c *Checker) Set(d spec.Desired, changed ...string) {
	c.recordPresence(d, changed)
	c.updatePresence()

	var programs map[string]programScript
	if len(changed) == 0 {
		programs = programsOf(d)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	p := newPlanner(d)
	if len(changed) > 0 {
		for _, name := range changed {
			c.applyRename(d, name)
		}
		for _, name := range changed {
			c.setServers(d, p, name, c.configured[name])
		}
		c.uses.noteServices(d, changed)
		c.setPrograms()
	} else {
		for name := range d.VirtualServers {
			c.applyRename(d, name)
		}
		c.uses.reset(d, programs)
		c.setAll(d, p)
	}

	c.wake()
}

// applyRename moves the targets of a renamed virtual server to its new name.
func (c *Checker) applyRename(d spec.Desired, name string) {
	former := d.RenamedFrom(spec.KindVirtualServer, name)
	servers, known := c.servers[former]
	if _, exists := d.VirtualServers[name]; !exists || !known || c.servers[name] != nil {
		return
	}

	for _, t := range servers {
		t.id.server.VirtualServer = name
	}
	c.servers[name] = servers
	delete(c.servers, former)
	delete(c.configured, former)
}

// SetInstances is Set for a change that affects only VRRP instances.
func (c *Checker) SetInstances(d spec.Desired) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.forgetScripts(d)
	c.uses.noteTrackers(d)
	c.setPrograms()
	c.wake()
}

// forgetScripts stops the checks of deleted scripts, and discards the results on which no instance depends.
func (c *Checker) forgetScripts(d spec.Desired) {
	for name, t := range c.scripts {
		if _, wanted := d.CheckScripts[name]; wanted {
			continue
		}

		c.stopChecks(t)
		t.markDeleted()
		delete(c.uses.programs, name)
		if !tracked(d, name) {
			delete(c.scripts, name)
		}
	}
}

func (c *Checker) setAll(d spec.Desired, p planner) {
	c.forgetScripts(d)
	c.setPrograms()
	for name, script := range d.CheckScripts {
		if !script.IsProgram() {
			c.setScript(name, p.script(name), false)
		}
	}

	for name := range c.servers {
		c.setServers(d, p, name, configured{})
	}
	for name := range d.RealServers {
		c.setServers(d, p, name, configured{})
	}

	// A target that is added later is new, even if the previous process had one of that name.
	c.handover = Handover{}
}

// configured holds the settings, other than scripts, that determine the checks of a virtual server's real servers.
type configured struct {
	service serviceSettings
	servers map[netip.AddrPort]spec.RealServer
}

// serviceSettings are the settings of a virtual server that affect the checks of all its real servers.
type serviceSettings struct {
	check      *spec.HealthCheck
	address    netip.Addr
	forwarding forwarding
	// onFailure and drainTimeout decide which servers are fenced.
	onFailure    spec.FailureAction
	drainTimeout spec.Duration
}

func settingsOf(v *spec.VirtualServer) serviceSettings {
	return serviceSettings{
		check:        v.HealthCheck,
		address:      v.Address,
		forwarding:   forwardingOf(v),
		onFailure:    v.OnFailure,
		drainTimeout: v.DrainTimeout,
	}
}

// setServers configures the checks of a virtual server's real servers. There may be thousands, so it skips unchanged ones.
func (c *Checker) setServers(d spec.Desired, p planner, name string, was configured) {
	members := d.RealServers[name]
	service, exists := d.VirtualServers[name]
	if !exists {
		members = nil
	}

	settings := settingsOf(&service)
	if was.service != settings {
		was = configured{}
	}

	targets := c.servers[name]
	if targets == nil {
		targets = make(map[netip.AddrPort]*target, len(members))
	}
	for address, server := range members {
		t := targets[address]
		if before, known := was.servers[address]; known && t != nil && before == server {
			continue
		}

		key := spec.ServerKey{VirtualServer: name, Address: address}
		targets[address] = c.configure(t, targetID{server: key}, p.server(key, &service, server, targets), service.Fences(server))
	}

	for address, t := range targets {
		if len(targets) == len(members) {
			break // none is left to remove
		}
		if _, wanted := members[address]; !wanted {
			c.stopChecks(t)
			delete(targets, address)
		}
	}

	c.servers[name] = targets
	c.configured[name] = configured{service: settings, servers: members}
	if len(targets) == 0 {
		delete(c.servers, name)
		delete(c.configured, name)
	}
}

// configure configures a target, and creates it if t is nil.
func (c *Checker) configure(t *target, of targetID, want *plan, fenced bool) *target {
	if t != nil && t.want.equal(want) {
		t.fenced = fenced
		return t
	}

	var was TargetHandover
	var handedOver bool
	if t == nil {
		t = &target{id: of}
		was, handedOver = c.takeHandover(of)
	}

	// A target that joins a series records its last result immediately, and fenced decides how that counts.
	t.fenced = fenced
	t.configure(want)
	if want != nil && handedOver {
		t.restore(was)
	}
	if want != nil && c.inactiveAddresses[want.activeAddress] {
		t.pause()
	}

	// A change that leaves the rounds as they are, such as one of rise or fall, keeps their schedule.
	if t.series != nil && t.run != nil && t.series.key() == t.run.key() {
		return t
	}

	c.stopChecks(t)
	switch {
	case t.run == nil:
	case handedOver:
		c.resumeChecks(t, was.Due)
	default:
		c.startChecks(t)
		c.useTrial(t)
	}
	return t
}

// startChecks adds the target to the series of its check, which it creates if needed.
func (c *Checker) startChecks(t *target) {
	key := t.run.key()
	s := c.series[key]
	if s == nil {
		s = &series{plan: t.run}
		c.series[key] = s
		c.unscheduled = append(c.unscheduled, s)
	}

	before := t.counter.health
	changed := s.join(t)
	if changed {
		c.reportHealth(t, before)
	}

	// If the other targets are unhealthy already, the next round was scheduled without the retry interval.
	betweenRounds := s.end == nil && !s.due.IsZero()
	if betweenRounds && s.retries() {
		c.advance(s, s.round.retryInterval)
	}
}

// stopChecks removes the target from its series. A round without other targets is canceled.
func (c *Checker) stopChecks(t *target) {
	s := t.series
	if s == nil {
		return
	}
	abandoned := s.leave(t)
	if !abandoned {
		return
	}

	delete(c.series, s.key())
	s.stopWatching()
	s.stopWatchingExits()

	switch {
	case s.end != nil:
		s.end(context.Canceled)
	case s.due.IsZero():
		// It waits for its first round. startFirstRound will find that it has no targets.
	default:
		c.waiting.remove(s)
	}
}

// forwarding is what the VIP paths of a service's real servers depend on, apart from its address and their own specs.
type forwarding struct {
	method   spec.ForwardingMethod
	tunnel   *spec.TunnelOptions
	protocol spec.Protocol
	port     int
	follow   string
}

func forwardingOf(v *spec.VirtualServer) forwarding {
	return forwarding{v.ForwardingMethod, v.Tunnel, v.Protocol, v.Port, v.Follow}
}
