package readiness

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMonitorHoldsABackupUntilAnExpectedAdvertArrives(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var adverts atomic.Uint64
		var held atomic.Bool
		m := completeMonitor(&Monitor{
			Sources:  sourcesOf(backupDirector(100, healthy), director(setup{state: spec.InstanceActive, priority: 150, server: healthy}), connsync.State{}),
			Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return false },
			Hold: func(string, time.Duration) { held.Store(true) }, Received: func(string) uint64 { return adverts.Load() },
		})
		go func() { _ = m.Run(t.Context()) }()
		expect := func() { m.ExpectAdverts("web", time.Second) }
		for _, step := range []struct {
			name  string
			event func()
			held  bool
		}{
			{"an advert arrives in time", func() { expect(); adverts.Add(1) }, false},
			{"none arrives", expect, true},
			{"the silence continues", func() {}, true},
			{"one arrives late", func() { adverts.Add(1) }, false},
		} {
			step.event()
			time.Sleep(holdLasts)
			synctest.Wait()
			if got := held.Swap(false); got != step.held {
				t.Errorf("%s: held: %t", step.name, got)
			}
		}
	})
}

func TestOnlyAStaleDirectorDefersToABackupThatCanTakeOver(t *testing.T) {
	t.Parallel()
	const backup = spec.InstanceBackup
	for name, c := range map[string]struct {
		other             spec.VRRPInstanceState
		stale, otherStale bool
		rivals            int
	}{
		"the other is active":   {spec.VRRPInstanceState{State: spec.InstanceActive}, false, false, 1},
		"both are current":      {spec.VRRPInstanceState{State: backup}, false, false, 0},
		"it is stale":           {spec.VRRPInstanceState{State: backup}, true, false, 1},
		"both are stale":        {spec.VRRPInstanceState{State: backup}, true, true, 0},
		"the other is in fault": {spec.VRRPInstanceState{State: spec.InstanceFault}, true, false, 0},
		"the other failed over": {spec.VRRPInstanceState{State: backup, Failover: true}, true, false, 0},
		"the other is held":     {spec.VRRPInstanceState{State: backup, Reason: "held back"}, true, false, 0},
	} {
		own, other := backupDirector(150, healthy), backupDirector(100, healthy)
		editInstance(other, func(v *instanceObject) { v.Status = c.other })
		if c.stale {
			other.MissedChanges = missedUpdate("d1", own)
		}
		if c.otherStale {
			own.MissedChanges = missedUpdate("d2", other)
		}
		if got := len(facts{own: own, others: serving.Cluster{"d2": other}}.rivals("web")); got != c.rivals {
			t.Errorf("%s: %d rivals, want %d", name, got, c.rivals)
		}
	}
}

func TestStaleDirectorLeavesItsFormerVIPsAlone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		owner, otherOwner string
		other             spec.InstanceState
		stale, otherStale bool
		staged, grouped   bool
		held              bool
	}{
		"its sync group has other VIPs":        {owner: "a", otherOwner: "a", other: spec.InstanceActive, stale: true, grouped: true},
		"a stage keeps the former VIP":         {owner: "a", otherOwner: "a", other: spec.InstanceActive, stale: true, staged: true},
		"the resource is active with new VIPs": {owner: "a", otherOwner: "a", other: spec.InstanceActive, stale: true, held: true},
		"it is in fault there":                 {owner: "a", otherOwner: "a", other: spec.InstanceFault, stale: true},
		"no change was missed":                 {owner: "a", otherOwner: "a", other: spec.InstanceActive},
		"both are stale":                       {owner: "a", otherOwner: "a", other: spec.InstanceActive, stale: true, otherStale: true},
		"another resource has the same name":   {owner: "a", otherOwner: "b", other: spec.InstanceActive, stale: true},
		"neither has a resource":               {other: spec.InstanceActive, stale: true},
	} {
		own, other := backupDirector(150, healthy), backupDirector(100, healthy)
		editInstance(other, func(v *instanceObject) {
			v.Spec.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.201/24")}
			v.Status.State = c.other
		})
		for s, owner := range map[*spec.Snapshot]string{own: c.owner, other: c.otherOwner} {
			s.Ownerships = spec.OwnershipReports{spec.OwnershipKey(spec.KindVRRPInstance, "web"): {"": {Ownership: spec.Ownership{Owner: owner}}}}
		}
		if c.grouped {
			editInstance(own, func(v *instanceObject) { v.Spec.SyncGroup = "gateway" })
			own.VRRPInstances["inside"] = instanceObject{Spec: spec.VRRPInstance{SyncGroup: "gateway"}}
		}
		if c.staged {
			var service spec.VirtualServerSnapshot
			service.Status.StagedAddress = own.VRRPInstances["web"].Spec.VIPs()[0].String()
			other.VirtualServers = map[string]spec.VirtualServerSnapshot{"web": service}
		}
		if c.stale {
			other.MissedChanges = missedUpdate("d1", own)
		}
		if c.otherStale {
			own.MissedChanges = missedUpdate("d2", other)
		}

		if got := (facts{own: own, others: serving.Cluster{"d2": other}}).isIsolated("web"); got != c.held {
			t.Errorf("%s: held: %t", name, got)
		}
	}
}

