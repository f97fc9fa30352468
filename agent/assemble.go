package agent

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/apply"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/readiness"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/witness"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/agent/web"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The names of ledgers in the store.
const (
	ledgerServices = "services"
	ledgerSettings = "settings"
	ledgerPlaces   = "places"
	ledgerLookups  = "lookups"
)

// assemble constructs the components without starting them. Some refer to each other. A component reaches one that is
// constructed after it through a closure, because a method value would bind a nil receiver.
func (a *Agent) assemble() {
	s := a.sys

	a.assembleCommits()
	a.assembleWitness()
	a.assembleBalancing()
	a.assembleVRRP()
	a.assembleKernelSettings()
	a.assembleAnycast()
	a.assembleConnectionSync()

	s.Hooks = hook.New(hook.Config{
		Director: s.Config.Name,
		Events:   s.Events,
		Desired:  s.Store.Desired,
		Store:    store.NotificationsOf(s.Store),
		Notifier: s.Host.Notifier,
		State:    a.reporter.ObjectState,
		Log:      s.Log,
	})
	s.Verifier = a.admitter.NewVerifier(a.applier.Flush)

	a.assemblePartners()
	a.assembleReadiness()
}

// assembleCommits constructs the event log and the applier, and passes each commit of the store to its consumers.
func (a *Agent) assembleCommits() {
	s := a.sys

	// This is no reason to stay down: at worst, a reader does not notice that it has missed events.
	revision, err := s.Store.ReserveEventRevisions()
	if err != nil {
		s.Log.Error("if this agent is killed, the next one will reuse its event revisions", "error", err)
	}
	s.Events = event.New(event.Capacity, revision)

	a.applier = apply.New(s)
	s.Running = a.applier.Running

	s.Store.OnRecorded(func(d spec.Desired, changes []spec.Change, entry spec.HistoryEntry) {
		a.applier.Committed(d, changes)
		s.Discovery.Committed(changes)
		s.Hooks.Committed(d, changes)
		s.Events.Publish(system.SpecChanges(d, changes, entry)...)
	})
}

func (a *Agent) invalidateSnapshot() { a.snapshots.Invalidate() }

// assembleBalancing constructs the components that decide which real servers are in the IPVS table.
func (a *Agent) assembleBalancing() {
	s, h := a.sys, a.sys.Host

	databases := &system.Databases{
		System: s,
		Others: func(ctx context.Context) []spec.ClusterDirector { return a.peers.Statuses(ctx) },
	}
	s.Checker = check.New(check.Config{
		Rivals:    databases.Rivals,
		LocalFull: databases.CloseStranded,
		Prober:    h.Prober,
		Starter:   h.Starter,
		Files:     h.Files,
		Units:     h.Units,
		Changed:   s.HealthChanged,
		Presence:  s,
		Publish:   s.Publish,
		Log:       s.Log,
	})

	s.Balancer = balance.New(balance.Config{
		Kernel:          h.Table,
		Modules:         h.Modules,
		EndsConnections: h.Settings.EndsConnections,
		PrepareReset:    h.PrepareReset,
		Expiring:        s.Expiring,
		Barred:          func(name string) string { return s.Rules.Unfiltered(name) },

		Checks:  s.Checker,
		Weights: s.Checker.Weight,
		Full:    s.Checker.Full,

		Drains: drains{s.Store},
		Ledger: store.LedgerOf[ipvs.ServiceKey](s.Store, ledgerServices),
		Places: store.LedgerOf[balance.Place](s.Store, ledgerPlaces),

		DriftPolicy:    drift.Policy(s.Config.DriftPolicy),
		ResyncInterval: s.Config.ResyncInterval,
		Publish:        s.TableChanged,
		Log:            s.Log,
	})

	s.Discovery = discovery.New(discovery.Config{
		Store:         s.Store,
		Ledger:        store.LedgerOf[discovery.Success](s.Store, ledgerLookups),
		Sources:       h.Sources,
		ServiceStatus: s.Balancer.ServiceStatus,
		MaxObjects:    s.MaxObjects,
		Changed:       a.invalidateSnapshot,
		Log:           s.Log,
	})
}

