package readiness

import (
	"context"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// announcing turns a director's VRRP instance into an anycast address.
func announcing(s *spec.Snapshot) *spec.Snapshot {
	state := spec.AnycastAddressState{State: spec.AnycastWithdrawn, Waits: true}
	if s.VRRPInstances["web"].Status.State == spec.InstanceActive {
		state = spec.AnycastAddressState{State: spec.AnycastAdvertised}
	}
	s.AnycastAddresses = map[string]spec.Object[spec.AnycastAddress, spec.AnycastAddressState]{"web": {
		Spec: spec.AnycastAddress{Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.100")}}, Status: state,
	}}
	s.VRRPInstances = nil
	return s
}

func missedUpdate(director string, own *spec.Snapshot) []spec.MissedChange {
	return []spec.MissedChange{{Director: director, Kind: spec.KindVirtualServer, Key: "shop", ETag: own.ETagOf(spec.KindVirtualServer, "shop")}}
}

func TestStaleOrIncompleteDirectorStaysOutWithVRRPAndBGP(t *testing.T) {
	t.Parallel()
	const second = "192.0.2.22:80"
	oneMore := func(directors string) func(_, holder *spec.Snapshot) {
		return func(_, holder *spec.Snapshot) {
			holder.VirtualServers["shop"].RealServers[second] = spec.NewObject(spec.RealServer{Weight: 1}, *healthy)
			holder.Ownerships = spec.OwnershipReports{"real_server shop": {second: {Ownership: spec.Ownership{Directors: directors}}}}
		}
	}
	for name, c := range map[string]struct {
		change      func(own, holder *spec.Snapshot)
		sinceFilled time.Duration
		reason      string
	}{
		"equal, during its first apply": {func(_, _ *spec.Snapshot) {}, 0, ""},
		"missed an update":              {func(own, holder *spec.Snapshot) { holder.MissedChanges = missedUpdate("d1", own) }, rules.MaxBusy, "virtual server shop"},
		"another one missed an update":  {func(own, holder *spec.Snapshot) { holder.MissedChanges = missedUpdate("d3", own) }, rules.MaxBusy, ""},
		"half filled":                   {oneMore(""), rules.MaxBusy - 1, second},
		"half filled for good":          {oneMore(""), rules.MaxBusy, ""},
		"half filled, named":            {oneMore("d1,d2"), rules.FillPause, second},
		"different on purpose":          {oneMore("d2,d3"), rules.FillPause, ""},
		"one slow first check": {func(own, _ *spec.Snapshot) {
			own.VirtualServers["shop"].RealServers[second] = spec.NewObject(spec.RealServer{Weight: 1}, *pending)
		}, rules.MaxBusy, "first health checks"},
	} {
		own, holder := director(setup{state: spec.InstanceBackup, priority: 150, server: healthy}), director(setup{state: spec.InstanceActive, priority: 100, server: healthy})
		own.Partners = spec.Partners{"d2": "there", "d3": "there"}
		c.change(own, holder)
		f := facts{own: own, others: serving.Cluster{"d2": holder}, sinceFilled: c.sinceFilled}
		vrrp := f.obstacle("web", time.Second)
		announcing(own)
		announcing(holder)
		for protocol, got := range map[string]string{"VRRP": vrrp, "BGP": f.announcementObstacle("web", time.Second)} {
			if (got == "") != (c.reason == "") || !strings.Contains(got, c.reason) {
				t.Errorf("%s with %s: the reason is %q, want %q", name, protocol, got, c.reason)
			}
		}
		holder.AnycastAddresses = nil
		if got := f.announcementObstacle("web", time.Second); got != "" {
			t.Errorf("%s: it waits although nobody announces: %s", name, got)
		}
	}
}

func TestMonitorReportsASilentPeerAndForgetsWhatItHasGot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		own, peer := director(setup{state: spec.InstanceBackup, priority: 150, server: healthy}), director(setup{state: spec.InstanceActive, priority: 100, server: healthy})
		own.IPVSSettings = new(spec.NewObject(spec.IPVSSettings{ConnectionSync: new(spec.DefaultConnectionSync())}, spec.IPVSSettingsState{}))
		peer.IPVSSettings, peer.MissedChanges = own.IPVSSettings, missedUpdate("d1", own)
		own.MissedChanges = append(missedUpdate("d2", peer), spec.MissedChange{Director: "d2", Kind: spec.KindCheckScript, Key: "gone", Deleted: true})
		own.Partners, own.MissedChanges = spec.Partners{"d2": "there"}, append(own.MissedChanges, missedUpdate("retired", peer)...)
		forgotten := make(chan []spec.MissedChange, 100)
		m := completeMonitor(&Monitor{
			Sources: Sources{
				Self:        func(context.Context) *spec.Snapshot { return own },
				Others:      func(context.Context) serving.Cluster { return serving.Cluster{"d2": peer} },
				Connections: func() connsync.State { return connsync.State{Alone: true} },
			},
			Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return true },
			Forget: func(settled []spec.MissedChange) { forgotten <- settled },
		})
		go func() { _ = m.Run(t.Context()) }()
		if settled := <-forgotten; len(settled) != 2 || settled[0].Key != "gone" || settled[1].Director != "retired" {
			t.Errorf("it forgets %v", settled)
		}
		if synctest.Wait(); len(m.Missed()) != 1 || m.Silent() != "" {
			t.Errorf("after one survey it has missed %v, and %q is silent", m.Missed(), m.Silent())
		}
		if time.Sleep(2 * minSurvey); m.Silent() != "d2" {
			t.Error("d2 is not reported")
		}
		f := m.facts(t.Context())
		if got := f.unsynced(time.Hour); !strings.Contains(got, "director d2") {
			t.Errorf("the reason not to preempt is %q", got)
		}
	})
}

