package readiness

import (
	"context"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The states of a director's proxy check.
var (
	proxyWorks   = spec.CheckScriptState{Passing: true}
	proxyFalters = spec.CheckScriptState{Passing: true, Reason: "connection refused"}
	proxyFlaps   = spec.CheckScriptState{Passing: true, FlappingUntil: time.Unix(1, 0)}
	proxySlow    = spec.CheckScriptState{Reason: "no response within 1s"}
	proxyDown    = spec.CheckScriptState{Reason: "connection refused", Stopped: true}
)

// proxyDirector yields on its proxy, whose tracker has too little weight to matter.
func proxyDirector(state spec.InstanceState, proxy spec.CheckScriptState, edits ...func(*instanceObject)) *spec.Snapshot {
	s := director(setup{state: state, priority: 100, trackerWeight: -1, server: healthy})
	s.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{
		"probe": {Spec: spec.CheckScript{Probes: spec.Probes{HTTP: &spec.HTTPCheck{}}}, Status: proxy},
	}

	editInstance(s, func(v *instanceObject) {
		v.Spec.YieldOn = []string{spec.YieldOnService}
		v.Status.Wait, v.Status.Reason = "", ""
		if !proxy.Passing {
			v.Status.EffectivePriority--
			v.Status.LocalService = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonTrackerFails, Detail: proxy.Reason}
		}
	})
	for _, edit := range edits {
		editInstance(s, edit)
	}
	return s
}

func holderWith(proxy spec.CheckScriptState, edits ...func(*instanceObject)) *spec.Snapshot {
	return proxyDirector(spec.InstanceActive, proxy, edits...)
}

func backupWith(proxy spec.CheckScriptState, edits ...func(*instanceObject)) *spec.Snapshot {
	return proxyDirector(spec.InstanceBackup, proxy, edits...)
}

func withoutYieldOn(v *instanceObject) { v.Spec.YieldOn = nil }
func withoutTracker(v *instanceObject) { v.Spec.TrackScripts = nil }
func lessPreferred(v *instanceObject)  { v.Status.EffectivePriority -= 50 }
func failedOver(v *instanceObject)     { v.Status.Failover = true }
func heldBack(v *instanceObject) {
	v.Status.Wait, v.Status.Reason = spec.WaitsToTakeOver, "held on request"
}
func notPreempting(v *instanceObject) {
	v.Status.Wait, v.Status.Reason = spec.WaitsToPreempt, spec.NotReadyToPreempt+"flapping"
}

func trackingPool(v *instanceObject) {
	v.Spec.TrackVirtualServers = map[string]spec.Track{"shop": {Weight: -1, ProvesService: new(true)}}
}

func failingByPool(v *instanceObject) {
	v.Status.LocalService = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonTrackerFails}
}

func withFailingServer(s *spec.Snapshot) *spec.Snapshot {
	setServer(s, "192.0.2.21:80", failing)
	return s
}

