package daemon

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/maintenance"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/planned"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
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
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// assembleFailover constructs the components around the VRRP election, in the order in which they take part in a move. Some
// more are at the end of this file. They are constructed earlier, because the data plane needs them.
func (a *assembler) assembleFailover() {
	s := a.sys

	// These collect the facts.
	s.Gateways = a.newDefaultRouteTracker()
	s.Reach = a.newReach()
	s.Strangers = a.newStrangerWatcher()
	a.assembleLineage()

	// These ask the table in internal/serving/rules whether a VIP moves.
	a.assembleReadiness()

	// These help the election to end with one holder, and the right one.
	s.Relay = a.newRelay()
	s.Arbiter = a.newArbiter()

	// These follow up on a move.
	a.assembleDrains()
	a.assembleProbation()
}

// assemblePartners constructs the components that read this director and the others.
func (a *assembler) assemblePartners() {
	s := a.sys

	s.Partners = peers.NewDirectory(s.Store, s.Reloaded.Load, s.Host.Dial, s.Log)
	s.Snapshots = &snapshot.Cache{
		Status:      a.reporter.Status,
		Desired:     s.Store.Desired,
		Events:      s.Events.Status,
		Partners:    s.Partners.Told,
		JustWritten: a.reporter.JustWritten,
	}
	s.Directors = peers.NewReader(peers.Config{
		Name:     s.Config.Name,
		Self:     peers.Self{Snapshots: s.Snapshots, Log: s.Events, Degraded: s.Store.Degraded(), Revocations: revocations{s}.Unfinished},
		Partners: s.Partners.Known,
		Open:     s.Partners.Open,
	})
}

func (a *assembler) assembleMembers() {
	s, h := a.sys, a.sys.Host

	s.Members = members.New(members.Config{
		Desired:  s.Store.Desired,
		Partners: s.Partners.Known,
		Own:      s.OwnElection,
		Read: func(ctx context.Context, partner string) (spec.Election, error) {
			return s.Partners.Election(ctx, partner, false)
		},
		Avoids: func(iface string, to netip.Addr) bool {
			used := h.InterfaceTo(to)
			return used != "" && !h.ARPBudget.SharesPort(iface, used)
		},
		Carrier: s.Carrier,
		Ledger:  store.LedgerOf[members.Record](s.Store, ledgerMembers),
		Changed: s.Waker(system.MembersChanged),
		Log:     s.Log,
	})
}

func (a *assembler) assembleMaintenance() {
	s := a.sys

	s.Maintenance = maintenance.New(maintenance.Config{
		Store:    s.Store,
		Partners: s.Partners.Known,
		Others:   func(ctx context.Context) serving.Cluster { return s.Directors.Others(ctx, peers.Current) },
		Prompt:   s.Partners.DeliverReview,
		Ledger:   store.LedgerOf[maintenance.Decision](s.Store, ledgerMaintenance),
		Decided: func(forAll bool) {
			s.Wake(system.StatusChanged)
			if forAll {
				s.Wake(system.DrainDecided)
			}
		},
		Log: s.Log,
	})
}

func (a *assembler) newDefaultRouteTracker() *defaultroute.Tracker {
	return &defaultroute.Tracker{
		Read: a.sys.Host.DefaultRoutes,
		VIPs: func() (all []netip.Addr) {
			for vip := range a.sys.Running().InstanceVIPs() {
				all = append(all, vip)
			}
			return all
		},
		Boot:    a.sys.Host.Settings.BootID,
		Ledger:  store.LedgerOf[defaultroute.Record](a.sys.Store, ledgerGateways),
		Changed: a.sys.Waker(system.StatusChanged),
	}
}

func (a *assembler) newReach() *reach.Watcher {
	s, h := a.sys, a.sys.Host

	return reach.New(reach.Config{
		Name:         s.Config.Name,
		Engine:       s.Engine,
		Links:        h.Links,
		Interfaces:   h.Interfaces,
		Neighbors:    h.Neighbors,
		Budget:       h.ARPBudget,
		Recent:       h.RecentNeighbors,
		Unresolved:   h.UnresolvedNeighbors,
		UseOwnSource: h.UseOwnSource,
		Partners:     s.Partners.Known,
		OnRound:      s.Gateways.Observe,
		Ask:          s.Partners.Neighbors,
		Ledger:       store.LedgerOf[reach.KnownRouter](s.Store, ledgerRouters),
		Log:          s.Log,
		Changed:      s.Waker(system.NetworkChanged),
	})
}

