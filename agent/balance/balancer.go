package balance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Kernel is the IPVS table: see ipvs.Kernel and ipvs.Fake.
type Kernel interface {
	// Info returns the version of IPVS.
	Info(context.Context) (version string, err error)
	// Read returns the whole table and its counters. A service that is not in it may still be in the kernel, unless its key
	// is among the expected ones: those are looked up individually if the dump omits them.
	Read(_ context.Context, expected ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error)
	// ReadServices returns the part of the table that has these keys.
	ReadServices(context.Context, ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error)
	// ReadTraffic returns the counters of the services that have these keys. Those of their real servers may be missing.
	ReadTraffic(context.Context, ...ipvs.ServiceKey) (ipvs.Stats, error)
	// Load preloads the kernel modules of a scheduler and a persistence engine.
	Load(_ context.Context, scheduler, engine string) error
	// Apply changes the table and returns the number of writes, even on error.
	Apply(context.Context, []ipvs.Op) (writes int, err error)
}

// Checks are the health checks of the real servers.
type Checks interface {
	// Server returns the health of a real server that has a check, and the reason from its last result.
	Server(spec.ServerKey) (h spec.Health, reason string)
}

// TableObserver follows the real servers in the kernel's table. It is called during a pass, and must not call the Balancer.
type TableObserver interface {
	// Removing precedes a write. expires means that the kernel will end the connections of the servers that it removes.
	Removing(ops []ipvs.Op, expires bool)
	// Observed follows a pass that has read some services. It may keep their maps, which do not change.
	Observed(services []ipvs.ServiceKey, table ipvs.Table)
}

// Config configures a Balancer. All dependencies are required.
type Config struct {
	Kernel Kernel
	Checks Checks
	// Weights returns the weight that a server's check script has set. ok is false if there is none.
	Weights func(spec.ServerKey) (weight int, ok bool)
	// Full reports whether a server's check has found no free connection slot.
	Full func(spec.ServerKey) bool
	// Refuted reports whether a server's failure is certainly its own, and not that of its check.
	Refuted func(spec.ServerKey) bool
	// Verdicts returns those of a virtual server's real servers that are not simply in service.
	Verdicts func(service string) map[netip.AddrPort]Verdict
	Ledger   Ledger
	// Adoptions has the services that still keep the real servers of another program.
	Adoptions Ledger
	Places    Places
	Drains    Drains
	Log       *slog.Logger
	// DriftPolicy is drift.Repair if empty.
	DriftPolicy drift.Policy
	// ResyncInterval is drift.DefaultResyncInterval if 0.
	ResyncInterval time.Duration
	// Publish receives the events of services and servers. It must not block.
	Publish func(...spec.Event)
	// Modules returns the available IPVS modules, or nil if they are unknown.
	Modules func() (ipvs.Modules, error)
	// EndsConnections reports whether the kernel immediately expires the connections of a removed server
	// (net.ipv4.vs.expire_nodest_conn).
	EndsConnections func() bool
	// ExpiresTemplates reports whether persistent clients leave a server with weight 0 (net.ipv4.vs.expire_quiescent_template).
	ExpiresTemplates func() bool
	// Flows counts the UDP flows of a real server in the connection table, if that is small enough to read.
	Flows func(spec.ServerKey) (n uint64, known bool)
	// ProbeTemplates counts the persistence templates of a real server that belong to the probes of directors.
	ProbeTemplates func(spec.ServerKey) uint64
	// PrepareReset is called before the kernel removes fenced servers and expires their connections, and reset afterward.
	PrepareReset func(removals []ipvs.Op) (reset func())

	// MayChangeExpiry reports whether EndsConnections may be overridden for a moment. Expiring then calls remove so that the kernel
	// expires the connections of all removed servers. Preserving calls reorder so that it keeps them, or fails without the call.
	MayChangeExpiry func() bool
	Expiring        func(remove func())
	Preserving      func(reorder func()) error
	// Barred returns why a virtual server must stay out of the table, or "".
	Barred   func(name string) string
	Observer TableObserver
}

