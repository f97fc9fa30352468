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

// assemble constructs the components without starting them.
func (a *Agent) assemble() {
	s, c, h := a.sys, a.sys.Config, a.sys.Host
	revision, err := s.Store.ReserveEventRevisions()
	if err != nil { // at worst, a reader does not notice that it has missed events
		s.Log.Error("if this agent is killed, the next one will reuse its event revisions", "error", err)
	}
	s.Events = event.New(event.Capacity, revision)
	a.applier = apply.New(s)
	s.Running = a.applier.Running
	observed := system.Observed{System: s, Network: h.Network, Invalidate: func() { a.snapshots.Invalidate() },
		LocalService: func(name string) spec.Answer {
			return a.reporter.StatusOf(context.Background(), spec.KindVRRPInstance, name).VRRPInstances[name].LocalService
		},
	}
	s.Witness, a.writes = witness.New(observed, a.witnesses, h.Balances), confirm.New(observed)
	s.Store.OnRecorded(func(d spec.Desired, changes []spec.Change, entry spec.HistoryEntry) {
		a.applier.Committed(d, changes)
		s.Discovery.Committed(changes)
		s.Hooks.Committed(d, changes)
		s.Events.Publish(system.SpecChanges(d, changes, entry)...)
	})

	databases := &system.Databases{System: s, Others: func(ctx context.Context) []spec.ClusterDirector { return a.peers.Statuses(ctx) }}
	s.Checker = check.New(check.Config{
		Rivals: databases.Rivals, LocalFull: databases.CloseStranded,
		Prober: h.Prober, Starter: h.Starter, Files: h.Files, Units: h.Units,
		Changed: s.HealthChanged, Presence: s, Publish: s.Publish, Log: s.Log,
	})
	s.Balancer = balance.New(balance.Config{
		Kernel: h.Table, Modules: h.Modules, EndsConnections: h.Settings.EndsConnections, PrepareReset: h.PrepareReset, Expiring: s.Expiring,
		Barred: func(name string) string { return s.Rules.Unfiltered(name) },
		Checks: s.Checker, Weights: s.Checker.Weight, Full: s.Checker.Full, Drains: drains{s.Store},
		Ledger: store.LedgerOf[ipvs.ServiceKey](s.Store, ledgerServices), Places: store.LedgerOf[balance.Place](s.Store, ledgerPlaces),
		DriftPolicy: drift.Policy(c.DriftPolicy), ResyncInterval: c.ResyncInterval, Publish: s.TableChanged, Log: s.Log,
	})
	s.Discovery = discovery.New(discovery.Config{
		Store: s.Store, Ledger: store.LedgerOf[discovery.Success](s.Store, ledgerLookups), Sources: h.Sources,
		ServiceStatus: s.Balancer.ServiceStatus, MaxObjects: s.MaxObjects, Changed: observed.Invalidate, Log: s.Log,
	})
	s.Engine = vrrp.NewEngine(vrrp.Config{
		Interfaces: h.Links, Addresses: h.Links, VirtualLinks: h.Links, PacketFilter: h.Links, Routes: h.Links, Rules: h.Links,
		SourceWhileDown: h.Links.SourceWhileDown, Network: h.Adverts, Timestamps: h.Timestamps, WakeupLatency: h.WakeupLatency,
		Scripts: s.Checker, Services: s.Balancer, LastResort: s.Balancer.LastResort,
		StartupHold: c.StartupHold, LinkUpHold: c.LinkUpHold, Roles: s.SetRoles, Publish: s.Publish, Log: s.Log,
		OnPreempting: func() { s.Gate.Trigger() },
		OnElected:    func() { s.Yielder.Trigger() },
		HasPartners:  func() bool { return len(s.Partners.Known()) > 0 },
		Changed: func() {
			s.Settings.Trigger()
			s.Checker.Trigger()
			s.Witness.Trigger()
		},
	})
	settings := settingsConfig(s, h.Settings)
	settings.Followers, settings.Publish = s.Followers, s.Publish
	s.Settings = ipvssettings.New(settings)
	s.Rules = ruleset.New(ruleset.Config{
		Simulated: !h.Netfilter, DriftPolicy: drift.Policy(c.DriftPolicy), ResyncInterval: c.ResyncInterval, Publish: s.Publish, Log: s.Log,
		SimulateFilters: h.SimulateFilters, UnfilteredChanged: s.Balancer.Trigger,
		Balanced: func(v spec.VirtualServer) bool {
			found, err := s.Balancer.Scheduled(context.Background(), map[string]spec.VirtualServer{"": v})
			return len(found) > 0 || err != nil && !errors.Is(err, ipvs.ErrUnavailable)
		},
		Tracking: func() bool {
			_, err := sysctl.Named("net.netfilter.nf_conntrack_max").Int() // exists only while the module is loaded
			return err == nil
		},
	})
	s.Settings.SourceNAT, s.Witness.Admit = s.Rules.Translates, s.Rules.AdmitWitnesses
	s.Firewall = h.WatchFirewall(s.Log)
	s.Announcer = bgp.NewAnnouncer(bgp.Config{
		Speaker: h.NewSpeaker(func() { s.Announcer.Trigger() }), Routes: h.Links, Unheard: !h.Forwards,
		Services: s.Balancer, LastResort: s.Balancer.LastResort, Recovered: s.Balancer.Recovered, Scripts: s.Checker,
		Prepared: s.PreparedForOthers, StartupHold: c.StartupHold, Publish: s.Publish, Log: s.Log,
		OnJoining: s.AwaitsReadiness,
	})
	s.Hooks = hook.New(hook.Config{
		Director: c.Name, Events: s.Events, Desired: s.Store.Desired, Store: store.NotificationsOf(s.Store),
		Notifier: h.Notifier, State: a.reporter.ObjectState, Log: s.Log,
	})
	s.Learner = connsync.New(connsync.Config{
		Open: h.OpenSync, Table: func(yield func(conntable.Entry) bool) { h.Connections()(yield) }, Conntrack: &a.translations,
		Remote: s.RemoteServices, Prepared: s.PreparedToLearn, Sources: a.applier.Sources, Log: s.Log,
		Servers: a.applier.Servers,
		Changed: func() {
			s.Gate.Trigger()
			s.Announcer.Trigger()
		},
	})
	s.Verifier = a.admitter.NewVerifier(a.applier.Flush)
	a.assembleCluster()
}

