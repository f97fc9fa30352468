// Package apply passes the stored state to the components. Every store commit marks its objects dirty, so a commit is
// applied whether or not a caller waits for it. docs/decisions/applying-changes.md has the design.
package apply

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// requestLead lets the request that made a commit apply it, because only that request can report the errors.
const requestLead = 100 * time.Millisecond

// Applier is the only writer of the running state.
//
// Each commit adds to the backlog, and each pass takes from it. Passes run one at a time, and publish their state before the
// components get it. A commit never waits for a pass.
type Applier struct {
	sys                *system.System
	wake, factsInDoubt chan struct{}

	running atomic.Pointer[runningState]
	// sources is nil while no connection has a conntrack entry.
	sources atomic.Pointer[natSources]
	started atomic.Bool
	// sharesTable is the last result of Balancer.MayShareTable.
	sharesTable atomic.Bool

	released releasedVIPs

	// passing is held while the components get a state. It guards the next four fields. following is the last result of
	// System.Followers.
	passing   longlock.Mutex
	following ipvssettings.Followers
	deriver   recommended.Deriver
	draining  drainChecks
	sysctls   sysctlNeeds

	// mu guards the next two fields. If both locks are needed, passing is locked first.
	mu       sync.Mutex
	backlog  backlog
	withheld []string
}

// New returns an Applier. The components get nothing before Start.
func New(s *system.System) *Applier {
	a := &Applier{sys: s, wake: make(chan struct{}, 1), factsInDoubt: make(chan struct{}, 1), draining: drainChecks{}}
	a.backlog.open = step{state: s.Store.Desired(), sinceLast: dirty{all: true}}

	// The components that know the facts do not exist yet.
	a.publish(recommended.DerivationOf(staging.Effective(a.backlog.open.state), recommended.Facts{}))
	return a
}

// runningState has what connection sync looks up in it, which is computed on first use.
type runningState struct {
	recommended.Derivation
	servers       func() connsync.Servers
	onlyBalancing func() map[string]bool
}

func (a *Applier) publish(d recommended.Derivation) {
	a.running.Store(&runningState{
		Derivation:    d,
		servers:       sync.OnceValue(func() connsync.Servers { return connsync.ServersOf(connsync.SyncedPart(d.Desired)) }),
		onlyBalancing: sync.OnceValue(func() map[string]bool { return connsync.OnlyBalancing(d.Desired, d.Facts) }),
	})
}

// OnlyBalances reports whether a running VRRP instance is among connsync.OnlyBalancing.
func (a *Applier) OnlyBalances(instance string) bool {
	return a.running.Load().onlyBalancing()[instance]
}

// Running returns the state that the components implement.
func (a *Applier) Running() spec.Desired { return a.running.Load().Desired }

// Servers returns the lookup of the running real servers.
func (a *Applier) Servers() connsync.Servers { return a.running.Load().servers() }

// Started reports whether the stored state has been applied once.
func (a *Applier) Started() bool { return a.started.Load() }

// Committed marks the objects of one commit dirty. It does not block.
func (a *Applier) Committed(after spec.Desired, changes []spec.Change) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.backlog.add(after, changes) {
		goroutine.Wake(a.wake)
	}
}

// Withhold keeps the real servers with these keys out of the running state, in place of those of the previous call.
func (a *Applier) Withhold(servers []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.withheld, servers) {
		a.withheld = servers
		a.backlog.open.mark(dirty{all: true})
		goroutine.Wake(a.wake)
	}
}

// Start applies the whole stored state. writeTable is the balancer's method that writes the IPVS table and reads it back.
func (a *Applier) Start(writeTable func() error) error {
	defer a.started.Store(true)
	_, err := a.pass(context.Background(), dirty{all: true})
	err = errors.Join(err, writeTable())

	a.sharesTable.Store(true)
	a.noteSharing()
	return err
}

// Run applies the commits that no request applies, until the context is done.
func (a *Applier) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-a.factsInDoubt:
			a.followFacts(ctx)
		case <-a.wake:
			if goroutine.Sleep(ctx, requestLead) {
				a.Flush(ctx)
			}
		}
	}
}

// Flush returns when all commits so far are applied. The components log their failures and retry.
func (a *Applier) Flush(ctx context.Context) { _ = a.apply(ctx, dirty{}, false) }

// Await applies an object even if it is unchanged, which repairs drift, and returns when its component has read the kernel
// back. The error concerns only that object. Without a kind, it applies everything.
func (a *Applier) Await(ctx context.Context, kind spec.Kind, key string) error {
	if kind == spec.KindRealServer || kind == spec.KindRealServerGroup {
		kind, key = spec.KindVirtualServer, serviceOf(key)
	}

	own := dirtyObject(kind, key)
	if former := a.sys.Store.Desired().Ownerships.Get(kind, key).Formerly; former != "" {
		own.add(dirtyObject(kind, former))
	}

	needsIPVS := kind == spec.KindVirtualServer || kind == ""
	err := a.apply(ctx, own, needsIPVS)

	switch kind {
	case spec.KindIPVSSettings:
		err = errors.Join(err, a.sys.Settings.Sync(ctx))
	case spec.KindAnycastAddress, spec.KindBGPPeer:
		// The sysctls precede the announcements.
		err = errors.Join(err, a.sys.Settings.Resync(ctx))
		a.sys.Announcer.Sync()
	}
	return spec.Concerning(err, kind, key)
}

// apply makes a pass, and waits for the IPVS table if the pass affects it. A host that cannot use IPVS fails only a request
// that needs it, so that its VIPs and checks can still be changed.
func (a *Applier) apply(ctx context.Context, own dirty, needsIPVS bool) error {
	done, err := a.pass(ctx, own)
	repair := slices.Concat(own.services.list(), done.followers)
	if !done.all && len(done.services)+len(repair) == 0 {
		return err
	}

	tableErr := a.sys.Balancer.SyncServices(ctx, repair...)
	a.noteSharing()
	if needsIPVS || len(done.followers) > 0 || !ipvs.Unusable(tableErr) {
		err = errors.Join(err, tableErr)
	}

	running, stored := a.Running(), a.sys.Store.Desired()
	if slices.ContainsFunc(done.services.list(), running.Tracked) {
		a.sys.Wake(system.TrackedServiceChanged)
	}

	deletedWithItsLastDrain := slices.ContainsFunc(repair, func(name string) bool {
		_, runs := running.VirtualServers[name]
		_, stays := stored.VirtualServers[name]
		return runs && !stays
	})

	switch {
	case done.stageEnded && !done.all:
		// The service has moved, so a full pass can now remove its previous VIP.
		own.all = true
		return a.apply(ctx, own, needsIPVS)
	case deletedWithItsLastDrain:
		return a.apply(ctx, own, needsIPVS)
	}
	return err
}
