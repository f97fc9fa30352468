package system

import "github.com/lvs-director/terraform-provider-lvs/internal/goroutine"

// Cause is something that has happened, and that some components have to look at. They sleep otherwise.
type Cause int

// The causes. wakeups describes each one.
const (
	StateApplied Cause = iota
	SettingsApplied
	ServicesApplied
	InstancesApplied
	FollowersChanged
	SyncNeedChanged
	SyncDaemonsChanged
	SysctlNeedChanged
	SettingsPassed
	FirewallChanged
	ConntrackChanged
	MembersChanged
	DrainDecided
	Reloaded
	PartnersChanged
	HandoverFailed

	ScriptChanged
	ServersChanged
	TrackedServiceChanged
	FirstChecksEnded
	FiltersChanged
	TableChanged
	LeaderElected

	InstanceChanged
	InstanceElected
	PriorityChanged
	PreemptionAwaited
	SuccessionChanged
	AdvertsInDoubt
	SessionChanged
	AnycastAwaited

	StatusChanged
	NetworkChanged
	FenceChanged
	PathInDoubt
	ProbationChanged
	ConnectionsChanged
	LocalClientsChanged

	ServiceEvent
	AnycastEvent
	TrackerEvent
	PlacementEvent

	ReviewRequested
	ElectionPrompted
	ChangeMayBeMissed

	causeCount
)

// wakeups says what wakes what. No other code wakes a component, which the linter enforces.
var wakeups = [causeCount][]sleeper{
	// The configuration changes.
	StateApplied:       {witnessRound},                                                   // any object: the witness may have new endpoints
	SettingsApplied:    {settings},                                                       // all objects: anycast addresses need sysctls
	ServicesApplied:    {relayEndpoints, derivedProbes, drainRecords},                    // an instance may have gained a port to probe, or a service its first server
	InstancesApplied:   {presenceChecks, tenureRecord, trackerRanking, memberPaths},      // the VIPs may differ, and a new yield_on has to end a current outage
	FollowersChanged:   {settings},                                                       // backup_only depends on the services that follow an instance
	SyncNeedChanged:    {settings},                                                       // derived sync needs its daemons, or no longer does
	SyncDaemonsChanged: {derivedSync, snapshotCache},                                     // they have started, or have given way
	SysctlNeedChanged:  {settings},                                                       // recommended services need other sysctls, or other programs' services are known
	SettingsPassed:     {derivedValues},                                                  // on_failure depends on a sysctl
	FirewallChanged:    {settings},                                                       // it may need conntrack now
	ConntrackChanged:   {nftablesRules},                                                  // direct services need other rules beside it
	MembersChanged:     {derivedValues},                                                  // the link of the adverts may be the only one that the partners need
	DrainDecided:       {drainCopier},                                                    // a partner may have missed the request
	Reloaded:           {witnessRound, relayDoubt, settings, derivedSync, derivedValues}, // new credentials may let two holders without adverts read each other
	PartnersChanged:    {relayDoubt, arbiter, witnessRound, settings, derivedSync, derivedValues, memberPaths, drainCopier},
	HandoverFailed:     {balancer}, // the new agent may have begun to change the table

	// Health changes.
	ScriptChanged:         {engine, announcer},
	ServersChanged:        {announcer, balancer},
	TrackedServiceChanged: {engine},        // an instance tracks the service, or waits for its first checks
	FirstChecksEnded:      {balancer},      // a write is about to probe the servers that it has added
	FiltersChanged:        {balancer},      // a service without its client filter stays out of the table
	TableChanged:          {announcer},     // an address is announced only with its services in the table
	LeaderElected:         {lineagePrompt}, // a Patroni member here holds the leader lock

	// VRRP and BGP change.
	InstanceChanged:   {settings, presenceChecks, witnessRound, neighborRound, derivedValues}, // the host may just have got its address
	InstanceElected:   {yielder, lineageReview, syncGrace},                                    // the VIPs may have come to the wrong director, or a silent one is back
	PriorityChanged:   {snapshotCache, yielder},                                               // a director that has failed over does not preempt
	PreemptionAwaited: {gate, neighborRound, derivedSync},                                     // the link may just have returned
	SuccessionChanged: {arbiter},
	AdvertsInDoubt:    {relayDoubt, neighborRound, memberPaths},
	SessionChanged:    {announcer},
	AnycastAwaited:    {gate}, // an address is joining, or has yielded and will join again

	// The evidence changes. That causes no event, so the snapshot has to be told.
	StatusChanged:       {snapshotCache, tenureRecord},
	NetworkChanged:      {snapshotCache, tenureRecord, arbiter, yielder, gate},
	FenceChanged:        {engine, trackerRanking}, // follows StatusChanged, once the fenced sessions are reset
	PathInDoubt:         {snapshotCache, tenureRecord, yielder},
	ProbationChanged:    {snapshotCache, tenureRecord, gate},
	ConnectionsChanged:  {snapshotCache, gate, announcer}, // a director that learns connections neither preempts nor announces
	LocalClientsChanged: {engine},

	// An event is published.
	ServiceEvent:   {yielder},
	AnycastEvent:   {yielder},
	TrackerEvent:   {trackerRanking},
	PlacementEvent: {rulingLog},

	// A partner asks, or has been read.
	ReviewRequested:   {yielderRecheck, lineageReview, leaderChecks, drainCopier},
	ElectionPrompted:  {relayPrompt},
	ChangeMayBeMissed: {yielderRecheck},
}

