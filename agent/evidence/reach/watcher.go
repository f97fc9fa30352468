// Package reach watches with ARP and NDP whether this director reaches its neighbors on the networks of its VIPs, and compares
// a failure with the partners. docs/decisions/network.md has the design.
package reach

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/share"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// holderInterval leaves time to confirm a failure and to move the VIPs within five seconds.
	holderInterval = housekeeping.Interval / 2
	// crowdedInterval replaces it where networks share a single ARP budget, because the confirmation takes longer there.
	crowdedInterval = holderInterval / 2
	// idleInterval applies on a backup. The routes are read as often.
	idleInterval = 2 * housekeeping.Interval
)

// Engine is the part of vrrp.Engine that a Watcher uses.
type Engine interface {
	States() map[string]spec.InstanceState
	InstanceStatus(name string) (spec.VRRPInstanceStatus, bool)
	SetDeaf(instances map[string]string)
	Reconnected(instance string)
}

// Links are the host's interfaces.
type Links interface {
	Carrier(iface string) (index int, err error)
	Source(iface string, family spec.Family) (index int, primary netip.Addr, err error)
}

// Config is what a Watcher needs.
type Config struct {
	// Name is this director's name.
	Name       string
	Engine     Engine
	Links      Links
	Interfaces func() (map[string]spec.NetworkInterface, error)
	// Neighbors sends the probes, and Budget paces them. Both are nil on a host without a network, where nothing is watched.
	Neighbors neighbor.Network
	Budget    *neighbor.Budget
	// Recent, Unresolved and UseOwnSource are the methods of neighbor.Kernel.
	Recent       func(iface string) ([]netip.Addr, error)
	Unresolved   func(iface string) int
	UseOwnSource func(interfaces map[spec.Family][]string) error
	// Partners returns the other directors, and Ask calls Neighborhood on one of them.
	Partners func() spec.Partners
	Ask      func(ctx context.Context, partner string) (_ *spec.Neighborhood, responded bool)
	// OnRound is called on another goroutine in each round that has a network.
	OnRound func()
	// Changed is called when a result of State has changed. It must not block.
	Changed func()
	Ledger  Ledger
	Log     *slog.Logger
}

// Watcher probes all networks in rounds. Its cost depends on the number of interfaces, and not on that of the instances.
//
// Rounds never overlap, and responses count only between them. So the number of a round orders this director's probes and
// those of a partner, and no clocks are compared.
type Watcher struct {
	Config
	wake   chan struct{}
	proofs share.Value[spec.Neighborhood]

	// These fields belong to Run.
	layout   *layout
	partners spec.Partners
	networks map[attachment]*network
	rounds   int
	// crowded are the interfaces that share a single ARP budget with another network.
	crowded []string
	// knownRouters has the entries of the Ledger.
	knownRouters map[KnownRouter]bool
	// configured is the last change of layout or partners, and routesRead the last reading of the routes and interfaces.
	configured, routesRead, asked time.Time
	interfaces                    func() (map[string]spec.NetworkInterface, error)
	requests                      map[string]chan response
	background                    sync.WaitGroup
	// ownSource is the last argument of UseOwnSource, or nil before the first call.
	ownSource       map[spec.Family][]string
	ownSourceFailed bool

	// mu guards the remaining fields. The maps are replaced and never modified.
	mu     sync.Mutex
	latest *layout
	states map[string]spec.NetworkState
	deaf   map[string]string
	// controls are the routers that are known to reply.
	controls   map[attachment][]netip.Addr
	lastRounds map[attachment]lastRound
	lastProof  time.Time
}

// lastRound is what other goroutines need to know about a network.
type lastRound struct {
	// hasRouters means that a route leads through the network.
	hasRouters bool
	// routerless means that no router has replied.
	routerless bool
	bystanders bystanders
}

// New returns a Watcher that does nothing before Run.
func New(c Config) *Watcher {
	return &Watcher{
		Config: c, wake: make(chan struct{}, 1), latest: layoutOf(nil),
		networks: map[attachment]*network{}, requests: map[string]chan response{},
	}
}

// SetInstances takes the VRRP instances of each new state.
func (w *Watcher) SetInstances(instances map[string]spec.VRRPInstance) {
	if w.Neighbors == nil {
		return
	}
	l := layoutOf(instances)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.latest = l
	w.Trigger()
}

// Trigger requests a round, because an instance has changed its state or is about to. It does not block.
func (w *Watcher) Trigger() { goroutine.Wake(w.wake) }

// State returns what is wrong with the networks of an instance and its sync group.
func (w *Watcher) State(instance string) spec.NetworkState {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.states[instance]
}

