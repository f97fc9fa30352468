package daemon

import (
	"context"
	"errors"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/realserver"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/admit"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/apply"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The names of ledgers in the store.
const (
	ledgerServices    = "services"
	ledgerAdoptions   = "adoptions"
	ledgerFailovers   = "failovers"
	ledgerSettings    = "settings"
	ledgerTerms       = "terms"
	ledgerPlaces      = "places"
	ledgerLookups     = "lookups"
	ledgerDemoted     = "demoted"
	ledgerLineage     = "lineage"
	ledgerOverrides   = "lineage_overrides"
	ledgerGateways    = "gateways"
	ledgerLiveness    = "liveness"
	ledgerRouters     = "routers"
	ledgerDrains      = "vip_drains"
	ledgerMembers     = "members"
	ledgerMaintenance = "maintenance"
)

// assembler constructs the components without starting them. Some refer to each other. A component reaches one that is
// constructed after it through a closure, because a method value would bind a nil receiver.
type assembler struct {
	parts
	writes *confirm.Writes
}

// assemble adds the components to a system that has its store and its host. Tests may intercept the API's configuration.
func assemble(s *system.System, intercept ...func(*httpapi.Config)) parts {
	a := &assembler{parts: parts{
		sys:          s,
		admitter:     &admit.Admitter{System: s},
		reporter:     &report.Reporter{System: s},
		translations: new(conntrack.Table),
	}}

	a.assembleCommits()
	a.assembleTenure()
	a.assembleManualFailovers()
	a.assemblePartners()
	a.assembleMembers()
	a.assembleMaintenance()
	a.assembleConnectionSync()
	a.assembleBalancing()
	a.assembleWitness()
	a.assembleVRRP()
	a.assembleKernelSettings()
	a.assembleAnycast()

	s.Hooks = hook.New(hook.Config{
		Director: s.Config.Name,
		Events:   s.Events,
		Desired:  s.Store.Desired,
		Store:    store.NotificationsOf(s.Store),
		Notifier: system.TakeoverHooks{
			System: s,
			Others: func(ctx context.Context) serving.Cluster { return s.Directors.Others(ctx, peers.Current) },
		},
		State: a.reporter.ObjectState,
		Log:   s.Log,
	})
	s.Verifier = a.admitter.NewVerifier(a.applier.Flush)

	a.assembleFailover()
	a.assembleAPI(intercept...)
	return a.parts
}

// assembleCommits constructs the event log and the applier, and passes each commit of the store to its consumers.
func (a *assembler) assembleCommits() {
	s := a.sys

	// This is no reason to stay down: at worst, a reader does not notice that it has missed events.
	revision, err := s.Store.ReserveEventRevisions()
	if err != nil {
		s.Log.Error("if this agent is killed, the next one will reuse its event revisions", "error", err)
	}
	s.Events = event.New(event.Capacity, revision)

	a.applier = apply.New(s)
	s.Running = a.applier.Running
	s.Derived, s.Survey, s.ReviewFacts = a.applier.Derived, a.applier.Survey, a.applier.ReviewFacts
	s.ReleasedLately = a.applier.ReleasedLately

	s.Store.OnRecorded(func(d spec.Desired, changes []spec.Change, entry spec.HistoryEntry) {
		a.applier.Committed(d, changes)
		s.Discovery.Committed(changes)
		s.Hooks.Committed(d, changes)
		s.Probation.Committed(d, changes)
		s.Events.Publish(system.SpecChanges(d, changes, entry)...)
	})
}

// assembleBalancing constructs the components that decide which real servers are in the IPVS table.
func (a *assembler) assembleBalancing() {
	s, h := a.sys, a.sys.Host

	databases := &system.Databases{System: s}
	s.Checker = check.New(check.Config{
		Rivals:    databases.Rivals,
		Alone:     databases.Alone,
		LocalFull: databases.CloseStranded,
		Prober:    h.Prober,
		Starter:   h.Starter,
		Files:     h.Files,
		Units:     h.Units,
		Changed:   s.HealthChanged,
		Presence:  s,
		LastTick:  h.LastTick,
		Jitter:    h.Jitter,
		Publish:   s.Publish,
		Log:       s.Log,

		Replication: func(script string, state spec.Replication) { s.Lineage.Observe(script, state) },
		Elected:     s.Waker(system.LeaderElected),
	})

	s.RealServers = realserver.New(realserver.Config{
		Running: s.Running,
		Stored:  s.Store.Desired,
		Held:    s.HeldServices,
		Checks:  s.Checker,
		Network: s.ServerNetwork(),
		Counts:  h.Table,
		Clients: system.Clients{System: s, Witnesses: a.witnesses},

		PartnerReaches: s.PartnerReaches,

		Ledger:        store.LedgerOf[realserver.Record](s.Store, ledgerLiveness),
		Changed:       s.HealthChanged,
		StatusChanged: s.Waker(system.StatusChanged),
		Log:           s.Log,
	})

	s.Balancer = balance.New(balance.Config{
		Kernel:       h.Table,
		Modules:      h.Modules,
		PrepareReset: h.PrepareReset,
		Barred:       func(name string) string { return s.Rules.Unfiltered(name) },

		EndsConnections: func() bool { return s.Settings.ExpiresConnections() },
		MayChangeExpiry: func() bool { return s.Settings.MayChangeExpiry() },
		Expiring:        func(remove func()) { s.Settings.Expiring(remove) },
		Preserving:      func(reorder func()) error { return s.Settings.Preserving(reorder) },

		ExpiresTemplates: func() bool { return s.Settings.ExpiresTemplates() },
		Flows: func(key spec.ServerKey) (uint64, bool) {
			return conntable.Flows(a.sys.Host.Connections(), s.Running(), key)
		},
		ProbeTemplates: func(key spec.ServerKey) uint64 {
			return conntable.ProbeTemplates(a.sys.Host.Connections(), s.Running(), key, s.DirectorAddresses())
		},

		Observer: s.Learner,
		Checks:   s.Checker,
		Weights:  s.Checker.Weight,
		Full:     s.Checker.Full,
		Refuted:  s.Checker.Refuted,

		Verdicts: s.RealServers.Verdicts,

		Drains:    drains{s.Store},
		Ledger:    store.LedgerOf[ipvs.ServiceKey](s.Store, ledgerServices),
		Adoptions: store.LedgerOf[ipvs.ServiceKey](s.Store, ledgerAdoptions),
		Places:    store.LedgerOf[balance.Place](s.Store, ledgerPlaces),

		DriftPolicy:    drift.Policy(s.Config.DriftPolicy),
		ResyncInterval: s.Config.ResyncInterval,
		Publish:        s.PublishTable,
		Log:            s.Log,
	})

	s.Discovery = discovery.New(discovery.Config{
		Store:         s.Store,
		Ledger:        store.LedgerOf[discovery.Success](s.Store, ledgerLookups),
		Sources:       h.Sources,
		ServiceStatus: s.Balancer.ServiceStatus,
		MaxObjects:    s.MaxObjects,
		Changed:       s.Waker(system.StatusChanged),
		Log:           s.Log,
	})
}

func (a *assembler) assembleVRRP() {
	s, h := a.sys, a.sys.Host

	s.Engine = vrrp.NewEngine(vrrp.Config{
		Interfaces:    h.Links,
		Addresses:     h.Links,
		VirtualLinks:  h.Links,
		PacketFilter:  h.Links,
		Routes:        h.Links,
		Rules:         h.Links,
		Network:       h.Adverts,
		ARPBudget:     h.ARPBudget,
		Timestamps:    h.Timestamps,
		WakeupLatency: h.WakeupLatency,

		Scripts:      s.Checker,
		Services:     s.Balancer,
		LastResort:   s.Balancer.LastResort,
		Fence:        func(v spec.VRRPInstance) string { return s.Lineage.Fence(v) },
		MayFence:     func(v spec.VRRPInstance) bool { return s.Lineage.MayFence(v) },
		HasPartners:  func() bool { return len(s.Partners.Known()) > 0 },
		PartnerCount: func() int { return len(s.Partners.Known()) },
		StartupHold:  s.Config.StartupHold,
		LinkUpHold:   s.Config.LinkUpHold,

		HasStopped:     func(script string) bool { return s.Checker.ScriptState(script).Stopped },
		FailsInRestart: s.Checker.FailsInRestart,
		WasFailedOver:  s.Failovers.Has,

		LeavesAfterPause: a.newPauseRule(),

		OnAcquiring: s.Acquiring,
		OnReleasing: s.Releasing,
		RoleLinger:  s.FollowersLinger,

		Roles:   s.SetRoles,
		Publish: s.Publish,
		Log:     s.Log,

		OnPreempting: s.Waker(system.PreemptionAwaited),
		OnElected:    s.Waker(system.InstanceElected),
		OnPriority:   s.Waker(system.PriorityChanged),
		OnSuccession: s.Waker(system.SuccessionChanged),
		OnDoubt:      s.Waker(system.AdvertsInDoubt),
		Changed:      s.Waker(system.InstanceChanged),
	})
}

// assembleKernelSettings constructs the reconcilers of the IPVS settings and the nftables rules.
func (a *assembler) assembleKernelSettings() {
	s, h := a.sys, a.sys.Host

	settings := settingsConfig(s, h.Settings)
	settings.Followers = s.Followers
	settings.Publish = s.Publish
	settings.DerivedSync = s.Learner.NeedsDaemons
	settings.KeepalivedSyncs = h.Keepalived.Syncs
	settings.DerivedSyncChanged = s.Waker(system.SyncDaemonsChanged)
	settings.Survey = s.Survey
	settings.InterfaceSysctls, settings.Translates = s.InterfaceSysctls, s.Translates
	settings.MayShareIPVS, settings.HasKubeProxy = s.Balancer.MayShareTable, s.HasKubeProxy
	settings.FirewallNeeds = func() (bool, string) { return s.FirewallNeedsConntrack(s.Running()) }
	settings.ConntrackChanged = s.Waker(system.ConntrackChanged)
	settings.Passed = s.Waker(system.SettingsPassed)
	s.Settings = ipvssettings.New(settings)

	s.Rules = ruleset.New(ruleset.Config{
		Simulated:         !h.Netfilter,
		SimulateFilters:   h.SimulateFilters,
		DriftPolicy:       drift.Policy(s.Config.DriftPolicy),
		ResyncInterval:    s.Config.ResyncInterval,
		Balanced:          a.mayBeInTable,
		Tracking:          conntrackIsLoaded,
		ImplicitConntrack: s.Settings.ImplicitConntrack,
		UnfilteredChanged: func(services ...string) { s.Wake(system.FiltersChanged, services...) },
		Publish:           s.Publish,
		Log:               s.Log,
	})
	s.Settings.SourceNAT = s.Rules.Translates
	s.Settings.SharesIPVS = func(ctx context.Context) bool {
		table, _ := s.Balancer.Overview(ctx)
		return len(table.ForeignServices) > 0
	}
	s.Witness.Admit = s.Rules.AdmitWitnesses

	s.Firewall = h.WatchFirewall(s.Waker(system.FirewallChanged))
}

// mayBeInTable reports whether IPVS has a service. In doubt it does, so that the service keeps its client filter.
func (a *assembler) mayBeInTable(v spec.VirtualServer) bool {
	found, err := a.sys.Balancer.Scheduled(context.Background(), map[string]spec.VirtualServer{"": v})
	unknown := err != nil && !errors.Is(err, ipvs.ErrUnavailable)

	return len(found) > 0 || unknown
}

func conntrackIsLoaded() bool {
	_, err := sysctl.Named("net.netfilter.nf_conntrack_max").Int() // exists only while the module is loaded
	return err == nil
}

func (a *assembler) assembleAnycast() {
	s, h := a.sys, a.sys.Host

	s.Announcer = bgp.NewAnnouncer(bgp.Config{
		Speaker: h.NewSpeaker(s.Waker(system.SessionChanged)),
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
	c := ipvssettings.Standalone(of.IPVS, of.Machine, s, store.LedgerOf[ipvssettings.Original](s.Store, ledgerSettings), s.Log)
	c.Identity = of.BootID
	c.Anycast = func() bool { return len(s.Store.Desired().AnycastAddresses) > 0 }
	c.DriftPolicy, c.ResyncInterval = drift.Policy(s.Config.DriftPolicy), s.Config.ResyncInterval
	return c
}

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
