package ipvssettings

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// IPVS provides access to the kernel's sync daemons and timeouts: see ipvs.Kernel and ipvs.FakeSettings.
type IPVS interface {
	// Settings reads the settings, and loads the module if possible.
	Settings(context.Context) (ipvs.Settings, error)
	StartDaemon(context.Context, ipvs.SyncDaemon) error
	StopDaemon(context.Context, ipvs.SyncDaemon) error
	// SetTimeouts sets those that are not 0.
	SetTimeouts(context.Context, ipvs.Timeouts) error
}

// Roles reports which VRRP instances are active here.
type Roles interface {
	Role(instance string) Role
}

// Config configures a Reconciler. All dependencies are required.
type Config struct {
	IPVS    IPVS
	Machine Machine
	Roles   Roles
	// Followers returns the state of the virtual servers that follow VRRP instances.
	Followers func() Followers
	// Anycast reports whether connections come from other directors that serve the same address.
	Anycast func() bool
	// SourceNAT reports whether a virtual server has source NAT.
	SourceNAT func() bool
	// DerivedSync reports whether derived connection sync needs its daemons. DerivedSyncChanged is called when DerivedDaemons has a
	// new result, and must not wait for a pass.
	DerivedSync        func() bool
	DerivedSyncChanged func()
	// KeepalivedSyncs reports whether a running keepalived is configured to use the sync daemons.
	KeepalivedSyncs func() bool
	// SharesIPVS reports whether another program has IPVS services.
	SharesIPVS func(context.Context) bool
	// Survey and InterfaceSysctls return what recommended virtual servers need. Translates reports whether any virtual server has
	// nat servers, and which interfaces are known to lead to none of them.
	Survey           func() recommended.Survey
	InterfaceSysctls func() []spec.DerivedSysctl
	Translates       func() (hasServers bool, bypassed []string)
	// FirewallNeeds reports whether the host's firewall passes the responses of nat servers only with conntrack, and why conntrack
	// must stay off nevertheless, or "".
	FirewallNeeds func() (conntrack bool, obstacle string)
	// ConntrackChanged is called when ImplicitConntrack has a new result, and must not block.
	ConntrackChanged func()
	// MayShareIPVS is a SharesIPVS that does not block, and is true in doubt.
	MayShareIPVS func() bool
	// HasKubeProxy reports whether kube-proxy runs in IPVS mode.
	HasKubeProxy func() bool
	// Passed is called after each pass, and must not block.
	Passed func()
	Ledger Ledger
	Log    *slog.Logger
	// Identity names the boot and the network namespace. Records with another identity are ignored.
	Identity string
	// Publish receives drift events. It must not block.
	Publish func(...spec.Event)
	// DriftPolicy is drift.Repair if empty.
	DriftPolicy drift.Policy
	// ResyncInterval is drift.DefaultResyncInterval if 0.
	ResyncInterval time.Duration
}

// Standalone returns a complete Config for a Reconciler on a host without virtual servers or anycast addresses.
func Standalone(kernel IPVS, machine Machine, roles Roles, ledger Ledger, log *slog.Logger) Config {
	return Config{
		IPVS: kernel, Machine: machine, Roles: roles, Ledger: ledger, Log: log,

		Followers:  func() Followers { return NoFollowers },
		Anycast:    func() bool { return false },
		SourceNAT:  func() bool { return false },
		SharesIPVS: func(context.Context) bool { return false },
		Publish:    func(...spec.Event) {},

		DerivedSync:        func() bool { return false },
		DerivedSyncChanged: func() {},
		KeepalivedSyncs:    func() bool { return false },

		Survey:           func() recommended.Survey { return recommended.Survey{} },
		InterfaceSysctls: func() []spec.DerivedSysctl { return nil },
		Translates:       func() (bool, []string) { return false, nil },
		FirewallNeeds:    func() (bool, string) { return false, "" },
		ConntrackChanged: func() {},
		MayShareIPVS:     func() bool { return false },
		HasKubeProxy:     func() bool { return false },
		Passed:           func() {},
	}
}

// Reconciler keeps the settings in their desired state. It is safe for concurrent use, whether or not Run is running.
type Reconciler struct {
	Config
	counters drift.Counters
	// wake signals pending work to Run.
	wake chan struct{}
	// undos counts the rollbacks in progress.
	undos atomic.Int32
	// hasForceForwarding asks the kernel once.
	hasForceForwarding func() bool

	// pass is held during a pass. It guards the fields below.
	pass longlock.Mutex
	// unsaved has the original values of settings that were changed before the disk could record them.
	unsaved numbers
	// previous has the shared sysctls that are configured, with their values from before that.
	previous numbers
	// lastApplied is the last desired state that was written, or nil if there is none or the kernel has lost it.
	lastApplied *settings
	// suspended disables writes.
	suspended bool
	// tookOver is set if a previous process applied the settings, until the kernel loses them.
	tookOver bool
	// syncInterfaces has the indexes of the interfaces that the daemons were started or found on, by slot.
	syncInterfaces [2]int
	watch          drift.Watch
	// failure is the last pass's error in applying the settings, and cleanupFailure its error in removing original values from
	// the ledger.
	failure, cleanupFailure drift.Failure

	// expiry is held while expire_nodest_conn is read or written, or has a momentary value.
	expiry longlock.Mutex

	mu sync.Mutex
	// desired is nil if no settings are configured. known is set by the first Set.
	desired *spec.IPVSSettings
	known   bool
	// stopping is set during shutdown. No instance then counts as active, regardless of Roles.
	stopping bool
	// releasing restores all original values, even those that virtual servers need changed.
	releasing bool
	observed  observation
	derived   DerivedDaemons
	// derivedSysctls are those of the last pass. derivesExpiry means that expire_nodest_conn is on only as one of them.
	derivedSysctls []spec.DerivedSysctl
	derivesExpiry  bool
	// learned is when the backup daemon will have received all connections that carry traffic.
	learned time.Time
}