func (a *assembler) newStrangerWatcher() *stranger.Watcher {
	s := a.sys
	network, _ := s.Host.Neighbors.(stranger.Network) // the memory dataplane has none

	return stranger.New(stranger.Config{
		Network:       network,
		States:        s.Engine.States,
		Status:        s.Engine.InstanceStatus,
		Reannounce:    s.Engine.Reannounce,
		HasActivePeer: s.Host.HasActivePeer,
		Desired:       s.Store.Desired,
		Changed:       s.Waker(system.StatusChanged),
		Log:           s.Log,
		OnPartner: func(ctx context.Context, vip netip.Addr) bool {
			for _, partner := range s.Directors.Others(ctx, peers.Recent) {
				if serving.Manages(partner, vip) {
					return true
				}
			}
			return false
		},
	})
}

// assembleLineage constructs the component that recognizes a superseded database.
func (a *assembler) assembleLineage() {
	s := a.sys

	s.Lineage = lineage.New(lineage.Config{
		Desired:   s.Running,
		Partners:  s.Partners.Known,
		Status:    s.Partners.Status,
		Prompt:    s.Partners.DeliverReview,
		Ledger:    store.LedgerOf[lineage.Record](s.Store, ledgerLineage),
		Overrides: store.LedgerOf[lineage.OverrideRecord](s.Store, ledgerOverrides),
		Log:       s.Log,

		Active: func(instance string) bool {
			status, _ := s.Engine.InstanceStatus(instance)
			return status.State == spec.InstanceActive
		},
		CutOff: func(instance string) bool {
			network := s.Reach.State(instance)
			return network.Reason != spec.ReasonChecksPending && serving.MayBeCutOff(spec.VRRPInstanceState{Network: network})
		},
		Changed: s.LineageChanged,
	})
}

// assembleReadiness constructs the components that decide the voluntary moves of VIPs.
func (a *assembler) assembleReadiness() {
	s := a.sys

	// Polling uses recent snapshots, which are cheap. A move is confirmed with current ones.
	recent := a.sources(peers.Recent, func(ctx context.Context) *spec.Snapshot { return s.Snapshots.Recent(ctx).Body })
	current := a.sources(peers.Current, func(ctx context.Context) *spec.Snapshot { return s.Snapshots.New(ctx).Body })

	s.Gate = readiness.New(readiness.Config{
		Sources:        current,
		BlockingHook:   s.Hooks.BlocksTakeover,
		VetoPreemption: s.Engine.VetoPreemption,
		Scripts:        a.scriptStatuses,
		Ruled:          a.ruled,
		ExpectMove:     s.Learner.ExpectMove,
		Instances:      readiness.Candidates{Waiting: s.Engine.Preempting, SetReadiness: s.Engine.SetReadiness},
		Addresses:      readiness.Candidates{Waiting: s.Announcer.Joining, SetReadiness: s.Announcer.SetReadiness},
	})

	s.Yielder = &readiness.Yielder{
		Gate:      s.Gate,
		Polled:    recent,
		Matters:   a.reporter.MayMoveVIP,
		Partners:  s.Partners.Known,
		Instances: s.Engine.Holding,
		Yield:     s.Yield,
		Failovers: planned.NewResumer(s),
		StandIn:   s.Announcer.StandIn,
		Prepare: func(ctx context.Context, object spec.Subject) func() {
			return s.PrepareMove(ctx, func(instance string) bool { return object == spec.KindVRRPInstance.Named(instance) })
		},
		Addresses: func() map[string]spec.AnycastAddressState {
			_, addresses := s.Announcer.Status()
			return addresses
		},
	}

	s.Priorities = &readiness.PlannedPriorities{
		Changed:  s.Waker(system.StatusChanged),
		Partners: s.Partners.Known,
		Prompt:   s.Partners.DeliverPriorityReview,
		Others:   current.Others,
		Expect:   s.Engine.ExpectPriority,
	}

	s.Monitor = a.newMonitor(current)
}

// scriptStatuses implements readiness.Config.Scripts.
func (a *assembler) scriptStatuses(ctx context.Context) readiness.ScriptStatuses {
	all := readiness.ScriptStatuses{"": a.sys.Checker.Scripts()}
	for _, other := range a.sys.Directors.Statuses(ctx) {
		if other.Status != nil {
			all[other.Name] = other.Status.CheckScripts
		}
	}
	return all
}

// ruled implements readiness.Config.Ruled.
func (a *assembler) ruled(instance string, r spec.Ruling, isNew bool) {
	a.sys.Wake(system.StatusChanged)
	if isNew {
		a.sys.LogRuling(instance, r)
	}
}

