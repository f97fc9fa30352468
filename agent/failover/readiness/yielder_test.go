package readiness

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var web = spec.KindVRRPInstance.Named("web")

// holderRun is what a Yielder did during its run.
type holderRun struct {
	yields  []time.Duration
	standIn bool
	reads   int
}

// runHolder runs a Yielder whose election was at a time before its start. other returns the partner at a time.
// The run outlasts the longest wait in this package.
func runHolder(t *testing.T, own *spec.Snapshot, election time.Duration, other func(time.Duration) *spec.Snapshot) holderRun {
	return runHolderFor(t, max(rules.MaxBusy, maxHoldDown)+time.Minute, own, election, other)
}

func runHolderFor(t *testing.T, length time.Duration, own *spec.Snapshot, election time.Duration,
	other func(time.Duration) *spec.Snapshot,
) (run holderRun) {
	synctest.Test(t, func(t *testing.T) {
		began, sources := time.Now(), sourcesOf(own, nil, connsync.State{})
		sources.Others = func(context.Context) serving.Cluster {
			run.reads++
			return serving.Cluster{"d2": other(time.Since(began))}
		}
		ctx, cancel := context.WithTimeout(t.Context(), length)
		defer cancel()
		_ = completeYielder(&Yielder{
			Gate: newGate(Config{Sources: sources}), Polled: sources, Partners: func() spec.Partners { return spec.Partners{"d2": "there"} },
			Instances: func() map[string]time.Duration {
				if own.VRRPInstances == nil {
					return nil
				}
				return map[string]time.Duration{"web": election + time.Since(began)}
			},
			Addresses: func() map[string]spec.AnycastAddressState {
				return map[string]spec.AnycastAddressState{"web": own.AnycastAddresses["web"].Status}
			},
			Prepare: func(context.Context, spec.Subject) func() { return func() {} },
			Yield:   func(context.Context, spec.Subject, string) { run.yields = append(run.yields, time.Since(began)) },
			StandIn: func(_ string, needed bool) { run.standIn = needed },
		}).Run(ctx)
	})
	return run
}

func always(s *spec.Snapshot) func(time.Duration) *spec.Snapshot {
	return func(time.Duration) *spec.Snapshot { return s }
}

func TestHolderYieldsOnlyToADirectorThatServesBetter(t *testing.T) {
	t.Parallel()
	const recovery, first, second = 16 * time.Second, "192.0.2.21:80", "192.0.2.22:80"
	editOther := func(edit func(*instanceObject)) func(_, other *spec.Snapshot) {
		return func(_, other *spec.Snapshot) { editInstance(other, edit) }
	}
	stale := func(own, other *spec.Snapshot) { other.MissedChanges = missedUpdate("d1", own) }
	locally := func(reason spec.Reason) func(own, _ *spec.Snapshot) {
		return func(own, _ *spec.Snapshot) {
			editInstance(own, func(v *instanceObject) {
				v.Status.LocalService = spec.Answer{Verdict: spec.VerdictNo, Reason: reason, Detail: "so"}
			})
		}
	}
	for name, c := range map[string]struct {
		own, other *spec.RealServerState
		change     func(own, other *spec.Snapshot)
		election   time.Duration
		want       time.Duration
	}{
		"only it fails":             {failing, healthy, nil, time.Hour, recovery},
		"both serve":                {healthy, healthy, nil, 0, never},
		"both fail":                 {failing, failing, nil, time.Hour, never},
		"the other has doubts too":  {failing, suspect, nil, time.Hour, never},
		"the other does not check":  {failing, paused, nil, time.Hour, never},
		"a service is being added":  {nil, healthy, nil, 0, never},
		"preempt is off":            {failing, healthy, editOther(func(v *instanceObject) { v.Spec.Preempt = false }), time.Hour, recovery},
		"the other failed over":     {failing, healthy, editOther(func(v *instanceObject) { v.Status.Failover = true }), time.Hour, recovery},
		"the other is in fault":     {failing, healthy, editOther(func(v *instanceObject) { v.Status.State = spec.InstanceFault }), time.Hour, never},
		"the other is held":         {failing, healthy, editOther(func(v *instanceObject) { v.Status.Wait, v.Status.Reason = spec.WaitsToTakeOver, "held back" }), time.Hour, never},
		"both are active":           {failing, healthy, editOther(func(v *instanceObject) { v.Status.State = spec.InstanceActive }), time.Hour, never},
		"the other's tracker fails": {failing, healthy, func(_, other *spec.Snapshot) { losePriority(other) }, time.Hour, never},
		"it lacks the service of a VIP that moves": {nil, healthy, func(_, other *spec.Snapshot) {
			previous := other.VRRPInstances["web"]
			previous.Spec.VirtualRouterID, previous.Status.State = 50, spec.InstanceActive
			other.VRRPInstances["previous"] = previous
		}, 0, 0},
		"it is the owner": {failing, healthy, func(own, _ *spec.Snapshot) {
			editInstance(own, func(v *instanceObject) { v.Spec.Priority, v.Status.EffectivePriority = 255, 255 })
		}, time.Hour, never},
		"its server has weight 0": {failing, healthy, func(own, _ *spec.Snapshot) { setServerWithoutWeight(own, first, failing) }, 0, never},
		"the other lacks a service": {failing, healthy, func(own, _ *spec.Snapshot) {
			own.VirtualServers["api"] = director(setup{state: spec.InstanceActive, priority: 100, server: healthy}).VirtualServers["shop"]
		}, time.Hour, never},
		"anycast": {failing, healthy, func(own, other *spec.Snapshot) {
			editInstance(other, func(v *instanceObject) { v.Status.State = spec.InstanceActive })
			announcing(own)
			announcing(other)
		}, 0, recovery},
		"its firewall drops a proxy": {nil, nil, locally(spec.ReasonNotForwarded), time.Hour, rules.FillPause},
		"a light tracker fails":      {nil, nil, locally(spec.ReasonTrackerFails), 0, never},
		"a hook fails":               {nil, nil, locally(spec.ReasonHookFails), 0, never},
		"it wins while stale":        {healthy, healthy, stale, 0, rules.FillPause},
		"both are stale": {healthy, healthy, func(own, other *spec.Snapshot) {
			stale(own, other)
			own.MissedChanges = missedUpdate("d2", other)
		}, 0, never},
		"it is stale, the other fails": {healthy, failing, stale, 0, never},
		"it wins without a drain": {healthy, healthy, func(own, other *spec.Snapshot) {
			setServer(own, second, healthy)
			setServer(other, second, &spec.RealServerState{Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainMaintenance}})
		}, 0, rules.FillPause},
		"it is stale, preempt is off": {healthy, healthy, func(own, other *spec.Snapshot) {
			stale(own, other)
			editInstance(other, func(v *instanceObject) { v.Spec.Preempt = false })
		}, rules.ElectionWindow - time.Second, never},
		"it is stale, with a preempt delay": {healthy, healthy, func(own, other *spec.Snapshot) {
			stale(own, other)
			editInstance(other, func(v *instanceObject) { v.Spec.PreemptDelay = spec.Duration(time.Minute) })
		}, 0, time.Minute},
	} {
		own, other := director(setup{state: spec.InstanceActive, priority: 150, trackerWeight: -60, server: c.own}), backupDirector(100, c.other)
		if c.change != nil {
			c.change(own, other)
		}
		if got := append(runHolder(t, own, c.election, always(other)).yields, never)[0]; got.Truncate(time.Second) != c.want {
			t.Errorf("%s: it yields after %s, want %s", name, got, c.want)
		}
	}
}