func TestMissedChangeOfAServiceCoversOnlyItsServers(t *testing.T) {
	t.Parallel()
	own := backupDirector(150, healthy)
	for server, want := range map[string]bool{"shop/192.0.2.21:80": true, "shop2/192.0.2.21:80": false} {
		if got := stillMissed(own, missedUpdate("d1", own), server); got != want {
			t.Errorf("%s: %t", server, got)
		}
	}
}

func TestMonitorAlertsTheHolderToAFirstResponseAndToMissedChanges(t *testing.T) {
	t.Parallel()
	own, current, ahead := director(setup{state: spec.InstanceActive, priority: 150, server: healthy}), backupDirector(100, healthy), backupDirector(100, healthy)
	ahead.MissedChanges = missedUpdate("d1", own)
	m := completeMonitor(&Monitor{Sources: sourcesOf(own, nil, connsync.State{}), unqueried: spec.Partners{"d2": "there"}})
	for i, step := range []struct {
		partner *spec.Snapshot
		alerts  bool
	}{{nil, false}, {current, true}, {current, false}, {ahead, true}} {
		alerted := false
		m.Recheck = func() { alerted = true }
		m.Others = func(context.Context) serving.Cluster { return serving.Cluster{"d2": step.partner} }
		if m.survey(t.Context()); alerted != step.alerts {
			t.Errorf("survey %d: alerted: %t", i+1, alerted)
		}
	}
}

func TestMonitorRenewsItsHoldsWhileTheDiskIsStalled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		own := backupDirector(100, healthy)
		own.Partners = spec.Partners{"d2": "there"}
		own.MissedChanges = []spec.MissedChange{{Director: "retired", Kind: spec.KindCheckScript, Key: "gone", Deleted: true}}
		var holds, writes atomic.Int64
		m := completeMonitor(&Monitor{
			Sources:  sourcesOf(own, director(setup{state: spec.InstanceActive, priority: 150, server: healthy}), connsync.State{}),
			Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return true },
			Hold: func(string, time.Duration) { holds.Add(1) }, Unauthenticated: func() []string { return []string{"web"} },
			Forget: func([]spec.MissedChange) { writes.Add(1); <-t.Context().Done() },
		})
		go func() { _ = m.Run(t.Context()) }()
		if time.Sleep(4*minSurvey + time.Second); holds.Load() != 5 || writes.Load() != 1 {
			t.Errorf("%d holds and %d writes, want 5 and 1", holds.Load(), writes.Load())
		}
	})
}

func TestMonitorLeavesABackupToARelayThatWorksBothWays(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ own, holder, held bool }{{true, true, false}, {true, false, true}, {false, true, true}} {
		own, holder := backupDirector(100, healthy), director(setup{state: spec.InstanceActive, priority: 150, server: healthy})
		editInstance(own, func(v *instanceObject) { v.Status.AdvertsBlocked = c.own })
		editInstance(holder, func(v *instanceObject) { v.Status.AdvertsBlocked = c.holder })

		held := false
		m := completeMonitor(&Monitor{
			Sources:         sourcesOf(own, holder, connsync.State{}),
			Hold:            func(string, time.Duration) { held = true },
			Unauthenticated: func() []string { return []string{"web"} },
		})
		if m.survey(t.Context()); held != c.held {
			t.Errorf("%+v: held: %t", c, held)
		}
	}
}

func TestHoldThatPrecedesTheRelayEnds(t *testing.T) {
	t.Parallel()
	own, holder := backupDirector(100, healthy), director(setup{state: spec.InstanceActive, priority: 150, server: healthy})
	editInstance(own, func(v *instanceObject) { v.Spec.VirtualRouterID++ })

	holds := 0
	m := completeMonitor(&Monitor{
		Sources:         sourcesOf(own, holder, connsync.State{}),
		Hold:            func(string, time.Duration) { holds++ },
		Unauthenticated: func() []string { return []string{"web"} },
	})
	m.survey(t.Context())

	for _, s := range []*spec.Snapshot{own, holder} {
		editInstance(s, func(v *instanceObject) { v.Status.AdvertsBlocked = true })
	}
	m.survey(t.Context())

	if holds != 1 {
		t.Errorf("%d holds, want only that of the first survey", holds)
	}
}

func TestMonitorSurveysLessOftenWhileItsQuestionStaysOpen(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var surveys atomic.Int64
		m := completeMonitor(&Monitor{
			Sources:  sourcesOf(backupDirector(100, healthy), nil, connsync.State{}),
			Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return false },
			Withhold: func([]string) { surveys.Add(1) },
		})
		go func() { _ = m.Run(t.Context()) }()

		time.Sleep(time.Hour)
		surveys.Store(0)
		if time.Sleep(10 * maxSurvey); surveys.Load() < 9 || surveys.Load() > 11 {
			t.Errorf("%d surveys in %s, want about 10", surveys.Load(), 10*maxSurvey)
		}
	})
}
