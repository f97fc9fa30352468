package bgp

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Routes manages the host's anycast routes. Its methods return the addresses whose routes were missing.
type Routes interface {
	// SetLocal replaces the set of anycast addresses for which the host accepts packets.
	SetLocal([]netip.Addr) (added []netip.Addr, err error)
	// SetAnnounced replaces the anycast routes that a routing daemon on the host can export.
	SetAnnounced([]netip.Addr) (added []netip.Addr, err error)
}

// Services provides the health of virtual servers.
type Services interface {
	// Service reports whether a virtual server is up. known is false while that depends on first checks.
	Service(name string) (up, known bool)
}

// Scripts provides the results of check scripts.
type Scripts interface {
	Scripts() map[string]spec.CheckScriptStatus
}

// Config configures an Announcer.
type Config struct {
	Speaker  Speaker
	Routes   Routes
	Services Services
	Scripts  Scripts
	// LastResort reports whether a virtual server is up only because it fails open.
	LastResort func(virtualServer string) bool
	// Recovered reports whether all servers of a virtual server are healthy and in the kernel's table.
	Recovered func(virtualServer string) bool
	// Prepared returns why connections that move here from other directors would not survive yet, or "", and when to check
	// again.
	Prepared func() (reason string, again time.Duration)
	// OnJoining is called when an address is fit for its first announcement. If it returns true, the address waits for
	// SetReadiness. It must not call the Announcer.
	OnJoining func() (waits bool)
	// StartupHold is the maximum wait for the first check results.
	StartupHold time.Duration
	Publish     func(...spec.Event)
	Log         *slog.Logger
	// Unheard means that no router receives withdrawals, so the withdraw delay is skipped.
	Unheard bool
}

// Announcer announces anycast addresses while this director can serve them. It is safe for concurrent use.
//
// Each pass derives all routes from the desired state and the current health. The announcer moves through these phases:
//
//   - Stopped, before Begin and after Leave or Suspend. A pass does nothing.
//   - Begun. The host accepts packets for the addresses, but no session starts.
//   - Settled, once no address is waiting or StartupHold has passed. Sessions run, even if an address has to wait again.
//   - Leaving. All addresses are withdrawn, and the host keeps serving them.
//
// The locks are taken in the order deciding, passing, mu.
type Announcer struct {
	Config
	wake  chan struct{}
	began time.Time
	// trialSlot is held during the trial of a peer.
	trialSlot chan struct{}
	// deciding is held while a failover checks its condition.
	deciding longlock.Mutex

	// passing is held during a pass. It guards the fields below.
	passing longlock.Mutex
	// begun is set between Begin and Suspend.
	begun bool
	// leaving withdraws all addresses.
	leaving bool

	// away has the addresses that FailoverIf has withdrawn.
	away map[string]bool
	// standsIn is the subset of away that no other director announces.
	standsIn map[string]bool

	// deadline limits the wait for the first check results. settled is set once no address is waiting. Sessions start only
	// then, because a router drops the routes that this process does not announce immediately.
	deadline time.Time
	settled  bool

	// returning has the addresses whose services were all down, with the deadline for the remaining services to recover.
	returning map[string]time.Time
	// reconnected has the addresses that lost all sessions, and when the first came back. That is zero until then.
	reconnected map[string]time.Time
	// failure is the text of the last pass's error, or "".
	failure string

	confirmed kernelRoutes

	// inForce is the desired state of the last pass, including what is retained, and verdicts are its decisions.
	inForce  spec.Desired
	verdicts map[string]verdict
	retained retention
	trial    *peerTrial

	// admitted has the addresses that need no SetReadiness. inheritsRoutes admits those of the next pass. yielded has those
	// that are a last resort until they are admitted again.
	admitted, yielded map[string]bool
	inheritsRoutes    bool

	// mu guards the fields below, so that Set and Status do not wait for a pass.
	mu         longlock.Mutex
	desired    spec.Desired
	peers      map[string]spec.BGPPeerState
	addresses  map[string]spec.AnycastAddressState
	warnings   spec.Warnings
	candidates map[string]candidate
	// aboutToLeave is the address whose failover is checking its condition, or "".
	aboutToLeave string
}

