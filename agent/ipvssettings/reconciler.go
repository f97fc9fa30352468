package ipvssettings

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// IPVS is what the kernel's IPVS has beside its table: see ipvs.Kernel and ipvs.FakeSettings.
type IPVS interface {
	// Settings reads it, and loads the module where it may.
	Settings(context.Context) (ipvs.Settings, error)
	StartDaemon(context.Context, ipvs.SyncDaemon) error
	StopDaemon(context.Context, ipvs.SyncDaemon) error
	// SetTimeouts sets those that are not 0.
	SetTimeouts(context.Context, ipvs.Timeouts) error
}

// Roles knows which VRRP instances are active here.
type Roles interface {
	Role(instance string) Role
}

// Config is what a Reconciler needs.
type Config struct {
	IPVS    IPVS
	Machine Machine
	Roles   Roles
	// Followers says what virtual servers do that follow VRRP instances. It may be nil if there are none.
	Followers func() Followers
	// Anycast reports whether connections come from other directors that serve the same address. It may be nil.
	Anycast func() bool
	// SourceNAT reports whether a virtual server has source NAT. It may be nil.
	SourceNAT func() bool
	Ledger    Ledger
	Log       *slog.Logger
	// Identity names the boot and the network namespace: what was recorded under another is void.
	Identity string
	// Publish gets the events of drift. It may be nil, and must not block.
	Publish func(...spec.Event)
	// DriftPolicy is drift.Repair if empty.
	DriftPolicy drift.Policy
	// ResyncInterval is drift.DefaultResyncInterval if 0.
	ResyncInterval time.Duration
}

// Reconciler keeps the settings as they are asked for. Its methods may be called by several goroutines, before and
// after Run.
type Reconciler struct {
	Config
	counters drift.Counters
	// wake holds a token when Run has something to look at.
	wake chan struct{}

	// pass is held for a pass. It guards what follows it.
	pass longlock.Mutex
	// unsaved has the original values of settings that were changed before the disk could record them.
	unsaved numbers
	// lastApplied is what was last wanted and written, nil before that and when the kernel has lost it all.
	lastApplied *settings
	// suspended: nothing is written.
	suspended bool
	// tookOver: another process has made the settings what they are. It is false once the kernel has lost them.
	tookOver bool
	// syncInterfaces has the indexes of the interfaces that the daemons were started or found on, by slot.
	syncInterfaces [2]int
	watch          drift.Watch
	// failure is why the last pass could not make the settings what is wanted. unforgotten is why it could not strike
	// original values out of the ledger.
	failure, unforgotten drift.Failure

	mu sync.Mutex
	// desired is nil when nothing is asked for, and known says whether that is known.
	desired *spec.IPVSSettings
	known   bool
	// stopping: the agent ends, so that no instance is active here any more, whatever Roles says.
	stopping bool
	// releasing: everything gets its original value, whatever virtual servers need.
	releasing bool
	observed  observation
	// learned is when the backup daemon has heard of all connections that carry traffic.
	learned time.Time
}

// New returns a Reconciler that does nothing yet.
func New(c Config) *Reconciler {
	c.DriftPolicy = cmp.Or(c.DriftPolicy, drift.Repair)
	c.ResyncInterval = cmp.Or(c.ResyncInterval, drift.DefaultResyncInterval)
	if c.Publish == nil {
		c.Publish = func(...spec.Event) {}
	}
	r := &Reconciler{Config: c, wake: make(chan struct{}, 1)}
	r.watch = drift.Watch{
		Counters: &r.counters, Log: c.Log, Publish: c.Publish, Message: "drift detected in an IPVS setting",
	}
	r.failure = drift.Failure{
		Log: c.Log, Begins: "cannot update the IPVS settings; retrying",
		Ends: "the IPVS settings match the desired state again",
	}
	r.unforgotten = drift.Failure{
		Log: c.Log, Begins: "the IPVS settings are up to date, but their original values could not be deleted from the state file; retrying",
	}
	return r
}

// Set says what is asked for; nil is nothing. Before the first Set nothing is written.
func (r *Reconciler) Set(v *spec.IPVSSettings) {
	r.mu.Lock()
	changed := !r.known || !spec.Equal(r.desired, v)
	r.desired, r.known = v, true
	r.mu.Unlock()
	if changed {
		r.Trigger()
	}
}

// SetDriftPolicy has passes from now on go by another policy.
func (r *Reconciler) SetDriftPolicy(p drift.Policy) {
	r.pass.Lock()
	defer r.pass.Unlock()
	r.DriftPolicy = p
}

// Metrics returns what was counted so far.
func (r *Reconciler) Metrics() drift.Metrics { return r.counters.Metrics() }

// Trigger says that a role may have changed. It does not wait.
func (r *Reconciler) Trigger() {
	goroutine.Wake(r.wake)
}

// Sync makes the settings what is asked for, drift that is only to be reported included, and returns after they were
// read back. Run tries again what failed.
func (r *Reconciler) Sync(ctx context.Context) error {
	err := r.reconcile(ctx, allDifferences)
	if err != nil {
		r.Trigger()
	}
	return err
}

// Resync compares the settings with what is asked for, as Run does from time to time, and returns after that.
func (r *Reconciler) Resync(ctx context.Context) error { return r.reconcile(ctx, ownChanges) }

// SyncFollowers returns when the sysctls are what the virtual servers need, and leaves the rest to Run.
func (r *Reconciler) SyncFollowers(ctx context.Context) {
	_ = r.reconcile(ctx, ownSysctls) // it has logged what failed
	r.Trigger()
}

// Run compares the settings when Trigger is called and from time to time, until the context ends.
func (r *Reconciler) Run(ctx context.Context) error {
	pass := func(ctx context.Context, _ drift.Cause) drift.Outcome {
		return drift.Outcome{Passed: true, Failed: r.Resync(ctx) != nil}
	}
	return drift.Loop{Interval: r.ResyncInterval, Wake: r.wake, Pass: pass}.Run(ctx)
}

// BecomeBackup is for an agent that stops and leaves the settings. No instance is active here any more, so a director
// whose connection sync follows one only runs the backup daemon from now on.
func (r *Reconciler) BecomeBackup(ctx context.Context) error {
	r.mu.Lock()
	r.stopping = true
	follows := r.desired != nil && r.desired.ConnectionSync != nil && r.desired.ConnectionSync.Follow != ""
	r.mu.Unlock()
	if !follows {
		return nil
	}
	return r.reconcile(ctx, ownChanges)
}

// Release puts the original settings back, and stops the sync daemons if they are ours.
func (r *Reconciler) Release(ctx context.Context) error {
	r.Set(nil)
	r.mu.Lock()
	r.releasing = true
	r.mu.Unlock()
	return r.reconcile(ctx, allDifferences)
}

// Suspend has the reconciler write nothing until Continue. When it returns, nothing is under way.
func (r *Reconciler) Suspend() {
	r.pass.Lock()
	defer r.pass.Unlock()
	r.suspended = true
}

// Continue ends a Suspend.
func (r *Reconciler) Continue() {
	r.pass.Lock()
	r.suspended = false
	r.pass.Unlock()
	r.Trigger() // what was asked for meanwhile
}

// Learning returns how long it takes until this director has heard of the connections of the others. Without a refresh
// period nobody knows, and it is 0.
func (r *Reconciler) Learning() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(0, time.Until(r.learned))
}

// TakeOver continues the work of another process, which has made the settings what they are. Call it before Run.
func (r *Reconciler) TakeOver() { r.tookOver = true }