// Run works until the context is done.
func (w *Watcher) Run(ctx context.Context) error {
	defer w.background.Wait()
	w.loadKnownRouters()

	for ctx.Err() == nil {
		began := time.Now()
		w.round(ctx)

		if !w.anyNetwork((*network).isUrgent) {
			select {
			case <-ctx.Done():
			case <-w.wake:
			case <-housekeeping.Next(w.interval()):
			}
		}
		if early := roundTime - time.Since(began); early > 0 {
			goroutine.Sleep(ctx, early)
		}
	}

	if len(w.ownSource) > 0 || w.ownSourceFailed {
		w.useOwnSource(nil)
	}
	return nil
}

func (w *Watcher) anyNetwork(matches func(*network) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(w.networks)), matches)
}

func (w *Watcher) interval() time.Duration {
	if len(w.requests) > 0 || w.anyNetwork((*network).isTroubled) {
		return holderInterval
	}

	isCrowded := func(on attachment) bool { return slices.Contains(w.crowded, on.iface) }
	interval, states := idleInterval, w.Engine.States()
	for _, g := range w.layout.groups {
		switch {
		case states[g.instances[0]] != spec.InstanceActive:
		case g.yields && slices.ContainsFunc(g.networks, isCrowded):
			return crowdedInterval
		case g.yields:
			interval = holderInterval
		default:
			interval = min(interval, housekeeping.Interval) // only the status depends on it
		}
	}
	return interval
}

func (w *Watcher) round(ctx context.Context) {
	w.takeResponses()

	reconfigured := w.configure()
	routesAreOld := w.routesRead.Before(housekeeping.Floor(time.Now(), idleInterval))
	if reconfigured || routesAreOld || w.anyNetwork((*network).isTroubled) {
		w.readRoutes()
	}
	if reconfigured || routesAreOld {
		w.sizeBudget()
	}
	if len(w.networks) > 0 {
		w.background.Go(w.OnRound)
	}
	if w.rounds == 0 {
		w.publish() // a preemption has to wait for the first results
	}

	w.rounds++
	thorough := w.anyNetwork(func(n *network) bool { return n.silence.misses > 0 })
	concurrently(w.dueNetworks(thorough), func(n *network) {
		n.probed = time.Now()
		if n.isTroubled() {
			w.Budget.LeaveToKernel(n.iface, w.Unresolved(n.iface))
		}

		o := w.probe(ctx, n, thorough)
		w.logError(n, o.err)
		n.record(w.rounds, o)
	})
	if ctx.Err() != nil {
		return
	}

	w.takeResponses()
	w.rememberRouters()
	w.askPartners(ctx)
	w.publish()
}

// dueNetworks returns the networks of a round. While one has lost its router, the others leave the budget to it.
func (w *Watcher) dueNetworks(thorough bool) []*network {
	all := slices.Collect(maps.Values(w.networks))
	if thorough || !w.anyNetwork((*network).isUrgent) {
		return all
	}
	return slices.DeleteFunc(all, func(n *network) bool { return !n.isTroubled() && time.Since(n.probed) < holderInterval })
}

// configure adopts the latest instances and partners, and reports whether they have changed.
func (w *Watcher) configure() (changed bool) {
	w.mu.Lock()
	l := w.latest
	w.mu.Unlock()

	partners := w.Partners()
	if l == w.layout && maps.Equal(partners, w.partners) {
		return false
	}
	w.layout, w.partners, w.configured = l, partners, time.Now()

	maps.DeleteFunc(w.networks, func(on attachment, _ *network) bool { return l.networks[on] == nil })
	for on, u := range l.networks {
		if w.networks[on] == nil {
			w.networks[on] = &network{attachment: on, routers: map[netip.Addr]*router{}, partners: map[string]netip.Addr{}}
		}
		n := w.networks[on]
		if losesLinkToTracker := n.usage != nil && n.linkMayBeLost && !u.linkMayBeLost; losesLinkToTracker {
			n.recovered, n.penalty = time.Time{}, 0 // a tracker has no damping
		}
		n.usage = u

		// A former partner is not asked again, so its last response must not stay in effect.
		for name := range n.partners {
			if _, known := partners[name]; !known {
				n.compare(response{partner: name, askedAfter: w.rounds})
				delete(n.partners, name)
			}
		}
	}
	return true
}

func (w *Watcher) readRoutes() {
	w.routesRead = time.Now()
	w.interfaces = sync.OnceValues(w.Interfaces)

	for on, n := range w.networks {
		if routers, err := w.routersOn(w.layout, on); err == nil {
			n.setRouters(routers)
		}
	}
}

// sizeBudget tells the Budget what the interfaces have. Their routers and their ports can change at any time.
func (w *Watcher) sizeBudget() {
	loads := map[string]neighbor.Load{}
	for on, n := range w.networks {
		if on.family == spec.IPv4 {
			loads[on.iface] = neighbor.Load{VIPs: n.vipCount, Routers: len(n.routers)}
		}
	}
	w.crowded = w.Budget.SetLoads(loads)
}