func TestHolderYieldsItsFailedServiceOnlyToOneThatWorks(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		own, other *spec.Snapshot
		yields     bool
	}{
		"down":                         {own: holderWith(proxyDown), other: backupWith(proxyWorks), yields: true},
		"slow":                         {own: holderWith(proxySlow), other: backupWith(proxyWorks), yields: true},
		"down after a failover":        {own: holderWith(proxyDown), other: backupWith(proxyWorks, failedOver), yields: true},
		"slow after a failover":        {own: holderWith(proxySlow), other: backupWith(proxyWorks, failedOver), yields: true},
		"the backup is unreadable":     {own: holderWith(proxyDown), yields: true},
		"the backup flaps":             {own: holderWith(proxyDown), other: backupWith(proxyFlaps, notPreempting), yields: true},
		"the backup is less preferred": {own: holderWith(proxyDown), other: backupWith(proxyWorks, lessPreferred), yields: true},

		"without yield_on":               {own: holderWith(proxyDown, withoutYieldOn), other: backupWith(proxyWorks)},
		"one failed run":                 {own: holderWith(proxyFalters), other: backupWith(proxyWorks)},
		"the holder flaps":               {own: holderWith(proxyFlaps), other: backupWith(proxyWorks)},
		"down on both":                   {own: holderWith(proxyDown), other: backupWith(proxyDown)},
		"about to be down on both":       {own: holderWith(proxyDown), other: backupWith(proxyFalters)},
		"slow, the backup is unreadable": {own: holderWith(proxySlow)},
		"the backup lacks the tracker":   {own: holderWith(proxyDown), other: backupWith(proxyWorks, withoutTracker)},
		"the backup is held back":        {own: holderWith(proxyDown), other: backupWith(proxyWorks, heldBack)},
		"a virtual server would stop":    {own: holderWith(proxyDown), other: withFailingServer(backupWith(proxyWorks))},
		"only a tracked pool fails":      {own: holderWith(proxyWorks, trackingPool, failingByPool), other: backupWith(proxyWorks, trackingPool)},
		"split brain":                    {own: holderWith(proxyDown), other: holderWith(proxyWorks)},
	} {
		run := runHolderFor(t, time.Minute, c.own, time.Hour, always(c.other))

		if yields := len(run.yields) > 0; yields != c.yields {
			t.Errorf("%s: it yields at %v, want yields: %t", name, run.yields, c.yields)
		} else if yields && run.yields[0] != 100*time.Millisecond {
			t.Errorf("%s: it yields after %s, want 100ms", name, run.yields[0])
		}
	}
}

// The holder stays active in these runs, as if the VIP came back after each yield.
func TestYieldsAreDampedUnlessTheServiceHasStopped(t *testing.T) {
	t.Parallel()

	slow := runHolderFor(t, time.Minute, holderWith(proxySlow), time.Hour, always(backupWith(proxyWorks)))
	if len(slow.yields) != 3 {
		t.Errorf("a slow service yields at %v, want after 0, 15 and 45 s", slow.yields)
	}

	down := runHolderFor(t, time.Second, holderWith(proxyDown), time.Hour, always(backupWith(proxyWorks)))
	if len(down.yields) != 2 {
		t.Errorf("a dead service yields at %v, want twice in a second", down.yields)
	}
}

func TestWorkingServiceReadsNoPartner(t *testing.T) {
	t.Parallel()
	if run := runHolder(t, holderWith(proxyWorks), time.Hour, always(backupWith(proxyDown))); run.reads > 0 {
		t.Errorf("%d reads", run.reads)
	}
}

func TestOwnServiceKeepsABackupFromPreempting(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		own, holder *spec.Snapshot
		lasted      time.Duration
		waits, veto bool
	}{
		"works":            {own: backupWith(proxyWorks), holder: holderWith(proxyWorks)},
		"without yield_on": {own: backupWith(proxyDown, withoutYieldOn), holder: holderWith(proxyWorks)},

		"down":                      {own: backupWith(proxyDown), holder: holderWith(proxyWorks), lasted: time.Hour, waits: true, veto: true},
		"down, slow holder":         {own: backupWith(proxyDown), holder: holderWith(proxySlow), waits: true, veto: true},
		"down on both":              {own: backupWith(proxyDown), holder: holderWith(proxyDown)},
		"slow, dead holder":         {own: backupWith(proxySlow), holder: holderWith(proxyDown)},
		"down, unreadable holder":   {own: backupWith(proxyDown), lasted: rules.MaxBusy - 1, waits: true},
		"down, unreadable for long": {own: backupWith(proxyDown), lasted: rules.MaxBusy},

		"flaps":                           {own: backupWith(proxyFlaps), holder: holderWith(proxyWorks), waits: true, veto: true},
		"flaps, slow holder":              {own: backupWith(proxyFlaps), holder: holderWith(proxySlow), waits: true, veto: true},
		"flaps, slow holder for long":     {own: backupWith(proxyFlaps), holder: holderWith(proxySlow), lasted: rules.MaxUncertain},
		"flaps, slow holder never yields": {own: backupWith(proxyFlaps), holder: holderWith(proxySlow, withoutYieldOn)},
		"flaps, dead holder":              {own: backupWith(proxyFlaps), holder: holderWith(proxyDown)},
		"flaps, holder in maintenance":    {own: backupWith(proxyFlaps), holder: holderWith(proxyWorks, lessPreferred)},
		"flaps, holder without servers":   {own: backupWith(proxyFlaps), holder: withFailingServer(holderWith(proxyWorks)), lasted: time.Minute},
		"flaps, unreadable holder":        {own: backupWith(proxyFlaps)},
	} {
		f := facts{own: c.own, others: serving.Cluster{"d2": c.holder}, lasted: func(condition) time.Duration { return c.lasted }}

		d := f.preemption("web", time.Hour)
		if reason, veto := obstacleIn(d), d.Veto; (reason != "") != c.waits || veto != c.veto {
			t.Errorf("%s: the reason is %q, veto: %t; want waiting: %t, veto: %t", name, reason, veto, c.waits, c.veto)
		}
	}
}

