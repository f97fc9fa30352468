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
	"github.com/lvs-director/terraform-provider-lvs/internal/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Routes are those of the machine.
type Routes interface {
	// SetLocal has the machine take packets to these anycast addresses, and to no others.
	SetLocal([]netip.Addr) error
	// SetAnnounced has a routing daemon of the machine find routes to these anycast addresses, and to no others.
	SetAnnounced([]netip.Addr) error
}

// Services are the virtual servers.
type Services interface {
	// Service reports whether one is up. known is false while that depends on first checks.
	Service(name string) (up, known bool)
}

// Scripts are the check scripts.
type Scripts interface {
	Scripts() map[string]spec.CheckScriptStatus
}

// Config is what an Announcer needs.
type Config struct {
	Speaker  Speaker
	Routes   Routes
	Services Services
	Scripts  Scripts
	// LastResort reports whether a virtual server is up only because it fails open. It may be nil.
	LastResort func(virtualServer string) bool
	// Recovered reports whether all servers of a virtual server are healthy and in the kernel's table. It may be nil.
	Recovered func(virtualServer string) bool
	// Prepared says why connections that come from other directors would not go on here yet, or "", and when to ask
	// again.
	Prepared func() (reason string, again time.Duration)
	// OnJoining is called when an address is fit for its first announcement. If it returns true, the address waits for
	// SetReadiness. It may be nil, and must not call the Announcer.
	OnJoining func() (waits bool)
	// StartupHold is how long first checks are waited for.
	StartupHold time.Duration
	Publish     func(...spec.Event)
	Log         *slog.Logger
	// Unheard: no router hears of a withdrawal, so none is waited for.
	Unheard bool
}

// Announcer announces anycast addresses while this director can serve them. Its methods may be called by several
// goroutines.
type Announcer struct {
	Config
	wake  chan struct{}
	began time.Time
	// trialSlot is held during the trial of a peer.
	trialSlot chan struct{}
	// deciding is held while a failover checks its condition.
	deciding longlock.Mutex

	// passing is held for a pass. It guards what follows it.
	passing longlock.Mutex
	// begun: Begin was called, and Suspend was not.
	begun bool
	// leaving: all is withdrawn.
	leaving bool
	// away has the addresses that are left to other directors on request.
	away map[string]bool
	// standsIn has those of them that no other director announces.
	standsIn map[string]bool
	// deadline ends the wait for first checks. settled: nothing waits any more, so that sessions may begin: a router
	// drops what this process does not announce at once.
	deadline time.Time
	settled  bool
	// returning has the addresses whose services were all down, and until when those that still are hold them back.
	returning map[string]time.Time
	// reconnected has the addresses that lost all sessions, and when the first came back. That is zero until then.
	reconnected map[string]time.Time
	failure     string
	// inForce is the desired state of the last pass, including what is retained, and verdicts are its decisions.
	inForce  spec.Desired
	verdicts map[string]verdict
	retained retention
	trial    *peerTrial
	// admitted has the addresses that need no SetReadiness. inheritsRoutes admits those of the next pass. yielded has those
	// that are a last resort until they are admitted again.
	admitted, yielded map[string]bool
	inheritsRoutes    bool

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
	return &Announcer{Config: c, wake: make(chan struct{}, 1), began: time.Now(), away: map[string]bool{}, standsIn: map[string]bool{}, yielded: map[string]bool{},
		returning: map[string]time.Time{},
		trialSlot: make(chan struct{}, 1), retained: newRetention(), candidates: map[string]candidate{}}
}

// Set says what is desired, and leaves the work to Run.
func (a *Announcer) Set(d spec.Desired) {
	a.mu.Lock()
	idle := a.isIdle()
	a.desired = spec.Desired{BGPPeers: d.BGPPeers, AnycastAddresses: d.AnycastAddresses, VirtualServers: d.VirtualServers,
		RealServers: d.RealServers, Ownerships: d.Ownerships}
	idle = idle && a.isIdle()
	a.mu.Unlock()
	if !idle {
		a.wakeRun()
	}
}

// isIdle reports whether there is nothing to announce. The caller holds mu.
func (a *Announcer) isIdle() bool {
	return len(a.desired.AnycastAddresses)+len(a.desired.BGPPeers) == 0
}

// Trigger says that something may have changed. It does not wait, and does nothing while there is nothing to announce:
// most directors never have that.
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

// Run keeps announcements as they should be until the context ends.
func (a *Announcer) Run(ctx context.Context) error {
	const lookAgain = 30 * time.Second
	next := time.NewTimer(lookAgain)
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
			again = lookAgain
		}
		next.Reset(again)
	}
}

// Begin lets the announcer do its work: the kernel's table is as it should be.
func (a *Announcer) Begin() {
	a.passing.Lock()
	a.begun, a.settled, a.deadline = true, false, time.Now().Add(a.StartupHold)
	a.passing.Unlock()
	a.Sync()
}

// Sync brings announcements up to date, and returns after that.
func (a *Announcer) Sync() {
	a.pass()
	a.wakeRun() // for a later look
}

// Leave withdraws all addresses, waits until routers have heard of it, and ends the sessions. The machine goes on serving.
func (a *Announcer) Leave(ctx context.Context) {
	a.withdrawAll(ctx)
	a.passing.Lock()
	defer a.passing.Unlock()
	a.begun = false
	a.Speaker.Stop(false)
}

// Suspend hands the work over to another process: it ends the sessions, and routers keep the routes. Those that have not
// agreed to that lose them first.
func (a *Announcer) Suspend(ctx context.Context) {
	a.mu.Lock()
	keeps := true
	for _, v := range a.desired.BGPPeers {
		keeps = keeps && v.GracefulRestart > 0
	}
	a.mu.Unlock()
	if !keeps {
		a.withdrawAll(ctx)
	}
	a.passing.Lock()
	defer a.passing.Unlock()
	a.begun = false
	a.Speaker.Stop(keeps)
}

// Continue ends a Suspend.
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

// withdrawDelay returns how long it takes until all routers have heard that these addresses are withdrawn.
func (a *Announcer) withdrawDelay(names ...string) (delay time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, name := range names {
		v := a.desired.AnycastAddresses[name]
		if a.addresses[name].State.Serves() && v.AdvertiseBy != spec.AdvertiseByNobody && !a.Unheard {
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

// pass does all there is to do once, and says when to look again; 0 is when something changes.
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
	failure := a.Routes.SetLocal(a.retained.localVIPs(desired, a.inForce, a.verdicts))

	a.followNames(desired)
	verdicts, again := a.judge(desired, failure)
	a.inForce, a.verdicts = desired, verdicts
	wanted, routes := plan(desired, verdicts)
	if a.settled {
		failure = errors.Join(failure, a.Speaker.Set(a.trial.applyTo(wanted)))
	}
	failure = errors.Join(failure, a.Routes.SetAnnounced(routes))
	a.note(failure)
	a.observe(desired, verdicts, a.retained.warnings())
	if failure != nil {
		again = time.Second
	}
	return again
}

// note logs the beginning and the end of a failure.
func (a *Announcer) note(failure error) {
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

// plan returns what a speaker and the kernel are to announce.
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
				if community, err := spec.ParseCommunity(text); err == nil { // validated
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
