package check

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Config is the configuration of a Checker.
type Config struct {
	// Prober runs the checks: a Network, or AlwaysHealthy.
	Prober Prober
	// Starter runs checks without a goroutine, usually a Connector. If it is nil, Prober runs all checks.
	Starter Starter
	// Files are those that Prober reads. A change to one starts a round immediately. It may be nil.
	Files *Files
	// Units are those that Prober queries. A change to one starts a round immediately. It may be nil.
	Units *Units
	// Log receives health changes at level Info, and single results at Debug. It may be nil.
	Log *slog.Logger
	// Changed is called when results change the health of a target. It receives the names of the affected virtual servers,
	// or none for a script. It must not block, and may call the Checker. Set never calls it, even if it changes a target's
	// health. It may be nil.
	Changed func(virtualServers ...string)
	// Publish receives the health changes of scripts. It must not block or call the Checker. It may be nil.
	Publish func(...spec.Event)
	// Presence reports which virtual addresses are inactive here. It may be nil.
	Presence Presence
	// Rivals returns the databases that the other directors check with a script. It is called while that script cannot
	// verify its role, and returns when the context is done. If it is nil, there are none.
	Rivals func(ctx context.Context, script string) []Rival
	// LocalFull is called after each round in which a check script finds the database on a port full. It may be nil.
	LocalFull func(port uint16)
	// Limit is the maximum number of concurrent rounds. Further ones wait. 0 derives it from the limit on descriptors.
	Limit int
	// Jitter returns a number from 0 to below 1: the point of the interval at which the rounds of a check start. It is
	// called once for each check. If it is nil, the points are random, so that the checks of one director, or of two,
	// do not all start together.
	Jitter func() float64
}

// Checker runs the checks that Set configures, and tracks the health of each target.
type Checker struct {
	prober    Prober
	files     *Files
	units     *Units
	log       *slog.Logger
	changed   func(virtualServers ...string)
	publish   func(...spec.Event)
	rivals    func(ctx context.Context, script string) []Rival
	localFull func(port uint16)
	limit     int
	jitter    func() float64
	presence  Presence

	// starter is also where Run sleeps.
	starter Starter
	// presenceChanged signals that virtual addresses may have moved. presenceUpdate has a token during an update.
	presenceChanged, presenceUpdate chan struct{}
	// rounds counts the rounds in progress, and the goroutines that watch for changes between them.
	rounds sync.WaitGroup

	// mu guards the fields below, and all targets and series. It is released before calls to changed, rivals and presence.
	mu      sync.Mutex
	servers spec.Servers[*target]
	// configured is the last configuration of the server targets, by virtual server.
	configured map[string]configured
	// scripts are the check scripts with rounds of their own.
	scripts map[string]*target
	series  map[probeKey]*series
	// tried has the rounds that passed in recent trials.
	tried map[probeKey]result

	// inactiveAddresses are the virtual addresses that were not active here at the last update. presenceStale is set if
	// they may have changed since.
	inactiveAddresses map[netip.Addr]bool
	presenceStale     bool
	// presenceMatters is set once any check has depended on an address being active here.
	presenceMatters bool

	// unscheduled are new series. first are those that wait for their first round, in the order in which they start.
	// waiting are those between two rounds. running are those in a round, including series without targets whose last
	// round has not ended.
	unscheduled, first []*series
	waiting, running   timetable
	stuck              int       // number of hanging rounds in running
	nextWakeup         time.Time // when Run wakes up by itself
	// firstOver is when there is room for firstBurst first rounds again, even if none of the current ones finishes.
	firstOver time.Time

	counts   checkCounts
	handover Handover // state from another process, until the first Set
	// localErrorLogged is when a local error was last logged.
	localErrorLogged time.Time
}

// New returns a Checker without checks.
func New(c Config) *Checker {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Changed == nil {
		c.Changed = func(...string) {}
	}
	if c.Publish == nil {
		c.Publish = func(...spec.Event) {}
	}
	if c.Rivals == nil {
		c.Rivals = func(context.Context, string) []Rival { return nil }
	}
	if c.LocalFull == nil {
		c.LocalFull = func(uint16) {}
	}
	if c.Starter == nil {
		c.Starter = noStarter{woken: make(chan struct{}, 1)}
	}
	if c.Limit == 0 {
		c.Limit = defaultLimit()
	}
	if c.Jitter == nil {
		c.Jitter = rand.Float64
	}

	return &Checker{
		prober:          c.Prober,
		files:           c.Files,
		units:           c.Units,
		log:             c.Log,
		changed:         c.Changed,
		publish:         c.Publish,
		rivals:          c.Rivals,
		localFull:       c.LocalFull,
		limit:           c.Limit,
		jitter:          c.Jitter,
		presence:        c.Presence,
		presenceStale:   true,
		starter:         c.Starter,
		presenceChanged: make(chan struct{}, 1),
		presenceUpdate:  make(chan struct{}, 1),
		servers:         spec.Servers[*target]{},
		configured:      map[string]configured{},
		scripts:         map[string]*target{},
		series:          map[probeKey]*series{},
	}
}