// NewAnnouncer returns an Announcer that does nothing before Begin.
func NewAnnouncer(c Config) *Announcer {
	return &Announcer{
		Config:     c,
		wake:       make(chan struct{}, 1),
		began:      time.Now(),
		trialSlot:  make(chan struct{}, 1),
		away:       map[string]bool{},
		standsIn:   map[string]bool{},
		returning:  map[string]time.Time{},
		retained:   newRetention(),
		yielded:    map[string]bool{},
		candidates: map[string]candidate{},
	}
}

// Set stores the desired state, which Run applies asynchronously.
func (a *Announcer) Set(d spec.Desired) {
	a.mu.Lock()
	wasIdle := a.isIdle()
	a.desired = spec.Desired{
		BGPPeers:         d.BGPPeers,
		AnycastAddresses: d.AnycastAddresses,
		VirtualServers:   d.VirtualServers,
		RealServers:      d.RealServers,
		Ownerships:       d.Ownerships,
	}
	staysIdle := wasIdle && a.isIdle()
	a.mu.Unlock()

	if !staysIdle {
		a.wakeRun()
	}
}

// isIdle reports whether there is nothing to announce. The caller holds mu.
func (a *Announcer) isIdle() bool {
	return len(a.desired.AnycastAddresses)+len(a.desired.BGPPeers) == 0
}

// Trigger requests a pass without blocking. It does nothing while there is nothing to announce, as on most directors.
func (a *Announcer) Trigger() {
	a.mu.Lock()
	idle := a.isIdle()
	a.mu.Unlock()

	if !idle {
		a.wakeRun()
	}
}

func (a *Announcer) wakeRun() {
	goroutine.Wake(a.wake)
}

// Run reconciles the announcements until ctx is done.
func (a *Announcer) Run(ctx context.Context) error {
	const resyncInterval = 30 * time.Second
	next := time.NewTimer(resyncInterval)
	defer next.Stop()

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-a.wake:
		case <-next.C:
		}

		again := a.pass()
		if again <= 0 {
			again = resyncInterval
		}
		next.Reset(again)
	}
}

// Begin enables the announcer. Call it once the IPVS table is programmed.
func (a *Announcer) Begin() {
	a.passing.Lock()
	a.begun = true
	a.settled = false
	a.deadline = time.Now().Add(a.StartupHold)
	a.passing.Unlock()

	a.Sync()
}

// Sync updates the announcements synchronously.
func (a *Announcer) Sync() {
	a.pass()
	a.wakeRun() // to schedule the next pass
}

// Leave withdraws all addresses, waits for the withdrawals to propagate, and closes the sessions. The host keeps serving.
func (a *Announcer) Leave(ctx context.Context) {
	a.withdrawAll(ctx)

	a.passing.Lock()
	defer a.passing.Unlock()
	a.begun = false
	a.Speaker.Stop(false)
}

// Suspend closes the sessions for a handover to another process, and routers keep the routes. If any peer has no graceful
// restart, it withdraws all routes first.
func (a *Announcer) Suspend(ctx context.Context) {
	a.mu.Lock()
	graceful := true
	for _, v := range a.desired.BGPPeers {
		graceful = graceful && v.GracefulRestart > 0
	}
	a.mu.Unlock()

	if !graceful {
		a.withdrawAll(ctx)
	}

	a.passing.Lock()
	defer a.passing.Unlock()
	a.begun = false
	a.Speaker.Stop(graceful)
}

// Continue undoes Suspend.
func (a *Announcer) Continue() {
	a.passing.Lock()
	a.leaving = false
	a.passing.Unlock()
	a.Begin()
}