func TestWinnerOfASplitBrainYieldsAsSoonAsItReadsTheOther(t *testing.T) {
	t.Parallel()
	run := runHolder(t, director(setup{state: spec.InstanceActive, priority: 150, server: failing}), 0, func(at time.Duration) *spec.Snapshot {
		return map[bool]*spec.Snapshot{true: backupDirector(100, healthy)}[at >= time.Minute]
	})
	if len(run.yields) == 0 || run.yields[0] > time.Minute+maxPoll {
		t.Errorf("the partition ends after a minute, and it yields at %v", run.yields)
	}
}

func TestRepeatedYieldsAreHeldDownEverLonger(t *testing.T) {
	t.Parallel()
	yields := runHolderFor(t, time.Hour, director(setup{state: spec.InstanceActive, priority: 150, server: failing}), time.Hour, always(backupDirector(100, healthy))).yields
	for i, want := 1, minHoldDown; i < 8; i, want = i+1, min(2*want, maxHoldDown) {
		if gap := yields[i] - yields[i-1]; gap < want || gap > want+maxPoll {
			t.Errorf("yield %d follows after %s, want %s", i, gap, want)
		}
	}
}

func TestYieldedInstancePreemptsAfterItsHoldDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		reason := ""
		g := newGate(Config{
			Sources:    sourcesOf(director(setup{state: spec.InstanceBackup, priority: 150, server: healthy}), director(setup{state: spec.InstanceActive, priority: 100, server: healthy}), connsync.State{}),
			ExpectMove: func() time.Duration { return 0 }, Addresses: Candidates{Waiting: func() map[string]time.Duration { return nil }},
			Instances: Candidates{
				Waiting:      func() map[string]time.Duration { return map[string]time.Duration{"web": 0} },
				SetReadiness: func(_, why string) { reason = why },
			},
		})
		g.holdDowns.begin(web, false)
		if g.judge(t.Context()); reason != "" {
			t.Errorf("it was only outdated, and waits: %s", reason)
		}
		time.Sleep(calmFactor * minHoldDown)
		g.holdDowns.begin(web, true)
		if g.judge(t.Context()); !strings.Contains(reason, "just yielded") {
			t.Errorf("right after a yield, the reason is %q", reason)
		}
		time.Sleep(minHoldDown)
		if g.judge(t.Context()); reason != "" {
			t.Errorf("it still waits: %s", reason)
		}
	})
}

