package balance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Kernel is the IPVS table: see ipvs.Kernel and ipvs.Fake.
type Kernel interface {
	// Info returns the version of IPVS.
	Info(context.Context) (version string, err error)
	// Read returns the whole table and its counters. A service that is not in it may still be in the kernel, unless its
	// key is among the expected ones: these are asked for one by one when the list lacks them.
	Read(_ context.Context, expected ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error)
	// ReadServices returns the part of the table that has these keys.
	ReadServices(context.Context, ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error)
	// Load has the kernel load what services with a scheduler and a persistence engine need.
	Load(_ context.Context, scheduler, engine string) error
	// Apply changes the table and says how many writes that took, also with an error.
	Apply(context.Context, []ipvs.Op) (writes int, err error)
}

// Checks are the health checks of the real servers.
type Checks interface {
	// Server returns the health of a real server that has a check, and what the check last said.
	Server(spec.ServerKey) (h spec.Health, reason string)
}

// Config is what a Balancer needs.
type Config struct {
	Kernel Kernel
	Checks Checks
	// Weights returns the weight that its check script gives a server; ok is false while it says none. It may be nil.
	Weights func(spec.ServerKey) (weight int, ok bool)
	Ledger  Ledger
	// Places may be nil.
	Places Places
	Drains Drains
	Log    *slog.Logger
	// DriftPolicy is drift.Repair if empty.
	DriftPolicy drift.Policy
	// ResyncInterval is drift.DefaultResyncInterval if 0.
	ResyncInterval time.Duration
	// Publish gets the events of services and servers. It may be nil, and must not block.
	Publish func(...spec.Event)
	// Modules says what the kernel's IPVS has; nil where nobody knows.
	Modules func() (ipvs.Modules, error)
	// EndsConnections reports whether the kernel ends the connections of a server at once that is taken out of the table
	// (net.ipv4.vs.expire_nodest_conn); nil means that it does not.
	EndsConnections func() bool
	// PrepareReset is called before the kernel removes fenced servers and expires their connections, and reset afterward.
	// It may be nil.
	PrepareReset func(removals []ipvs.Op) (reset func())

	// Expiring calls remove so that the kernel ends the connections of the servers that it removes, whatever EndsConnections
	// says. It may be nil.
	Expiring func(remove func())
	// Barred returns why a virtual server must stay out of the table, or "". It may be nil.
	Barred func(name string) string
	// Health is used if Checks is nil.
	//
	// Deprecated: Use Checks.
	Health Checks
}

// Balancer keeps the kernel's table equal to what the desired services and their checks ask for. Its
// methods may be called by several goroutines, before and after Run.
type Balancer struct {
	kernel   Kernel
	checks   Checks
	weights  func(spec.ServerKey) (int, bool)
	drains   Drains
	log      *slog.Logger
	interval time.Duration
	counters drift.Counters
	publish  func(...spec.Event)
	modules  func() (ipvs.Modules, error)

	endsConnections func() bool
	prepareReset    func([]ipvs.Op) func()
	expiring        func(remove func())
	barred          func(name string) string
	places          places

	// passing holds a token while a pass goes on. Whoever put it there owns the fields that follow.
	passing chan struct{}
	policy  drift.Policy
	// lastApplied is the table that was last wanted and written, nil before that and when the kernel has lost it all.
	lastApplied ipvs.Table
	// writesUnread: our own last changes were not read back, so what differs from lastApplied may be these.
	writesUnread bool
	// loaded has the schedulers and engines that services on standby need, once the kernel was asked to load them.
	loaded map[[2]string]bool
	// tookOver: another process has made the table what it is. It is false once the kernel has lost it all.
	tookOver  bool
	ownership ownership
	// adopted has the services that somebody else set up, with the time until which they keep the servers that nobody
	// has asked for yet.
	adopted   map[ipvs.ServiceKey]time.Time
	retiring  retiring
	watch     drift.Watch
	announced announced
	// served is the last request that a pass has served, and failure is how that pass ended.
	served  uint64
	failure drift.Failure
	// unforgotten is why the last pass could not remove services and drains from the records on disk. The table is
	// right all the same, so no request fails for it.
	unforgotten drift.Failure

	// filling: the last pass gave a service its first real server, and others may wait for theirs.
	filling bool

	// requests counts the requests for a pass.
	requests atomic.Uint64
	// wake holds a token when Run has a request to serve.
	wake chan struct{}

	mu      sync.Mutex
	desired *spec.Desired // nil until SetDesired
	// followed has the VRRP instances that virtual servers follow, by virtual server. roles says in which instances this
	// director is active; those that have not begun yet are missing. That map is replaced, and never written to.
	followed map[string]string
	roles    map[string]bool
	// pending is what was requested since the last pass began.
	pending request
	// observed is written to by passes alone, with the lock. So a pass reads it without.
	observed observation
}

// New returns a Balancer that does nothing yet.
func New(c Config) *Balancer {
	c.applyDeprecated()
	c.DriftPolicy = cmp.Or(c.DriftPolicy, drift.Repair)
	c.ResyncInterval = cmp.Or(c.ResyncInterval, drift.DefaultResyncInterval)
	if c.Publish == nil {
		c.Publish = func(...spec.Event) {}
	}
	if c.Modules == nil {
		c.Modules = func() (ipvs.Modules, error) { return nil, nil }
	}
	if c.EndsConnections == nil {
		c.EndsConnections = func() bool { return false }
	}
	b := &Balancer{
		kernel: c.Kernel, checks: c.Checks, weights: c.Weights, drains: &boundedDrains{disk: c.Drains}, log: c.Log,
		interval: c.ResyncInterval, publish: c.Publish, modules: c.Modules, endsConnections: c.EndsConnections,
		places: places{disk: c.Places}, prepareReset: c.PrepareReset, expiring: c.Expiring, barred: c.Barred,

		passing: make(chan struct{}, 1), policy: c.DriftPolicy,
		ownership: ownership{ledger: c.Ledger}, adopted: map[ipvs.ServiceKey]time.Time{}, retiring: retiring{},
		failure: drift.Failure{
			Log: c.Log, Begins: "cannot update the IPVS table; retrying",
			Ends: "the IPVS table matches the desired state again", Summarize: summary,
		},
		unforgotten: drift.Failure{
			Log:    c.Log,
			Begins: "the IPVS table is up to date, but removed services could not be deleted from the state file; retrying",
			Ends:   "removed services are now deleted from the state file",
		},

		wake: make(chan struct{}, 1),
	}
	b.watch = drift.Watch{
		Counters: &b.counters, Log: c.Log, Publish: c.Publish, Message: "drift detected in the IPVS table",
	}
	return b
}