// Status returns the state of each peer and each address.
func (a *Announcer) Status() (map[string]spec.BGPPeerState, map[string]spec.AnycastAddressState) {
	a.mu.Lock()
	defer a.mu.Unlock()

	addresses := maps.Clone(a.addresses)
	if is, ok := addresses[a.aboutToLeave]; ok {
		is.Failover = true
		addresses[a.aboutToLeave] = is
	}
	return maps.Clone(a.peers), addresses
}

// Warnings reports deleted peers that are still in use.
func (a *Announcer) Warnings() spec.Warnings {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.warnings)
}

func (a *Announcer) withdrawAll(ctx context.Context) {
	a.mu.Lock()
	names := slices.Collect(maps.Keys(a.addresses))
	a.mu.Unlock()

	// The delay depends on what is announced, so it has to be read before the withdrawal.
	delay := a.withdrawDelay(names...)

	a.passing.Lock()
	a.leaving = true
	a.passing.Unlock()
	a.pass()

	if delay > 0 {
		a.Log.Info("withdrew the anycast addresses; serving briefly until routers converge", "within", delay)
		wait(ctx, delay)
	}
}

// withdrawDelay returns how long a withdrawal of the addresses takes to reach all routers.
func (a *Announcer) withdrawDelay(names ...string) (delay time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for _, name := range names {
		v := a.desired.AnycastAddresses[name]
		announced := a.addresses[name].State.Serves() && v.AdvertiseBy != spec.AdvertiseByNobody
		if announced && !a.Unheard {
			delay = max(delay, v.WithdrawDelay.Std())
		}
	}
	return delay
}

func wait(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// pass reconciles once. It returns the delay until the next pass, or 0 if only a change requires one.
func (a *Announcer) pass() (again time.Duration) {
	a.passing.Lock()
	defer a.passing.Unlock()
	if !a.begun {
		return 0
	}

	a.mu.Lock()
	desired := a.desired
	a.mu.Unlock()
	desired.BGPPeers = a.retained.extendPeers(desired, a.inForce.BGPPeers, a.Speaker.Peers())

	// The host accepts packets before any router learns the route.
	failure := a.setLocal(a.retained.localVIPs(desired, a.inForce, a.verdicts))

	a.applyRenames(desired)
	verdicts, again := a.judge(desired, failure)
	a.inForce = desired
	a.verdicts = verdicts

	wanted, routes := plan(desired, verdicts)
	if a.settled {
		failure = errors.Join(failure, a.Speaker.Set(a.trial.applyTo(wanted)))
	}
	failure = errors.Join(failure, a.setAnnounced(routes))

	a.logFailure(failure)
	a.observe(desired, verdicts, a.retained.warnings())

	if failure != nil {
		again = time.Second
	}
	return again
}

// logFailure logs when a failure starts and when it clears.
func (a *Announcer) logFailure(failure error) {
	text := ""
	if failure != nil {
		text = failure.Error()
	}

	switch text {
	case a.failure:
	case "":
		a.Log.Info("anycast addresses match the desired state again")
	default:
		a.Log.Error("cannot update the anycast addresses; retrying", "error", text)
	}
	a.failure = text
}

// plan returns the routes to announce through the speaker and through the kernel.
func plan(desired spec.Desired, verdicts map[string]verdict) (wanted Wanted, routes []netip.Addr) {
	wanted = Wanted{Peers: desired.BGPPeers, Routes: map[netip.Addr]Route{}}
	for name, v := range desired.AnycastAddresses {
		is := verdicts[name]
		if !is.state.Serves() {
			continue
		}

		switch v.AdvertiseBy {
		case spec.AdvertiseByKernelRoute:
			routes = append(routes, v.Addresses...)
		case spec.AdvertiseByBGP:
			route := Route{Peers: v.Peers, LastResort: is.state == spec.AnycastLastResort}
			for _, text := range v.Communities {
				// The communities have been validated.
				if community, err := spec.ParseCommunity(text); err == nil {
					route.Communities = append(route.Communities, community)
				}
			}
			for _, address := range v.Addresses {
				wanted.Routes[address] = route
			}
		}
	}

	slices.SortFunc(routes, netip.Addr.Compare)
	return wanted, routes
}