func (a *assembler) sources(age peers.Freshness, self func(context.Context) *spec.Snapshot) readiness.Sources {
	return readiness.Sources{
		Self:        self,
		Connections: a.sys.Learner.State,
		Others:      func(ctx context.Context) serving.Cluster { return a.sys.Directors.Others(ctx, age) },
		OthersUntil: func(ctx context.Context, enough func(serving.Cluster) bool) serving.Cluster {
			return a.sys.Directors.OthersUntil(ctx, age, enough)
		},
	}
}

func (a *assembler) newMonitor(sources readiness.Sources) *readiness.Monitor {
	s := a.sys

	return &readiness.Monitor{
		Sources:         sources,
		Partners:        s.Partners.Known,
		Withhold:        a.applier.Withhold,
		Recheck:         s.Waker(system.ChangeMayBeMissed),
		Exclusive:       func() bool { return readiness.Exclusive(s.Store.Desired(), s.Engine.States(), s.Partners.Known()) },
		RequestReview:   s.Partners.RequestReview,
		Remembers:       func() bool { return len(s.Store.Desired().Missed) > 0 },
		Unauthenticated: s.Engine.Unauthenticated,
		Wake:            s.Engine.UnauthenticatedHints(),

		Hold: func(name string, atMost time.Duration) {
			_ = s.Engine.PreventSplitBrain(name, atMost) // an active instance stays active
		},
		Received: func(instance string) uint64 {
			status, _ := s.Engine.InstanceStatus(instance)
			return status.AdvertsReceived
		},
		Forget: func(settled []spec.MissedChange) {
			if err := s.Partners.Forget(settled); err != nil {
				s.Log.Warn("cannot store that another director has caught up", "error", err)
			}
		},
	}
}

func (a *assembler) newRelay() *relay.Relay {
	s := a.sys

	return relay.New(relay.Config{
		Engine:     s.Engine,
		Partners:   s.Partners,
		Neighbors:  s.Host.Neighbors,
		Budget:     s.Host.ARPBudget,
		Handshakes: system.Handshakes{System: s},
	})
}

// newArbiter constructs the component that picks the successor of an active director.
func (a *assembler) newArbiter() *succession.Arbiter {
	s := a.sys

	return succession.New(succession.Config{
		Own:          a.reporter.Election,
		Partners:     s.Partners.Known,
		UnicastPeers: func(instance string) int { return len(s.Running().VRRPInstances[instance].UnicastPeers) },
		Succeed:      s.Engine.Succeed,
		GiveWay:      s.Engine.GiveWay,
		DoubtSilence: s.Engine.DoubtSilence,
		Read: func(ctx context.Context, partner string) (spec.Election, error) {
			return s.Partners.Election(ctx, partner, false)
		},
	})
}

// assembleDrains constructs the component that lets connections finish on the former holder of a VIP.
func (a *assembler) assembleDrains() {
	s := a.sys

	s.Drains = drain.New(drain.Config{
		Kernel:   s.Host.Detours,
		Ledger:   store.LedgerOf[drain.Record](s.Store, ledgerDrains),
		Own:      s.OwnElection,
		Partners: s.Partners.Known,
		Running:  s.Running,
		Balanced: s.Host.Connections,
		Failure:  s.DrainFailure,
		Publish:  s.Publish,
		Log:      s.Log,

		ReturnPriority: s.ReturnPriority,
		Reannounce:     s.Engine.Reannounce,

		Read: func(ctx context.Context, partner string) (spec.Election, error) {
			return s.Partners.Election(ctx, partner, false)
		},
		Addresses: func() []netip.Addr {
			interfaces, _ := s.Host.Interfaces() // the successor then reports that it lacks an address
			return s.Running().OwnAddresses(interfaces)
		},
	})
}

// assembleProbation constructs the component that undoes a move to a director that does not serve.
func (a *assembler) assembleProbation() {
	s := a.sys

	s.Probation = moves.New(moves.Config{
		Name:            s.Config.Name,
		Running:         s.Running,
		LocalService:    a.reporter.LocalService,
		HooksBusy:       system.TakeoverHooks{System: s}.Busy,
		Working:         s.Witness.Working,
		Probe:           s.Witness.ProbeMove,
		Clients:         s.Host.Clients,
		Partners:        s.Partners.Known,
		ReturnObstacles: s.Gate.ReturnObstacles,
		Yield:           s.Engine.Yield,
		Ledger:          store.LedgerOf[moves.Demotion](s.Store, ledgerDemoted),
		Publish:         s.Publish,
		Log:             s.Log,

		State: func(instance string) spec.InstanceState {
			status, _ := s.Engine.InstanceStatus(instance)
			return status.State
		},
		Election: func(ctx context.Context, partner string) (spec.Election, error) {
			return s.Partners.Election(ctx, partner, false)
		},
		Changed: s.Waker(system.ProbationChanged),
	})
}