// Balancer reconciles the kernel's table with the desired services and their health. It is safe for concurrent use, whether
// or not Run is running.
//
// Only one pass runs at a time. A pass may lock mu, but does not keep it locked while it calls the kernel. Requests are
// numbered, and a pass serves all that were made before it began.
type Balancer struct {
	kernel   Kernel
	checks   Checks
	weights  func(spec.ServerKey) (int, bool)
	full     func(spec.ServerKey) bool
	derived  derivedEvidence
	drains   Drains
	log      *slog.Logger
	interval time.Duration
	counters drift.Counters
	publish  func(...spec.Event)
	modules  func() (ipvs.Modules, error)

	expiresConnections func() bool
	expiresTemplates   func() bool
	flows              flowCounter
	probeTemplates     func(spec.ServerKey) uint64
	overloads          overloads
	prepareReset       func([]ipvs.Op) func()
	mayChangeExpiry    func() bool
	expiring           func(remove func())
	preserving         func(reorder func()) error
	barred             func(name string) string
	observer           TableObserver
	places             places

	// passing is a semaphore that is held during a pass. It guards the fields below.
	passing chan struct{}
	policy  drift.Policy
	// lastApplied is the last desired table that was written, or nil if there is none or the kernel has lost it.
	lastApplied ipvs.Table
	// writesUnread is set if the last writes were not read back, so a difference from lastApplied need not be drift.
	writesUnread bool
	// loaded has the schedulers and engines that were preloaded for services on standby.
	loaded map[moduleSet]bool
	// tookOver is set if a previous process programmed the table, until the kernel loses it.
	tookOver bool
	ledger   ledgerCache
	// adopted has the services that were created externally, with the time until which they keep their unconfigured
	// servers.
	adopted   map[ipvs.ServiceKey]time.Time
	adoptions Ledger
	retiring  retiring
	orphans   orphans
	vacated   vacatedServers
	watch     drift.Watch
	announced announced
	// served is the last request that a pass has served, and failure is the error of that pass.
	served  uint64
	failure drift.Failure
	// cleanupFailure is why the last pass could not remove services and drains from the records on disk. The table is still
	// correct, so no request fails for it.
	cleanupFailure drift.Failure

	// filling is set if the last pass gave a service its first real server, and others may wait for theirs.
	filling bool

	// requests counts the requests for a pass.
	requests atomic.Uint64
	// wake signals a pending request to Run.
	wake chan struct{}

	mu      sync.Mutex
	desired *spec.Desired // nil until SetDesired
	// followed has the VRRP instances that virtual servers follow, by virtual server. roles records whether each instance
	// is active here, and omits those that have not started. It is copy-on-write.
	followed map[string]string
	roles    map[string]bool
	// pending is what was requested since the last pass began.
	pending request
	// observed is written only by passes, with mu held, so a pass may read it without mu.
	observed observation
	// others has the services of other programs in it.
	others map[ipvs.ServiceKey]bool
}

// New returns a Balancer without starting it.
func New(c Config) *Balancer {
	c.DriftPolicy = cmp.Or(c.DriftPolicy, drift.Repair)
	c.ResyncInterval = cmp.Or(c.ResyncInterval, drift.DefaultResyncInterval)

	b := &Balancer{
		vacated:  vacatedServers{},
		kernel:   c.Kernel,
		checks:   c.Checks,
		weights:  c.Weights,
		full:     c.Full,
		derived:  derivedEvidence{refuted: c.Refuted, verdicts: c.Verdicts},
		drains:   &boundedDrains{disk: c.Drains},
		log:      c.Log,
		interval: c.ResyncInterval,
		publish:  c.Publish,
		modules:  c.Modules,

		expiresConnections: c.EndsConnections,
		expiresTemplates:   c.ExpiresTemplates,
		flows:              c.Flows,
		probeTemplates:     c.ProbeTemplates,
		prepareReset:       c.PrepareReset,
		mayChangeExpiry:    c.MayChangeExpiry,
		expiring:           c.Expiring,
		preserving:         c.Preserving,
		barred:             c.Barred,
		observer:           c.Observer,
		places:             places{disk: c.Places},

		passing:   make(chan struct{}, 1),
		policy:    c.DriftPolicy,
		ledger:    ledgerCache{disk: c.Ledger},
		adopted:   map[ipvs.ServiceKey]time.Time{},
		adoptions: c.Adoptions,
		retiring:  retiring{},
		orphans:   orphans{connections: map[ipvs.DestinationKey]time.Time{}, flows: map[ipvs.DestinationKey]ipvs.Destination{}},
		failure: drift.Failure{
			Log:       c.Log,
			Begins:    "cannot update the IPVS table; retrying",
			Ends:      "the IPVS table matches the desired state again",
			Summarize: summary,
		},
		cleanupFailure: drift.Failure{
			Log:    c.Log,
			Begins: "the IPVS table is up to date, but removed services could not be deleted from the state file; retrying",
			Ends:   "removed services are now deleted from the state file",
		},

		wake: make(chan struct{}, 1),
	}
	b.watch = drift.Watch{
		Counters: &b.counters, Log: c.Log, Publish: c.Publish, Message: "drift detected in the IPVS table",
	}
	b.resumeAdoptions()
	return b
}