// New returns a Reconciler without starting it.
func New(c Config) *Reconciler {
	c.DriftPolicy = cmp.Or(c.DriftPolicy, drift.Repair)
	c.ResyncInterval = cmp.Or(c.ResyncInterval, drift.DefaultResyncInterval)

	r := &Reconciler{Config: c, wake: make(chan struct{}, 1), previous: numbers{}}
	r.hasForceForwarding = sync.OnceValue(func() bool {
		_, err := r.Machine.Sysctl(recommended.ForwardingSysctl(spec.IPv6, "all"))
		return err == nil
	})
	r.watch = drift.Watch{
		Counters: &r.counters, Log: c.Log, Publish: c.Publish, Message: "drift detected in an IPVS setting",
	}
	r.failure = drift.Failure{
		Log: c.Log, Begins: "cannot update the IPVS settings; retrying",
		Ends: "the IPVS settings match the desired state again",
	}
	r.cleanupFailure = drift.Failure{
		Log: c.Log, Begins: "the IPVS settings are up to date, but their original values could not be deleted from the state file; retrying",
	}
	return r
}

// Set sets the desired settings, or nil for none. Nothing is written before the first call.
func (r *Reconciler) Set(v *spec.IPVSSettings) {
	r.mu.Lock()
	changed := !r.known || !spec.Equal(r.desired, v)
	r.desired, r.known = v, true
	r.mu.Unlock()

	if changed {
		r.Trigger()
	}
}

// SetDriftPolicy sets the drift policy of later passes.
func (r *Reconciler) SetDriftPolicy(p drift.Policy) {
	r.pass.Lock()
	defer r.pass.Unlock()
	r.DriftPolicy = p
}

// Metrics returns the current counts.
func (r *Reconciler) Metrics() drift.Metrics { return r.counters.Metrics() }

// Trigger signals that a VRRP state may have changed. It does not block.
func (r *Reconciler) Trigger() {
	goroutine.Wake(r.wake)
}

// Sync applies the desired settings and reads them back. It reverts drift even under the policy drift.Report. Run retries
// failures.
func (r *Reconciler) Sync(ctx context.Context) error {
	err := r.reconcile(ctx, allDifferences)
	if err != nil {
		r.Trigger()
	}
	return err
}

// Resync synchronously runs the comparison that Run makes periodically.
func (r *Reconciler) Resync(ctx context.Context) error { return r.reconcile(ctx, ownChanges) }

// SyncFollowers applies the sysctls that the virtual servers need, and leaves the rest to Run.
func (r *Reconciler) SyncFollowers(ctx context.Context) {
	_ = r.reconcile(ctx, ownSysctls) // reconcile logs failures
	r.Trigger()
}

// Run compares the settings when Trigger is called and periodically, until the context is done.
func (r *Reconciler) Run(ctx context.Context) error {
	pass := func(ctx context.Context, _ drift.Cause) drift.Outcome {
		return drift.Outcome{Passed: true, Failed: r.Resync(ctx) != nil}
	}
	return drift.Loop{Interval: r.ResyncInterval, Wake: r.wake, Pass: pass}.Run(ctx)
}

// BecomeBackup is for an agent that stops and leaves the settings. No instance is active here anymore, so a director whose
// connection sync follows one only runs the backup daemon from now on. The daemons of derived sync stop, because they are of no
// use without the agent, and would block keepalived's.
func (r *Reconciler) BecomeBackup(ctx context.Context) error {
	r.mu.Lock()
	r.stopping = true
	hasWork := syncFollowsInstance(r.desired) || r.derived.Running
	r.mu.Unlock()

	if !hasWork {
		return nil
	}
	return r.reconcile(ctx, ownChanges)
}

// Release restores the original settings, except for shared sysctls that are on, and stops the sync daemons if they are ours.
func (r *Reconciler) Release(ctx context.Context) error {
	r.Set(nil)
	r.mu.Lock()
	r.releasing = true
	r.mu.Unlock()
	return r.reconcile(ctx, allDifferences)
}

// Suspend disables writes until Continue. It waits for a pass in progress.
func (r *Reconciler) Suspend() {
	r.pass.Lock()
	defer r.pass.Unlock()
	r.suspended = true
}

// Continue undoes Suspend.
func (r *Reconciler) Continue() {
	r.pass.Lock()
	r.suspended = false
	r.pass.Unlock()
	r.Trigger() // apply changes that arrived while suspended
}

// Learning returns the time until this director has received the other directors' connections. Without a refresh period
// that is unknown, and it returns 0.
func (r *Reconciler) Learning() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(0, time.Until(r.learned))
}

// TakeOver continues the work of another process, which has already applied the settings. Call it before Run.
func (r *Reconciler) TakeOver() { r.tookOver = true }