// assembleTenure constructs the record of when this director held and served its VIPs.
func (a *assembler) assembleTenure() {
	a.sys.Tenure = tenure.New(tenure.Config{
		Observe: a.reporter.ObserveInstances,
		Ledger:  store.LedgerOf[tenure.Record](a.sys.Store, ledgerTerms),
		Log:     a.sys.Log,
	})
}

func (a *assembler) assembleManualFailovers() {
	s := a.sys

	s.Failovers = &manual.Failovers{
		Ledger:    store.LedgerOf[manual.Record](s.Store, ledgerFailovers),
		Boot:      s.Host.Settings.BootID,
		Instances: func() map[string]spec.VRRPInstance { return s.Running().VRRPInstances },
		IsFailedOver: func(name string) bool {
			status, _ := s.Engine.InstanceStatus(name) // an instance that does not run has no failover
			return status.Failover
		},
		Log: s.Log,
	}
}

func (a *assembler) assembleConnectionSync() {
	s, h := a.sys, a.sys.Host

	s.Learner = connsync.New(connsync.Config{
		Host:      h.Sync,
		Partners:  s.Partners,
		Gone:      s.GoneServers,
		LastTick:  h.LastTick,
		Table:     func(yield func(conntable.Entry) bool) { h.Connections()(yield) },
		Conntrack: a.translations,
		Remote:    s.RemoteServices,
		Prepared:  s.PreparedToLearn,
		Sources:   a.applier.Sources,
		Servers:   a.applier.Servers,
		Log:       s.Log,
		Changed:   s.Waker(system.ConnectionsChanged),
		Daemons: func() (running bool, obstacle string) {
			state := s.Settings.DerivedDaemons()
			return state.Running, state.Obstacle
		},
	})
}

// newPauseRule returns vrrp.Config.LeavesAfterPause.
func (a *assembler) newPauseRule() func(instance string) bool {
	s := a.sys
	local := &system.LocalClients{
		Survey:  func() ([]netip.Addr, error) { return s.Host.Served(s.Running().InstanceVIPs()) },
		Changed: s.Waker(system.LocalClientsChanged),
	}

	return func(instance string) bool {
		if !s.Learner.HasPeers() || !a.applier.OnlyBalances(instance) {
			return false
		}

		d := s.Running()
		return !slices.ContainsFunc(d.GroupOf(instance), func(member string) bool { return local.UseAny(d.VRRPInstances[member].VIPs()) })
	}
}

// assembleWitness constructs the witness, and the rollback of writes that relies on its evidence.
func (a *assembler) assembleWitness() {
	s := a.sys

	observed := system.Observed{
		System:       s,
		Network:      s.Host.Network,
		Explanations: witness.Explanations{Running: s.Running, Checks: s.Checker, Service: s.Balancer.ServiceStatus},
		LocalService: func(name string) spec.Answer {
			return a.reporter.StatusOf(context.Background(), spec.KindVRRPInstance, name).VRRPInstances[name].LocalService
		},
	}

	s.Witness = witness.New(observed, a.witnesses, s.Host.Balances)
	s.Witness.Firewall, s.Witness.ExpireFirewall = s.FateOfProbe, s.Host.ExpireFirewall
	s.Witness.Trace = s.Host.Trace
	a.writes = confirm.New(observed)
}

// witnesses reports whether this director sends probes to other directors' VIPs, and requests probes of its own.
func (a *assembler) witnesses() bool { return a.sys.Host.Forwards && !a.sys.Reloaded.Load().NoWitness }

func (a *assembler) newProber() *witness.Prober {
	s := a.sys
	return &witness.Prober{
		Enabled:      a.witnesses,
		Handshakes:   s.Host.Handshakes,
		Visit:        s.Host.Visit,
		Remember:     s.Witness.Remember,
		Disconnected: s.Reach.Disconnected,
		Election:     s.Engine.Election,
		Instance: func(name string) spec.VRRPInstanceStatus {
			status, _ := s.Engine.InstanceStatus(name) // an instance that does not run has no active router
			return status
		},
		States:  func() (stored, running spec.Desired) { return s.Store.Desired(), s.Running() },
		Carrier: s.Carrier,
		Addresses: func() []netip.Addr {
			interfaces, _ := s.Host.Interfaces() // on error, assume that this host is not a real server
			return s.Running().OwnAddresses(interfaces)
		},
	}
}