// sleeper is a job of a component that waits for a cause.
type sleeper int

const (
	balancer sleeper = iota
	settings
	engine
	announcer
	presenceChecks
	leaderChecks
	snapshotCache
	tenureRecord
	witnessRound
	neighborRound
	lineageReview
	lineagePrompt
	gate
	yielder
	yielderRecheck
	trackerRanking
	arbiter
	derivedSync
	syncGrace
	derivedProbes
	derivedValues
	relayDoubt
	relayPrompt
	relayEndpoints
	rulingLog
	nftablesRules
	memberPaths
	drainCopier
	drainRecords
)

// Wake wakes the components that a cause concerns. It does not wait for them, so the caller may hold any lock but theirs.
// services limits the work of the balancer and the yielder to some virtual servers.
func (s *System) Wake(cause Cause, services ...string) {
	for _, which := range wakeups[cause] {
		s.wakeOne(which, services)
	}
}

// Waker returns a callback for a component's configuration. The components that it wakes need not exist yet.
func (s *System) Waker(cause Cause) func() { return func() { s.Wake(cause) } }

func (s *System) wakeOne(which sleeper, services []string) {
	switch which {
	case balancer:
		s.Balancer.Trigger(services...)
	case settings:
		s.Settings.Trigger()
	case engine:
		s.Engine.Trigger()
	case announcer:
		s.Announcer.Trigger()
	case presenceChecks:
		s.Checker.Trigger()
	case leaderChecks:
		s.Checker.ReviewLeaders()
	case snapshotCache:
		s.Snapshots.Invalidate()
	case tenureRecord:
		s.Tenure.Trigger()
	case witnessRound:
		s.Witness.Trigger()
	case neighborRound:
		s.Reach.Trigger()
	case lineageReview:
		s.Lineage.Review()
	case lineagePrompt:
		s.Lineage.Announce()
	case syncGrace:
		s.Learner.NoteElection()
	case gate:
		s.Gate.Trigger()
	case yielder:
		s.Yielder.Trigger(services...)
	case yielderRecheck:
		s.Yielder.Recheck()
	case trackerRanking:
		if s.hasYieldOn.Load() { // otherwise no tracker affects the ranking
			s.Yielder.Trigger()
			s.Gate.Trigger()
		}
	case derivedSync:
		s.Learner.Trigger()
	case derivedProbes:
		s.RealServers.Trigger()
	case derivedValues:
		s.ReviewFacts()
	case arbiter:
		s.Arbiter.Trigger()
	case relayDoubt:
		s.Relay.Doubt()
	case relayPrompt:
		s.Relay.Prompt()
	case relayEndpoints:
		s.Relay.Reconfigured()
	case nftablesRules:
		s.Rules.Trigger()
	case memberPaths:
		s.Members.Trigger()
	case drainCopier:
		s.Maintenance.Trigger()
	case drainRecords:
		s.Maintenance.ServersChanged()
	case rulingLog:
		goroutine.Wake(s.PlacementEvents())
	}
}