func TestHolderStaysIfAnApplyReachesItDuringTheHandover(t *testing.T) {
	t.Parallel()
	own, other := director(setup{state: spec.InstanceActive, priority: 150, server: healthy}), backupDirector(100, healthy)
	other.MissedChanges = missedUpdate("d1", own)
	h := completeYielder(&Yielder{
		Gate:    newGate(Config{Sources: sourcesOf(own, other, connsync.State{})}),
		Prepare: func(context.Context, spec.Subject) func() { other.MissedChanges = nil; return func() {} },
		Yield:   func(context.Context, spec.Subject, string) { t.Error("it yields") },
	})
	if h.yield(t.Context(), web, choice{}); other.MissedChanges != nil {
		t.Error("it does not hand over its connections first")
	}
}

func TestOnlyAServiceThatMattersCausesAnImmediateReview(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		own := director(setup{state: spec.InstanceActive, priority: 150, server: healthy})
		var snapshots atomic.Int32
		sources := sourcesOf(own, nil, connsync.State{})
		sources.Self = func(context.Context) *spec.Snapshot { snapshots.Add(1); return own }

		y := completeYielder(&Yielder{
			Gate: newGate(Config{Sources: sources}), Polled: sources,
			Partners:  func() spec.Partners { return spec.Partners{"d2": "there"} },
			Instances: func() map[string]time.Duration { return map[string]time.Duration{"web": time.Hour} },
			Addresses: func() map[string]spec.AnycastAddressState { return nil },
			Matters:   func(_ context.Context, service string) bool { return service == "failing" },
		})

		// The regular review then comes after the end of the test.
		time.Sleep(housekeeping.Until(reviewInterval))
		go func() { _ = y.Run(t.Context()) }()

		for _, step := range []struct {
			services []string
			within   time.Duration
			want     int32
		}{
			{[]string{"working"}, minPoll, 0},
			{[]string{"working", "failing"}, minPoll, 1},
			{nil, minPoll, 1},
			{[]string{"working"}, minPoll + maxPause, 1},
		} {
			synctest.Wait()
			snapshots.Store(0)
			y.Trigger(step.services...)
			if time.Sleep(step.within + time.Millisecond); snapshots.Load() != step.want {
				t.Errorf("%d reviews after a change of %q, want %d", snapshots.Load(), step.services, step.want)
			}
		}
	})
}

func TestHealthyHolderQueriesNoPartner(t *testing.T) {
	t.Parallel()
	if run := runHolder(t, director(setup{state: spec.InstanceActive, priority: 150, server: healthy}), time.Hour, always(backupDirector(100, healthy))); run.reads > 0 {
		t.Errorf("it read its partner %d times", run.reads)
	}
}

func TestWithdrawnDirectorStandsInWhileNoOtherAnnounces(t *testing.T) {
	t.Parallel()
	own := announcing(director(setup{state: spec.InstanceBackup, server: healthy}))
	away := own.AnycastAddresses["web"]
	away.Status.Failover = true
	own.AnycastAddresses["web"] = away
	for other, want := range map[*spec.Snapshot]bool{
		announcing(director(setup{state: spec.InstanceActive, server: healthy})): false, announcing(director(setup{state: spec.InstanceBackup, server: healthy})): true, nil: true,
	} {
		if got := runHolder(t, own, 0, always(other)).standIn; got != want {
			t.Errorf("beside %+v, it stands in: %t", other, got)
		}
	}
}

func TestYieldNamesItsSuccessor(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newHolderUnderReview()
		h.own, h.other = holderWith(proxyDown), backupWith(proxyWorks)
		h.other.Addresses = addressOfD2

		var successor []netip.Addr
		h.Yield = func(context.Context, spec.Subject, string) { successor = h.Gate.Successor("web") }
		for range 5 {
			time.Sleep(h.review(t.Context()))
		}
		if !slices.Equal(successor, addressOfD2) {
			t.Errorf("the successor is %v", successor)
		}
	})
}

func TestOnlyAFailingHolderReportsWhyItStays(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		own  *spec.Snapshot
		rule spec.Rule
	}{
		"it serves":             {holderWith(proxyWorks), ""},
		"its real servers fail": {withFailingServer(holderWith(proxyWorks)), spec.RuleHeld},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHolderUnderReview()
				h.own, h.other = c.own, backupWith(proxyWorks, heldBack)
				h.Recheck()
				h.want(t, "", c.rule)
			})
		})
	}
}

func TestHolderThatYieldedToATimeoutMayReturnImmediately(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newHolderUnderReview()
		h.own, h.other = holderWith(proxySlow), backupWith(proxyWorks)
		h.want(t, "yield", spec.RuleHoldDown)

		if _, ofReturn := h.Gate.holdDowns.ends(groupOf(h.own, web)); !ofReturn.IsZero() {
			t.Errorf("its return is delayed by %s", time.Until(ofReturn))
		}
	})
}