func TestFlappingDoesNotBlockARequestedFailover(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		backup  *spec.Snapshot
		blocked bool
	}{
		"flapping":                   {backup: backupWith(proxyFlaps, notPreempting)},
		"flapping and held back":     {backup: backupWith(proxyFlaps, heldBack), blocked: true},
		"waiting for another reason": {backup: backupWith(proxyWorks, notPreempting), blocked: true},
	} {
		f := facts{own: holderWith(proxyWorks), others: serving.Cluster{"d2": c.backup}}
		if reason, _ := f.withoutSuccessor("web"); (reason != "") != c.blocked {
			t.Errorf("%s: the obstacle is %q, want one: %t", name, reason, c.blocked)
		}
	}
}

func TestThirdDirectorIsNotAwaitedOnceThereIsASuccessor(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		own, first *spec.Snapshot
		awaits     bool
	}{
		"a successor":      {own: holderWith(proxyDown), first: backupWith(proxyWorks)},
		"down on both":     {own: holderWith(proxyDown), first: backupWith(proxyDown), awaits: true},
		"a working holder": {own: holderWith(proxyWorks), first: backupWith(proxyWorks), awaits: true},
	} {
		sources := sourcesOf(c.own, nil, connsync.State{})
		sources.OthersUntil = func(_ context.Context, enough func(serving.Cluster) bool) serving.Cluster {
			read := serving.Cluster{"d2": c.first, "d3": nil}
			if !enough(read) {
				read["d3"] = backupWith(proxyWorks)
			}
			return read
		}

		f := sources.untilSuccessors([]spec.Subject{web}).facts(t.Context())
		if awaits := f.others["d3"] != nil; awaits != c.awaits {
			t.Errorf("%s: it waits for d3: %t, want %t", name, awaits, c.awaits)
		}
	}
}

func TestAFailoverAvoidsABackupWhoseUnclassifiedScriptFails(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		proves              *bool
		holderPasses, moves bool
	}{
		"unclassified":  {nil, true, false},
		"a preference":  {new(false), true, true},
		"fails on both": {nil, false, true},
	} {
		cluster := clusterOf([]int{150, 100}, profile{"healthy"}, profile{"healthy"})
		for director, passing := range map[string]bool{"d1": c.holderPasses, "d2": false} {
			s := cluster[director]
			s.VRRPInstances["web"].Spec.TrackScripts["own"] = spec.Track{Weight: -2, ProvesService: c.proves}
			s.CheckScripts["own"] = checkScript{Status: spec.CheckScriptState{Passing: passing}}
		}

		reason, _ := factsOf(cluster, "d1").withoutSuccessor("web")
		if moves := reason == ""; moves != c.moves {
			t.Errorf("%s: %q", name, reason)
		}
	}
}
