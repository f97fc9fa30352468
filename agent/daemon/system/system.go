// Package system holds the components of an agent, for the packages that use several of them. Package daemon constructs them.
// wakeups.go says what wakes what.
package system

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/realserver"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/listener"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/maintenance"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/shutdownunit"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/defaultroute"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/lineage"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/members"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/reach"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/stranger"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/tenure"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/drain"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/manual"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/moves"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/readiness"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/relay"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/succession"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/reverted"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// System is a director's components, by layer. The fields do not change once the agent runs.
type System struct {
	Process
	State
	DataPlane
	Evidence
	Decisions
}

// Process is what the agent runs with.
type Process struct {
	// Config is the configuration that the process started with.
	Config config.Config
	// Reloaded is the latest configuration. Only the settings that config.Reloadable names take effect.
	Reloaded atomic.Pointer[config.Config]
	// LoadFailure is why the last reload could not use the configuration file, or nil.
	LoadFailure atomic.Pointer[error]
	Version     string
	Log         *slog.Logger

	Host         *host.Host
	Listeners    *listener.Set
	Shutdown     Shutdown
	ShutdownUnit shutdownunit.Watcher
}

// State is what the director is asked to do, and what it tells its readers.
type State struct {
	Store     *store.Store
	Events    *event.Log
	Snapshots *snapshot.Cache
	Reverted  reverted.Record

	// Running returns the state that the components implement. It differs from the stored one by derived values, and during a
	// staged change.
	Running func() spec.Desired
	// Derived returns the values by which recommended objects in that state differ from the stored ones.
	Derived func() recommended.Values
	// Survey returns what the virtual servers in that state need from the sysctls.
	Survey func() recommended.Survey
	// ReviewFacts has them derived again if the facts have changed. It does not block.
	ReviewFacts func()
	// ReleasedLately reports whether a VIP has left that state a short while ago.
	ReleasedLately func(netip.Addr) bool
}

// DataPlane has the components that put the running state into effect.
type DataPlane struct {
	Checker   *check.Checker
	Balancer  *balance.Balancer
	Settings  *ipvssettings.Reconciler
	Rules     *ruleset.Reconciler
	Engine    *vrrp.Engine
	Announcer *bgp.Announcer
	Hooks     *hook.Hooks
}

// Evidence has the components that observe. None of them moves a VIP.
type Evidence struct {
	// Partners knows the other directors, and Directors reads them all at once.
	Partners  *peers.Directory
	Directors *peers.Reader

	Witness     *witness.Witness
	RealServers *realserver.Watch
	Reach       *reach.Watcher
	Gateways    *defaultroute.Tracker
	Strangers   *stranger.Watcher
	Lineage     *lineage.Tracker
	Tenure      *tenure.Recorder
	Firewall    *flows.Watch
	Members     *members.Watcher
}

// Decisions has the components that accept a change, or decide a move and follow it up.
type Decisions struct {
	Verifier    *trial.Verifier
	Discovery   *discovery.Discoverer
	Maintenance *maintenance.Copier

	Gate       *readiness.Gate
	Yielder    *readiness.Yielder
	Monitor    *readiness.Monitor
	Priorities *readiness.PlannedPriorities
	Relay      *relay.Relay
	Arbiter    *succession.Arbiter
	Failovers  *manual.Failovers

	Probation *moves.Probation
	Learner   *connsync.Learner
	Drains    *drain.Coordinator

	// preserved is set by PreserveElection.
	preserved atomic.Pointer[spec.Election]
	// hasYieldOn is set if the trackers of some instance affect the ranking.
	hasYieldOn atomic.Bool

	placement     chan struct{}
	initPlacement sync.Once
}

// NoteInstances takes the VRRP instances of each new state.
func (s *System) NoteInstances(instances map[string]spec.VRRPInstance) {
	yields := false
	for _, v := range instances {
		yields = yields || len(v.YieldOn) > 0
	}

	s.Failovers.SetInstances(instances)
	s.Strangers.SetInstances(instances)
	s.Reach.SetInstances(instances)
	s.hasYieldOn.Store(yields)
	s.Wake(InstancesApplied)
}

// MaxObjects returns the current value of limits.objects.
func (s *System) MaxObjects() int { return s.Reloaded.Load().Limits.Objects }

// HealthChanged wakes the components that act on the health of some virtual servers' real servers, or else of a check script.
func (s *System) HealthChanged(virtualServers ...string) {
	if isScript := len(virtualServers) == 0; isScript {
		s.Wake(ScriptChanged)
		return
	}

	// Among thousands of servers some change all the time, and few instances depend on them.
	if s.Engine.AwaitsServices() || slices.ContainsFunc(virtualServers, s.Store.Desired().Tracked) {
		s.Wake(TrackedServiceChanged)
	}
	s.Wake(ServersChanged, virtualServers...)
}

// PublishTable publishes the balancer's events.
func (s *System) PublishTable(events ...spec.Event) {
	s.Publish(events...)
	if len(events) > 0 {
		s.Wake(TableChanged)
	}
}

// PrepareMove returns when the VIPs of the selected VRRP instances can move without the loss of a connection. Call done
// when they have moved.
func (s *System) PrepareMove(ctx context.Context, moves func(instance string) bool) (done func()) {
	for name, state := range s.Engine.States() {
		if state == spec.InstanceActive && moves(name) {
			return s.Learner.AwaitMove(ctx)
		}
	}
	return func() {}
}

// FirewallNeeds describes this director to the firewall's watch. It reports false if no rule can drop a packet.
func (s *System) FirewallNeeds(d spec.Desired) (flows.Director, bool) {
	if rules := s.Firewall.Rules(); rules == nil || rules.Empty() {
		return flows.Director{}, false
	}
	return flows.Director{Desired: d, Partners: s.Partners.Known(), Tracks: s.Settings.KeepsConntrack(), Translates: s.Rules.OwnsConntrack()}, true
}

// Yield implements readiness.Yielder.Yield.
func (s *System) Yield(ctx context.Context, object spec.Subject, reason string) {
	log := s.Log.With(spec.LogAttrs(object.Kind, object.Name, "")[0])
	log.Warn("yielding to another director", "reason", reason)

	if object.Kind == spec.KindAnycastAddress {
		s.Announcer.Yield(object.Name, reason)
		s.Wake(AnycastAwaited)
		return
	}

	if err := s.Engine.Yield(ctx, object.Name, reason); err != nil && ctx.Err() == nil {
		log.Warn("could not yield", "error", err)
	}
}

// LogRuling logs why a director does not get the VIPs of an instance. That often follows a successful failover.
func (s *System) LogRuling(instance string, r spec.Ruling) {
	log := s.Log.With("instance", instance, "to", r.Candidate, "reason", r.Detail)
	if !r.Until.IsZero() {
		log = log.With("until", r.Until.UTC().Format(time.RFC3339))
	}
	if r.Fix != "" {
		log = log.With("remedy", r.Fix)
	}
	log = log.With("rule", string(r.Rule))

	if r.Unreachable {
		log.Info("the state of another director is unknown")
		return
	}
	log.Info("a director stays backup")
}

// AwaitsReadiness reports whether a joining anycast address has to wait for the gate. It must not call the announcer.
func (s *System) AwaitsReadiness() bool {
	s.Wake(AnycastAwaited)

	for key := range s.Running().RealServers.All() {
		if facts, checked := s.Checker.Facts(key); checked && facts.Phase == spec.CheckPending {
			return true
		}
	}

	return len(s.Partners.Known()) > 0
}