// SetDesired says what is desired, and leaves the work to a Sync that follows. Changed are the virtual servers in which
// d differs from the last desired state; without any it may differ anywhere. Before the first call nothing is written:
// an agent that does not know yet what is desired must not remove its services.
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
	b.noteFollowed(d, changed)
	b.forgetRoles(d)
	b.pending.add(request{changed: namedOrAll(changed)})
}

// Set is SetDesired for a caller that does not wait: Run does the work.
func (b *Balancer) Set(d spec.Desired) {
	b.SetDesired(d)
	b.Trigger()
}

// Trigger says that the health of servers of these virtual servers may have changed, without any of all servers. It
// does not wait, and many calls are served at once.
func (b *Balancer) Trigger(virtualServers ...string) {
	b.request(request{changed: namedOrAll(virtualServers)})
	b.wakeRun()
}

// Sync makes the whole table what is wanted and returns after it was read back. It undoes foreign changes also under
// the policy drift.Report. Calls that come while a pass goes on are served together by the next one. Run tries again
// what failed.
func (b *Balancer) Sync(ctx context.Context) error {
	return b.sync(ctx, request{wholeTable: true, undo: scope{all: true}})
}

// SyncServices is Sync for these virtual servers, and for those whose desired state has changed. It reads no others,
// unless the last pass failed: then it compares the whole table.
func (b *Balancer) SyncServices(ctx context.Context, names ...string) error {
	return b.sync(ctx, request{undo: named(names...)})
}

// Resync compares the whole table with what is wanted, as Run does from time to time, and returns after that.
func (b *Balancer) Resync(ctx context.Context) error { return b.sync(ctx, request{wholeTable: true}) }

func (b *Balancer) sync(ctx context.Context, r request) error {
	number := b.request(r)
	defer b.wakeRun() // for drains that begin here, for failures, and for a request that nobody waits for any more
	if err := b.beginPass(ctx); err != nil {
		return err
	}
	defer b.endPass()
	if b.served >= number {
		return b.failure.Err()
	}
	return b.serve(ctx, request{})
}

// request adds to what the next pass is to do, and returns the request's number.
func (b *Balancer) request(r request) uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pending.add(r)
	return b.requests.Add(1)
}

// wakeRun has Run look whether there is work, or will be.
func (b *Balancer) wakeRun() {
	goroutine.Wake(b.wake)
}

// Run serves requests and compares the whole table from time to time, until the context ends. In between it looks after
// drains and slow starts.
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
		_ = b.serve(ctx, request{wholeTable: cause == drift.Resync}) // it has logged what failed
		if o.Passed = true; !b.filling {
			o.Pause = pauseAfter(time.Since(began))
		}
	}
	o.Failed = b.failure.Err() != nil || b.unforgotten.Err() != nil
	o.NextStep = b.nextStep(time.Now(), o.Failed)
	return o
}

// maxPause bounds how long requests are collected.
const maxPause = time.Second

// pauseAfter returns how long requests are collected after a pass. The first results of the checks on a large service
// come one by one: so they cost a quarter of one core's time and not all of it. Sync does not wait for the pause.
func pauseAfter(pass time.Duration) time.Duration { return min(3*pass, maxPause) }

// beginPass waits until no other pass goes on.
func (b *Balancer) beginPass(ctx context.Context) error {
	select {
	case b.passing <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (b *Balancer) endPass() { <-b.passing }

// SetDriftPolicy has passes from now on go by another policy.
func (b *Balancer) SetDriftPolicy(ctx context.Context, p drift.Policy) error {
	if err := b.beginPass(ctx); err != nil {
		return err
	}
	defer b.endPass()
	b.policy = p
	return nil
}

// Metrics returns what was counted so far: writes are messages that change the kernel's table.
func (b *Balancer) Metrics() drift.Metrics { return b.counters.Metrics() }

// Release removes all of our services from the kernel's table, for an agent that stops and leaves
// nothing behind. It is called after Run has ended, which would put them back.
func (b *Balancer) Release(ctx context.Context) error {
	if err := b.beginPass(ctx); err != nil {
		return err
	}
	defer b.endPass()
	if err := b.ownership.load(); err != nil || len(b.ownership.ours) == 0 {
		return err
	}
	table, _, err := b.readTable(ctx, nil)
	if errors.Is(err, ipvs.ErrUnavailable) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("release our services: %w", err)
	}
	writes, failure := b.kernel.Apply(ctx, ipvs.Diff(b.ownership.partOf(table), nil))
	b.counters.Wrote(writes)
	if failure == nil {
		b.log.Info("released our services", "writes", writes)
	}
	if table, _, err = b.readTable(ctx, table); err != nil {
		return fmt.Errorf("release our services: %w", errors.Join(failure, err))
	}
	return errors.Join(failure, b.ownership.forgetGone(b.ownership.services(), nil, table))
}