// SetDesired stores the desired state for a later Sync. If changed is not empty, it lists every virtual server that differs
// from the previous desired state. Nothing is written before the first call, so an agent that has not loaded its state yet
// does not remove its services.
func (b *Balancer) SetDesired(d spec.Desired, changed ...string) {
	if len(changed) == 0 || b.places.concern(d, changed) {
		if err := b.places.update(d); err != nil {
			b.log.Warn("cannot store the places of servers with weight 0; after a reboot, mh may hash clients differently", "error", err)
		}
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if b.desired == nil {
		changed = nil
	}
	b.desired = &d
	b.recordFollowed(d, changed)
	b.forgetRoles(d)
	b.pending.add(request{changed: namedOrAll(changed)})
}

// latestDesired returns the desired state, or nil before SetDesired. It may be newer than that of the running pass, and
// must not be modified.
func (b *Balancer) latestDesired() *spec.Desired {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.desired
}

// Trigger signals that server health may have changed in these virtual servers, or in all if none is given. It does not
// block, and calls are coalesced.
func (b *Balancer) Trigger(virtualServers ...string) {
	b.request(request{changed: namedOrAll(virtualServers)})
	b.wakeRun()
}

// Sync reconciles the whole table and reads it back. It reverts external changes even under the policy drift.Report. Calls
// that arrive during a pass share the next one. Run retries failures.
func (b *Balancer) Sync(ctx context.Context) error {
	return b.sync(ctx, request{wholeTable: true, undo: scope{all: true}})
}

// SyncServices is Sync for these virtual servers, and for those whose desired state has changed. It reads no others,
// unless the last pass failed: then it compares the whole table.
func (b *Balancer) SyncServices(ctx context.Context, names ...string) error {
	return b.sync(ctx, request{undo: named(names...)})
}

// Resync synchronously runs the full comparison that Run makes periodically.
func (b *Balancer) Resync(ctx context.Context) error { return b.sync(ctx, request{wholeTable: true}) }

func (b *Balancer) sync(ctx context.Context, r request) error {
	number := b.request(r)
	defer b.wakeRun() // Run handles new drains, retries and abandoned requests

	if err := b.beginPass(ctx); err != nil {
		return err
	}
	defer b.endPass()

	// Another caller's pass may have served the request during the wait.
	if b.served >= number {
		return b.failure.Err()
	}
	return b.serve(ctx, request{})
}

// request queues work for the next pass, and returns the request's number.
func (b *Balancer) request(r request) uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pending.add(r)
	return b.requests.Add(1)
}

// wakeRun makes Run check for pending and scheduled work.
func (b *Balancer) wakeRun() {
	goroutine.Wake(b.wake)
}

// Run serves requests and compares the whole table periodically, until the context is done. In between it advances drains
// and slow starts.
func (b *Balancer) Run(ctx context.Context) error {
	return drift.Loop{Interval: b.interval, Wake: b.wake, Pass: b.runPass}.Run(ctx)
}

func (b *Balancer) runPass(ctx context.Context, cause drift.Cause) (o drift.Outcome) {
	if err := b.beginPass(ctx); err != nil {
		return o
	}
	defer b.endPass()

	if cause != drift.Requested || b.served < b.requests.Load() {
		began := time.Now()
		b.filling = false
		_ = b.serve(ctx, request{wholeTable: cause == drift.Resync}) // serve logs failures
		o.Passed = true

		// A pause would delay the services that are still waiting for their first server.
		if !b.filling {
			o.Pause = pauseAfter(time.Since(began))
		}
	}

	o.Failed = b.failure.Err() != nil || b.cleanupFailure.Err() != nil
	o.NextStep = b.nextStep(time.Now(), o.Failed)
	return o
}

// maxPause bounds how long requests are coalesced.
const maxPause = time.Second

// pauseAfter returns how long requests are coalesced after a pass. The first results of the checks on a large service
// arrive one by one, and the pause limits their cost to a quarter of a core. Sync does not wait for the pause.
func pauseAfter(pass time.Duration) time.Duration { return min(3*pass, maxPause) }

// beginPass waits until no other pass is running.
func (b *Balancer) beginPass(ctx context.Context) error {
	select {
	case b.passing <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (b *Balancer) endPass() { <-b.passing }

// SetDriftPolicy sets the drift policy of later passes.
func (b *Balancer) SetDriftPolicy(ctx context.Context, p drift.Policy) error {
	if err := b.beginPass(ctx); err != nil {
		return err
	}
	defer b.endPass()
	b.policy = p
	return nil
}

// Metrics returns the current counts. Writes are messages that change the kernel's table.
func (b *Balancer) Metrics() drift.Metrics { return b.counters.Metrics() }

// Release removes all of our services from the kernel's table, for an agent that stops and leaves nothing behind. Call it
// after Run has returned, or Run would restore them.
func (b *Balancer) Release(ctx context.Context) error {
	if err := b.beginPass(ctx); err != nil {
		return err
	}
	defer b.endPass()

	if err := b.ledger.load(); err != nil || len(b.ledger.ours) == 0 {
		return err
	}

	table, _, err := b.readTable(ctx, nil)
	if errors.Is(err, ipvs.ErrUnavailable) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("release our services: %w", err)
	}

	writes, failure := b.kernel.Apply(ctx, ipvs.Diff(b.ledger.partOf(table), nil))
	b.counters.Wrote(writes)
	if failure == nil {
		b.log.Info("released our services", "writes", writes)
	}

	table, _, err = b.readTable(ctx, table)
	if err != nil {
		return fmt.Errorf("release our services: %w", errors.Join(failure, err))
	}
	return errors.Join(failure, b.ledger.forgetGone(b.ledger.services(), nil, table))
}