func (a *Agent) assembleVRRP() {
	s, h := a.sys, a.sys.Host

	s.Engine = vrrp.NewEngine(vrrp.Config{
		Interfaces:      h.Links,
		Addresses:       h.Links,
		VirtualLinks:    h.Links,
		PacketFilter:    h.Links,
		Routes:          h.Links,
		Rules:           h.Links,
		SourceWhileDown: h.Links.SourceWhileDown,
		Network:         h.Adverts,
		Timestamps:      h.Timestamps,
		WakeupLatency:   h.WakeupLatency,

		Scripts:     s.Checker,
		Services:    s.Balancer,
		LastResort:  s.Balancer.LastResort,
		HasPartners: func() bool { return len(s.Partners.Known()) > 0 },
		StartupHold: s.Config.StartupHold,
		LinkUpHold:  s.Config.LinkUpHold,

		Roles:        s.SetRoles,
		Publish:      s.Publish,
		Log:          s.Log,
		OnPreempting: func() { s.Gate.Trigger() },
		OnElected:    func() { s.Yielder.Trigger() },
		Changed: func() {
			s.Settings.Trigger()
			s.Checker.Trigger()
			s.Witness.Trigger()
		},
	})
}

// assembleKernelSettings constructs the reconcilers of the IPVS settings and the nftables rules.
func (a *Agent) assembleKernelSettings() {
	s, h := a.sys, a.sys.Host

	settings := settingsConfig(s, h.Settings)
	settings.Followers = s.Followers
	settings.Publish = s.Publish
	s.Settings = ipvssettings.New(settings)

	s.Rules = ruleset.New(ruleset.Config{
		Simulated:         !h.Netfilter,
		SimulateFilters:   h.SimulateFilters,
		DriftPolicy:       drift.Policy(s.Config.DriftPolicy),
		ResyncInterval:    s.Config.ResyncInterval,
		Balanced:          a.mayBeInTable,
		Tracking:          conntrackIsLoaded,
		UnfilteredChanged: s.Balancer.Trigger,
		Publish:           s.Publish,
		Log:               s.Log,
	})
	s.Settings.SourceNAT = s.Rules.Translates
	s.Witness.Admit = s.Rules.AdmitWitnesses

	s.Firewall = h.WatchFirewall(s.Log)
}

// mayBeInTable reports whether IPVS has a service. In doubt it does, so that the service keeps its client filter.
func (a *Agent) mayBeInTable(v spec.VirtualServer) bool {
	found, err := a.sys.Balancer.Scheduled(context.Background(), map[string]spec.VirtualServer{"": v})
	unknown := err != nil && !errors.Is(err, ipvs.ErrUnavailable)

	return len(found) > 0 || unknown
}

func conntrackIsLoaded() bool {
	_, err := sysctl.Named("net.netfilter.nf_conntrack_max").Int() // exists only while the module is loaded
	return err == nil
}

func (a *Agent) assembleAnycast() {
	s, h := a.sys, a.sys.Host

	s.Announcer = bgp.NewAnnouncer(bgp.Config{
		Speaker: h.NewSpeaker(func() { s.Announcer.Trigger() }),
		Routes:  h.Links,
		Unheard: !h.Forwards,

		Services:    s.Balancer,
		LastResort:  s.Balancer.LastResort,
		Recovered:   s.Balancer.Recovered,
		Scripts:     s.Checker,
		Prepared:    s.PreparedForOthers,
		StartupHold: s.Config.StartupHold,

		OnJoining: s.AwaitsReadiness,
		Publish:   s.Publish,
		Log:       s.Log,
	})
}

func settingsConfig(s *system.System, of host.Settings) ipvssettings.Config {
	return ipvssettings.Config{
		IPVS:           of.IPVS,
		Machine:        of.Machine,
		Identity:       of.BootID,
		Roles:          s,
		Anycast:        func() bool { return len(s.Store.Desired().AnycastAddresses) > 0 },
		Ledger:         store.LedgerOf[ipvssettings.Original](s.Store, ledgerSettings),
		DriftPolicy:    drift.Policy(s.Config.DriftPolicy),
		ResyncInterval: s.Config.ResyncInterval,
		Log:            s.Log,
	}
}