func settingsConfig(s *system.System, of host.Settings) ipvssettings.Config {
	return ipvssettings.Config{
		IPVS: of.IPVS, Machine: of.Machine, Identity: of.BootID, Roles: s,
		Anycast:     func() bool { return len(s.Store.Desired().AnycastAddresses) > 0 },
		Ledger:      store.LedgerOf[ipvssettings.Original](s.Store, ledgerSettings),
		DriftPolicy: drift.Policy(s.Config.DriftPolicy), ResyncInterval: s.Config.ResyncInterval, Log: s.Log,
	}
}

// assembleCluster constructs the components that read the other directors.
func (a *Agent) assembleCluster() {
	s := a.sys
	s.Partners = peers.NewDirectory(s.Store, s.Reloaded.Load, s.Host.Dial, s.Log)
	a.snapshots = &snapshot.Cache{Status: a.reporter.Status, Desired: s.Store.Desired, Events: s.Events.Status, Partners: s.Partners.Told}
	a.peers = peers.NewReader(peers.Config{
		Name: s.Config.Name, Partners: s.Partners.Known, Open: s.Partners.Open,
		Self: peers.Self{Snapshots: a.snapshots, Log: s.Events, Degraded: s.Store.Degraded()},
	})
	sources := readiness.Sources{
		Others: func(ctx context.Context) serving.Cluster { return a.peers.Others(ctx, peers.Current) }, Connections: s.Learner.State,
		Self: func(ctx context.Context) *spec.Snapshot { return a.snapshots.New(ctx).Body },
	}
	s.Gate = readiness.New(readiness.Config{
		Sources: sources, ExpectHandover: s.Learner.ExpectHandover,
		Instances: readiness.Candidates{Waiting: s.Engine.Preempting, SetReadiness: s.Engine.SetReadiness},
		Addresses: readiness.Candidates{Waiting: s.Announcer.Joining, SetReadiness: s.Announcer.SetReadiness},
	})
	s.Yielder = &readiness.Yielder{
		Gate: s.Gate, Partners: s.Partners.Known, Instances: s.Engine.Holding, Yield: s.Yield, StandIn: s.Announcer.StandIn,
		Prepare: func(ctx context.Context, object spec.Subject) func() {
			return s.PrepareHandover(ctx, func(instance string) bool { return object == spec.KindVRRPInstance.Named(instance) })
		},
		Polled: readiness.Sources{
			Others: func(ctx context.Context) serving.Cluster { return a.peers.Others(ctx, peers.Recent) }, Connections: s.Learner.State,
			Self: func(ctx context.Context) *spec.Snapshot { return a.snapshots.Recent(ctx).Body },
		},
		Addresses: func() map[string]spec.AnycastAddressState {
			_, addresses := s.Announcer.Status()
			return addresses
		},
	}
	s.Monitor = &readiness.Monitor{
		Sources: sources, Partners: s.Partners.Known, Withhold: a.applier.Withhold, Doubt: s.Yielder.Doubt,
		Exclusive:       func() bool { return readiness.Exclusive(s.Store.Desired(), s.Engine.States(), s.Partners.Known()) },
		RequestReview:   s.Partners.RequestReview,
		Remembers:       func() bool { return len(s.Store.Desired().Missed) > 0 },
		Hold:            func(name string, atMost time.Duration) { _ = s.Engine.PreventSplitBrain(name, atMost) }, // an active instance stays active
		Unauthenticated: s.Engine.Unauthenticated, Wake: s.Engine.UnauthenticatedHints(),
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

// witnesses reports whether this director sends probes to other directors' VIPs, and requests probes of its own.
func (a *Agent) witnesses() bool { return a.sys.Host.Forwards && !a.sys.Reloaded.Load().NoWitness }

func (a *Agent) newProber() *witness.Prober {
	s := a.sys
	return &witness.Prober{
		Enabled: a.witnesses, Handshakes: s.Host.Handshakes,
		States: func() (stored, running spec.Desired) { return s.Store.Desired(), s.Running() },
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
	s, collectors := a.sys, a.reporter.Collectors(a.peers.Probe)
	api := httpapi.Config{
		Store: s.Store, History: s.Store, Degraded: s.Store.Degraded(), Events: s.Events, Snapshots: a.snapshots,
		Director: a, Routers: routers{a}, Anycast: anycast{a}, Admit: a.admitter.Admit, SpecWarnings: a.admitter.DryRunWarnings,
		Writes: a.writes, Witness: a.newProber().Probe, Review: s.Yielder.Doubt, Publish: s.Events.Publish,
		Facts: s.Host.Facts, Connections: s.Host.Connections, Table: s.Balancer.Table,
		Partners: partners{s.Partners, a.peers, s.Witness}, Serving: a.peers, Collectors: collectors, Version: s.Version, Log: s.Log,
		Warnings:   func() []string { return a.reporter.Warnings(report.Public).Strings() },
		MaxObjects: s.MaxObjects,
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

// partners implements httpapi.Partners.
type partners struct {
	*peers.Directory
	reader  *peers.Reader
	witness *witness.Witness
}

func (p partners) Tell(configured spec.Partners) error {
	defer p.witness.Trigger()
	return p.Directory.Tell(configured)
}

func (p partners) Cluster(ctx context.Context) spec.Cluster { return p.reader.Ask(ctx) }

// drains implements balance.Drains.
type drains struct{ store *store.Store }

// End deletes drains from the store, and the destroyed virtual servers that only waited for them.
func (d drains) End(ended map[spec.ServerKey]spec.Drain) error {
	_, err := d.store.Update(func(desired spec.Desired) (changes []spec.Change, _ error) {
		for key, gone := range ended {
			if is, ok := desired.Drains.Get(key); ok && is.Removes() && is.Since.Equal(gone.Since) {
				changes = append(changes, spec.Change{Kind: spec.KindDrain, Key: key.String()})
			}
		}
		return append(changes, desired.DeleteEmptied(changes)...), nil
	})
	return err
}
