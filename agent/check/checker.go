package check

import (
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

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
		limit:           defaultLimit(),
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

// Refuted reports whether a real server's last failures are certainly its own, and not those of its check.
func (c *Checker) Refuted(key spec.ServerKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, known := c.servers.Get(key)
	return known && t.refuted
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