// assemblePartners constructs the components that read this director and the others.
func (a *Agent) assemblePartners() {
	s := a.sys

	s.Partners = peers.NewDirectory(s.Store, s.Reloaded.Load, s.Host.Dial, s.Log)
	a.snapshots = &snapshot.Cache{
		Status:   a.reporter.Status,
		Desired:  s.Store.Desired,
		Events:   s.Events.Status,
		Partners: s.Partners.Told,
	}
	a.peers = peers.NewReader(peers.Config{
		Name:     s.Config.Name,
		Self:     peers.Self{Snapshots: a.snapshots, Log: s.Events, Degraded: s.Store.Degraded()},
		Partners: s.Partners.Known,
		Open:     s.Partners.Open,
	})
}

// assembleReadiness constructs the components that decide the voluntary moves of VIPs.
func (a *Agent) assembleReadiness() {
	s := a.sys

	// Polling uses recent snapshots, which are cheap. A move is confirmed with current ones.
	recent := readiness.Sources{
		Self:        func(ctx context.Context) *spec.Snapshot { return a.snapshots.Recent(ctx).Body },
		Others:      func(ctx context.Context) serving.Cluster { return a.peers.Others(ctx, peers.Recent) },
		Connections: s.Learner.State,
	}
	current := readiness.Sources{
		Self:        func(ctx context.Context) *spec.Snapshot { return a.snapshots.New(ctx).Body },
		Others:      func(ctx context.Context) serving.Cluster { return a.peers.Others(ctx, peers.Current) },
		Connections: s.Learner.State,
	}

	s.Gate = readiness.New(readiness.Config{
		Sources:        current,
		ExpectHandover: s.Learner.ExpectHandover,
		Instances:      readiness.Candidates{Waiting: s.Engine.Preempting, SetReadiness: s.Engine.SetReadiness},
		Addresses:      readiness.Candidates{Waiting: s.Announcer.Joining, SetReadiness: s.Announcer.SetReadiness},
	})

	s.Yielder = &readiness.Yielder{
		Gate:      s.Gate,
		Polled:    recent,
		Partners:  s.Partners.Known,
		Instances: s.Engine.Holding,
		Yield:     s.Yield,
		StandIn:   s.Announcer.StandIn,
		Prepare: func(ctx context.Context, object spec.Subject) func() {
			return s.PrepareHandover(ctx, func(instance string) bool { return object == spec.KindVRRPInstance.Named(instance) })
		},
		Addresses: func() map[string]spec.AnycastAddressState {
			_, addresses := s.Announcer.Status()
			return addresses
		},
	}

	s.Monitor = a.newMonitor(current)
}

