package check

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Config is the configuration of a Checker.
type Config struct {
	// Prober runs the checks: a Network, or AlwaysHealthy.
	Prober Prober
	// Starter runs checks without a goroutine, usually a Connector. If it is nil, Prober runs all checks.
	Starter Starter
	// Files are those that Prober reads. A change to one starts a round immediately. It may be nil.
	Files *probe.Files
	// Units are those that Prober queries. A change to one starts a round immediately. It may be nil.
	Units *probe.Units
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
	// Replication receives the replication state from each round of a script that selects a local primary, before the
	// result of that round counts. It may be nil.
	Replication func(script string, state spec.Replication)
	// Elected is called when a script that follows Patroni starts to pass, so that the partners call ReviewLeaders. It must
	// not block or call the Checker. It may be nil.
	Elected func()
	// Alone reports whether there are partners, and none responds before the context is done. It may be nil.
	Alone func(context.Context) bool
	// Limit is the maximum number of concurrent rounds. Further ones wait. 0 derives it from the limit on descriptors.
	Limit int
	// Jitter returns a number from 0 to below 1: the point of the interval at which the rounds of a check start. It is
	// called once for each check. If it is nil, the points are random, so that the checks of one director, or of two,
	// do not all start together.
	Jitter func() float64
	// LastTick rounds a time down to a multiple of a period, at which the agent's other periodic jobs run. A few check
	// scripts then start at those times instead of a random point. It may be nil.
	LastTick func(t time.Time, period time.Duration) time.Time
}

// Checker runs the checks that Set configures, and tracks the health of each target.
type Checker struct {
	prober      Prober
	files       *probe.Files
	units       *probe.Units
	log         *slog.Logger
	changed     func(virtualServers ...string)
	publish     func(...spec.Event)
	rivals      func(ctx context.Context, script string) []Rival
	localFull   func(port uint16)
	replication func(script string, state spec.Replication)
	elected     func()
	alone       func(context.Context) bool
	limit       int
	jitter      func() float64
	lastTick    func(time.Time, time.Duration) time.Time
	presence    Presence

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
	uses    programUses
	series  map[probeKey]*series
	// leaderReview is nil until a round needs it: see nextLeaderReview.
	leaderReview chan struct{}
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
	if c.Alone == nil {
		c.Alone = func(context.Context) bool { return false }
	}
	if c.Elected == nil {
		c.Elected = func() {}
	}
	if c.Replication == nil {
		c.Replication = func(string, spec.Replication) {}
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
		replication:     c.Replication,
		elected:         c.Elected,
		alone:           c.Alone,
		limit:           c.Limit,
		jitter:          c.Jitter,
		lastTick:        c.LastTick,
		presence:        c.Presence,
		presenceStale:   true,
		starter:         c.Starter,
		presenceChanged: make(chan struct{}, 1),
		presenceUpdate:  make(chan struct{}, 1),
		servers:         spec.Servers[*target]{},
		configured:      map[string]configured{},
		scripts:         map[string]*target{},
		uses:            programUses{trials: map[string]int{}},
		series:          map[probeKey]*series{},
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
	if _, exists := c.uses.programs[name]; exists {
		return idleState()
	}
	return spec.CheckScriptState{}
}

// Scripts returns the state of all check scripts, including deleted ones whose result is kept.
func (c *Checker) Scripts() map[string]spec.CheckScriptStatus {
	c.mu.Lock()
	defer c.mu.Unlock()

	all := make(map[string]spec.CheckScriptStatus, len(c.scripts))
	for name := range c.uses.programs {
		if c.scripts[name] == nil {
			all[name] = spec.CheckScriptStatus{CheckScriptState: idleState(), Check: spec.CheckFacts{Phase: spec.CheckPaused}}
		}
	}
	for name, t := range c.scripts {
		all[name] = spec.CheckScriptStatus{
			CheckScriptState: t.scriptState(),
			Runs:             t.runs,
			Failures:         t.failures,
			Progress:         t.replicaFacts().Progress,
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