// Set replaces all targets: the real servers of services with a health check, and the check scripts. An unchanged check
// keeps its counters and times. A changed check keeps the health until its first result. A new target is unknown until
// then. Set may be called at any time, even before Run, and does not wait for results.
//
// If changed is not empty, it lists every virtual server that differs from the last call.
func (c *Checker) Set(d spec.Desired, changed ...string) {
	c.recordPresence(d, changed)
	c.updatePresence()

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
	} else {
		for name := range d.VirtualServers {
			c.applyRename(d, name)
		}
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
}

// forgetScripts stops the checks of deleted scripts, and discards the results on which no instance depends.
func (c *Checker) forgetScripts(d spec.Desired) {
	for name, t := range c.scripts {
		if _, wanted := d.CheckScripts[name]; wanted {
			continue
		}

		c.stopChecks(t)
		t.markDeleted()
		if !tracked(d, name) {
			delete(c.scripts, name)
		}
	}
}

func (c *Checker) setAll(d spec.Desired, p planner) {
	c.forgetScripts(d)
	for name := range d.CheckScripts {
		c.scripts[name] = c.configure(c.scripts[name], targetID{script: name}, p.script(name))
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
		targets[address] = c.configure(t, targetID{server: key}, p.server(key, &service, server, targets))
		targets[address].fenced = service.Fences(server)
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
func (c *Checker) configure(t *target, of targetID, want *plan) *target {
	if t != nil && t.want.equal(want) {
		return t
	}

	var was TargetHandover
	var handedOver bool
	if t == nil {
		t = &target{id: of}
		was, handedOver = c.takeHandover(of)
	}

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

	switch {
	case s.end != nil:
		s.end(context.Canceled)
	case s.due.IsZero():
		// It waits for its first round. startFirstRound will find that it has no targets.
	default:
		c.waiting.remove(s)
	}
}

// Server returns the health of a real server, and the reason if it is not healthy or its last round failed. A server
// without a health check is healthy.
func (c *Checker) Server(key spec.ServerKey) (v spec.Health, reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t, ok := c.servers.Get(key); ok {
		return t.health(), t.explain()
	}
	return spec.HealthUnknown, notYet
}

// Facts returns the API's view of a real server's health check. ok is false if it has none.
func (c *Checker) Facts(key spec.ServerKey) (_ spec.CheckFacts, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, ok := c.servers.Get(key)
	if !ok || t.want == nil {
		return spec.CheckFacts{}, false
	}
	return t.facts(time.Now()), true
}

// Weight returns the weight that a real server's check script has set. ok is false if there is none.
func (c *Checker) Weight(key spec.ServerKey) (weight int, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t, known := c.servers.Get(key); known && t.weight != nil {
		return *t.weight, true
	}
	return 0, false
}

// Script reports whether a check script passes. known is false before its first result. The last result of a deleted
// script is kept while the priority of an instance depends on it.
func (c *Checker) Script(name string) (passing, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t, ok := c.scripts[name]; ok {
		return t.counter.health == spec.Healthy, t.counter.health != spec.HealthUnknown
	}
	return false, false
}

// ScriptState returns the state of one check script. It is the zero value if there is no such script.
func (c *Checker) ScriptState(name string) spec.CheckScriptState {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t, ok := c.scripts[name]; ok {
		return t.scriptState()
	}
	return spec.CheckScriptState{}
}

// Scripts returns the state of all check scripts, including deleted ones whose result is kept.
func (c *Checker) Scripts() map[string]spec.CheckScriptStatus {
	c.mu.Lock()
	defer c.mu.Unlock()

	all := make(map[string]spec.CheckScriptStatus, len(c.scripts))
	for name, t := range c.scripts {
		all[name] = spec.CheckScriptStatus{
			CheckScriptState: t.scriptState(),
			Runs:             t.runs,
			Failures:         t.failures,
			Check:            t.facts(time.Now()),
		}
	}
	return all
}

const (
	// descriptorsPerRound is what a round needs at the same time: a connection, or the pipes of a script.
	descriptorsPerRound = 2
	// reservedDescriptors are left for the rest of the process.
	reservedDescriptors = 256
	// minLimit applies however few descriptors there are.
	minLimit = 64
)

// defaultLimit derives the limit of concurrent rounds from the process's limit on descriptors. It should never be
// reached, even if many checks hang until their timeouts, because further rounds would then be late.
func defaultLimit() int {
	var descriptors unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &descriptors); err != nil {
		return minLimit
	}
	return limitOf(descriptors.Cur)
}

func limitOf(descriptors uint64) int {
	available := int(min(descriptors, 1<<20)) - reservedDescriptors
	return max(minLimit, available/descriptorsPerRound)
}