func TestMonitorHoldsAnInstanceThatMissedANewVRID(t *testing.T) {
	t.Parallel()
	for vrid, want := range map[int]bool{51: false, 52: true} {
		synctest.Test(t, func(t *testing.T) {
			own, peer := director(setup{state: spec.InstanceBackup, priority: 150, server: healthy}), director(setup{state: spec.InstanceActive, priority: 100, server: healthy})
			changed := peer.VRRPInstances["web"]
			changed.Spec.VirtualRouterID = vrid
			peer.VRRPInstances["web"] = changed
			peer.MissedChanges = []spec.MissedChange{{Director: "d1", Kind: spec.KindVRRPInstance, Key: "web", ETag: own.ETagOf(spec.KindVRRPInstance, "web")}}
			var heldUntil atomic.Int64
			m := completeMonitor(&Monitor{
				Sources: Sources{
					Self:        func(context.Context) *spec.Snapshot { return own },
					Others:      func(context.Context) serving.Cluster { return serving.Cluster{"d2": peer} },
					Connections: func() connsync.State { return connsync.State{} },
				},
				Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return false },
				Hold: func(_ string, atMost time.Duration) { heldUntil.Store(time.Now().Add(atMost).UnixNano()) },
			})
			go func() { _ = m.Run(t.Context()) }()
			for range 600 {
				if time.Sleep(time.Second); heldUntil.Load() > time.Now().UnixNano() != want {
					t.Fatalf("with VRID %d on the holder, held is %t", vrid, !want)
				}
			}
		})
	}
}

func TestMonitorHoldsAnInstanceThatRejectsTheActiveDirector(t *testing.T) {
	t.Parallel()
	for state, want := range map[spec.InstanceState]bool{spec.InstanceActive: true, spec.InstanceFault: false} {
		synctest.Test(t, func(t *testing.T) {
			own, peer := director(setup{state: spec.InstanceBackup, priority: 100, server: healthy}), director(setup{state: state, priority: 150, server: healthy})
			var rejects, held atomic.Bool
			wake := make(chan struct{})
			m := completeMonitor(&Monitor{
				Sources: Sources{
					Self:        func(context.Context) *spec.Snapshot { return own },
					Others:      func(context.Context) serving.Cluster { return serving.Cluster{"d2": peer} },
					Connections: func() connsync.State { return connsync.State{} },
				},
				Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return false },
				Hold: func(string, time.Duration) { held.Store(true) }, Wake: wake,
				Unauthenticated: func() []string { return map[bool][]string{true: {"web"}}[rejects.Load()] },
			})
			go func() { _ = m.Run(t.Context()) }()
			synctest.Wait()
			rejects.Store(true)
			wake <- struct{}{}
			if synctest.Wait(); held.Load() != want {
				t.Errorf("the other director is %s: held: %t", state, held.Load())
			}
		})
	}
}

func TestMonitorQueriesUntilItIsKnownToBeCurrent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		own, keeper := director(setup{state: spec.InstanceBackup, priority: 150, server: healthy}), director(setup{state: spec.InstanceActive, priority: 100, server: healthy})
		editInstance(keeper, func(v *instanceObject) { v.Spec.Interface = "ens3" })
		keeper.MissedChanges = []spec.MissedChange{{Director: "d1", Kind: spec.KindVRRPInstance, Key: "web", ETag: own.ETagOf(spec.KindVRRPInstance, "web")}}
		var peer atomic.Pointer[spec.Snapshot]
		var queries, holds atomic.Bool
		m := completeMonitor(&Monitor{
			Sources: sourcesOf(own, nil, connsync.State{}), Hold: func(string, time.Duration) { holds.Store(true) },
			Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return false },
		})
		m.Others = func(context.Context) serving.Cluster { queries.Store(true); return serving.Cluster{"d2": peer.Load()} }
		go func() { _ = m.Run(t.Context()) }()
		for _, step := range []struct {
			name                  string
			peer                  *spec.Snapshot
			queries, stale, holds bool
		}{
			{"partner has not responded", nil, true, false, false},
			{"partner has a record", keeper, true, true, true},
			{"partner has failed", nil, true, true, false},
			{"record is settled", director(setup{state: spec.InstanceActive, priority: 100, server: healthy}), false, false, false},
		} {
			peer.Store(step.peer)
			time.Sleep(20 * time.Second)
			queries.Store(false)
			holds.Store(false)
			time.Sleep(20 * time.Second)
			if stale := m.Missed() != nil; queries.Load() != step.queries || stale != step.stale || holds.Load() != step.holds {
				t.Errorf("%s: queries: %t, stale: %t, holds: %t", step.name, queries.Load(), stale, holds.Load())
			}
		}
	})
}