func (a *Agent) newMonitor(sources readiness.Sources) *readiness.Monitor {
	s := a.sys

	return &readiness.Monitor{
		Sources:         sources,
		Partners:        s.Partners.Known,
		Withhold:        a.applier.Withhold,
		Doubt:           s.Yielder.Doubt,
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

func (a *Agent) assembleConnectionSync() {
	s, h := a.sys, a.sys.Host

	s.Learner = connsync.New(connsync.Config{
		Open:      h.OpenSync,
		Table:     func(yield func(conntable.Entry) bool) { h.Connections()(yield) },
		Conntrack: &a.translations,
		Remote:    s.RemoteServices,
		Prepared:  s.PreparedToLearn,
		Sources:   a.applier.Sources,
		Servers:   a.applier.Servers,
		Log:       s.Log,
		Changed: func() {
			s.Gate.Trigger()
			s.Announcer.Trigger()
		},
	})
}

// assembleWitness constructs the witness, and the rollback of writes that relies on its evidence.
func (a *Agent) assembleWitness() {
	s := a.sys

	observed := system.Observed{
		System:     s,
		Network:    s.Host.Network,
		Invalidate: a.invalidateSnapshot,
		LocalService: func(name string) spec.Answer {
			return a.reporter.StatusOf(context.Background(), spec.KindVRRPInstance, name).VRRPInstances[name].LocalService
		},
	}

	s.Witness = witness.New(observed, a.witnesses, s.Host.Balances)
	a.writes = confirm.New(observed)
}

// witnesses reports whether this director sends probes to other directors' VIPs, and requests probes of its own.
func (a *Agent) witnesses() bool { return a.sys.Host.Forwards && !a.sys.Reloaded.Load().NoWitness }

func (a *Agent) newProber() *witness.Prober {
	s := a.sys
	return &witness.Prober{
		Enabled:    a.witnesses,
		Handshakes: s.Host.Handshakes,
		States:     func() (stored, running spec.Desired) { return s.Store.Desired(), s.Running() },
		Carrier: func(iface string) error {
			_, err := s.Host.Links.Carrier(iface)
			return err
		},
		Addresses: func() []netip.Addr {
			interfaces, _ := s.Host.Interfaces() // on error, assume that this host is not a real server
			return s.Running().OwnAddresses(interfaces)
		},
	}
}

// assembleAPI constructs the handlers.
func (a *Agent) assembleAPI(interceptors ...func(*httpapi.Config)) {
	s := a.sys
	collectors := a.reporter.Collectors(a.peers.Probe)

	api := httpapi.Config{
		Store:    s.Store,
		History:  s.Store,
		Degraded: s.Store.Degraded(),
		Events:   s.Events,
		Publish:  s.Events.Publish,
		Version:  s.Version,
		Log:      s.Log,

		// Status.
		Director:    a,
		Snapshots:   a.snapshots,
		Facts:       s.Host.Facts,
		Connections: s.Host.Connections,
		Table:       s.Balancer.Table,
		Collectors:  collectors,
		Warnings:    func() []string { return a.reporter.Warnings(report.Public).Strings() },

		// The cluster and its failovers.
		Partners: partnerAPI{s.Partners, a.peers, s.Witness},
		Serving:  a.peers,
		Witness:  a.newProber().Probe,
		Review:   s.Yielder.Doubt,
		Routers:  routers{a},
		Anycast:  anycast{a},

		// Writes.
		Admit:        a.admitter.Admit,
		SpecWarnings: a.admitter.DryRunWarnings,
		Writes:       a.writes,
		MaxObjects:   s.MaxObjects,
		Discover: func(ctx context.Context, service string, rule *spec.Discovery) httpapi.Lookup {
			return s.Host.Sources.NewWrite(ctx, service, rule)
		},
	}
	for _, intercept := range interceptors {
		intercept(&api)
	}

	live := web.NewLive(a.peers, httpapi.UntilShutdown)
	a.routes = sync.OnceValue(func() http.Handler { return live.Handler(httpapi.Routes(api)) })
	a.metrics = httpapi.MetricsHandler(a, collectors...)
}

// partnerAPI implements httpapi.Partners.
type partnerAPI struct {
	*peers.Directory
	reader  *peers.Reader
	witness *witness.Witness
}

func (p partnerAPI) Tell(configured spec.Partners) error {
	defer p.witness.Trigger()
	return p.Directory.Tell(configured)
}

func (p partnerAPI) Cluster(ctx context.Context) spec.Cluster { return p.reader.Ask(ctx) }

// drains implements balance.Drains.
type drains struct{ store *store.Store }

// End deletes drains from the store, and the destroyed virtual servers that only waited for them.
func (d drains) End(ended map[spec.ServerKey]spec.Drain) error {
	_, err := d.store.Update(func(desired spec.Desired) (changes []spec.Change, _ error) {
		for key, gone := range ended {
			// A write may have replaced the drain since the balancer saw it end.
			if stored, ok := desired.Drains.Get(key); ok && stored.Removes() && stored.Since.Equal(gone.Since) {
				changes = append(changes, spec.Change{Kind: spec.KindDrain, Key: key.String()})
			}
		}

		return append(changes, desired.DeleteEmptied(changes)...), nil
	})
	return err
}
