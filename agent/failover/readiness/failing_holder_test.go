package readiness

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type instanceObject = spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]

type checkScript = spec.Object[spec.CheckScript, spec.CheckScriptState]

func editInstance(s *spec.Snapshot, edit func(*instanceObject)) {
	v := s.VRRPInstances["web"]
	edit(&v)
	s.VRRPInstances["web"] = v
}

func losePriority(s *spec.Snapshot) {
	editInstance(s, func(v *instanceObject) { v.Status.EffectivePriority -= 60 })
}

func setServer(s *spec.Snapshot, address string, state *spec.RealServerState) {
	s.VirtualServers["shop"].RealServers[address] = spec.NewObject(spec.RealServer{Weight: 1}, *state)
}

func setServerWithoutWeight(s *spec.Snapshot, address string, state *spec.RealServerState) {
	s.VirtualServers["shop"].RealServers[address] = spec.NewObject(spec.RealServer{Weight: 0}, *state)
}

func sourcesOf(own, other *spec.Snapshot, connections connsync.State) Sources {
	return Sources{
		Self:        func(context.Context) *spec.Snapshot { return own },
		Others:      func(context.Context) serving.Cluster { return serving.Cluster{"d2": other} },
		Connections: func() connsync.State { return connections },
	}
}

const never = 20 * time.Minute

// admittedAfter returns how long a gate keeps the instance or anycast address "web" waiting.
func admittedAfter(t *testing.T, sources Sources) (waited time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		admitted := false
		c := Config{Sources: sources, ExpectMove: func() time.Duration { return 0 }}
		c.Addresses.Waiting = func() map[string]time.Duration { return nil }
		c.Instances = Candidates{
			Waiting:      func() map[string]time.Duration { return map[string]time.Duration{"web": waited} },
			SetReadiness: func(_, reason string) { admitted = reason == "" },
		}
		if sources.Self(t.Context()).VRRPInstances == nil {
			c.Instances, c.Addresses = c.Addresses, c.Instances
		}
		for g := newGate(c); waited < never; {
			if g.judge(t.Context()); admitted {
				return
			}
			step := time.Second
			if waited >= rules.MaxUncertain {
				step = time.Minute
			}
			time.Sleep(step)
			waited += step
		}
	})
	return waited
}

func TestStaleDirectorTakesOverOnlyFromAFailingHolder(t *testing.T) {
	t.Parallel()
	const first, second, recovery = "192.0.2.21:80", "192.0.2.22:80", 16 * time.Second
	for name, c := range map[string]struct {
		change func(own, holder *spec.Snapshot)
		waits  time.Duration
	}{
		"holder is healthy":      {func(_, _ *spec.Snapshot) {}, never},
		"holder's tracker fails": {func(_, holder *spec.Snapshot) { losePriority(holder) }, 0},
		"tracker fails on both":  {func(own, holder *spec.Snapshot) { losePriority(own); losePriority(holder) }, never},
		"different trackers fail": {func(own, holder *spec.Snapshot) {
			for s, state := range map[*spec.Snapshot]spec.CheckScriptState{own: {Passing: true}, holder: {Reason: "exit status 1"}} {
				losePriority(s)
				s.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{"probe": {Status: state}}
			}
		}, 0},
		"sync group caps the holder's priority": {func(_, holder *spec.Snapshot) {
			losePriority(holder)
			editInstance(holder, func(v *instanceObject) { v.Spec.SyncGroup = "both" })
			holder.VRRPInstances["inside"] = instanceObject{Spec: spec.VRRPInstance{Priority: 40, SyncGroup: "both"}}
		}, never},
		"holder cannot reach the servers": {func(_, holder *spec.Snapshot) { setServer(holder, first, failing) }, recovery},
		"anycast holder cannot reach the servers": {func(own, holder *spec.Snapshot) {
			announcing(own)
			setServer(announcing(holder), first, failing)
		}, recovery},
		"server has weight 0 on purpose": {func(_, holder *spec.Snapshot) { setServerWithoutWeight(holder, first, failing) }, never},
		"service was destroyed":          {func(_, holder *spec.Snapshot) { holder.VirtualServers = nil }, never},
		"takeover would lose another service": {func(_, holder *spec.Snapshot) {
			setServer(holder, first, failing)
			holder.VirtualServers["api"] = director(setup{state: spec.InstanceActive, priority: 100, server: healthy}).VirtualServers["shop"]
		}, never},
		"takeover would use a fenced server": {func(own, holder *spec.Snapshot) {
			setServer(holder, first, failing)
			fenced := spec.RealServer{Weight: 1, OnFailure: "remove", DrainTimeout: new(spec.Duration)}
			own.VirtualServers["shop"].RealServers[second] = spec.NewObject(fenced, *healthy)
		}, never},
	} {
		own, holder := director(setup{state: spec.InstanceBackup, priority: 150, trackerWeight: -60, server: healthy}), director(setup{state: spec.InstanceActive, priority: 100, trackerWeight: -60, server: healthy})
		c.change(own, holder)
		holder.MissedChanges = missedUpdate("d1", own)
		if got := admittedAfter(t, sourcesOf(own, holder, connsync.State{})); got != c.waits {
			t.Errorf("%s: waits for %s, want %s", name, got, c.waits)
		}
		if own.VRRPInstances == nil {
			continue
		}
		refusal, _ := facts{own: holder, others: serving.Cluster{"d1": own}}.withoutSuccessor("web")
		if (refusal != "") != (c.waits == never) {
			t.Errorf("%s: the reason to reject a planned failover is %q", name, refusal)
		}
	}
}

func TestBlockedSyncDoesNotWaitForeverForAnUnreadableHolder(t *testing.T) {
	t.Parallel()
	own := director(setup{state: spec.InstanceBackup, priority: 150, server: healthy})
	if got := admittedAfter(t, sourcesOf(own, nil, connsync.State{BlockedIn: true})); got != rules.MaxUncertain {
		t.Errorf("waits for %s, want %s", got, rules.MaxUncertain)
	}
}

func TestInstanceIsHeldUntilItReceivesAdverts(t *testing.T) {
	t.Parallel()
	own, holder := director(setup{state: spec.InstanceBackup, priority: 150}), director(setup{state: spec.InstanceActive, priority: 100})
	editInstance(holder, func(v *instanceObject) { v.Spec.Interface, v.Status.ActiveRouter = "ens3", "192.0.2.12" })
	missed := []spec.MissedChange{{Director: "d1", Kind: spec.KindVRRPInstance, Key: "web", ETag: own.ETagOf(spec.KindVRRPInstance, "web")}}
	m := completeMonitor(&Monitor{Sources: sourcesOf(own, holder, connsync.State{})})
	holds := func(missed []spec.MissedChange) (held bool) {
		holder.MissedChanges, m.Hold = missed, func(string, time.Duration) { held = true }
		m.survey(t.Context())
		return held
	}
	if !holds(missed) {
		t.Error("a stale instance on another interface is not held")
	}
	if !holds(nil) {
		t.Error("an unrelated write ended the hold")
	}
	editInstance(own, func(v *instanceObject) { v.Status.ActiveRouter = "192.0.2.12" })
	if holds(missed) {
		t.Error("it is held although it receives the adverts, so it could not replace a failing holder")
	}
}

func TestAnycastFailoverAbandonsNothing(t *testing.T) {
	t.Parallel()
	const advertised, lastResort, withdrawn = spec.AnycastAdvertised, spec.AnycastLastResort, spec.AnycastWithdrawn
	in := func(state spec.AnycastState, failover bool, server *spec.RealServerState) *spec.Snapshot {
		s := announcing(director(setup{state: spec.InstanceActive, server: server}))
		a := s.AnycastAddresses["web"]
		a.Status = spec.AnycastAddressState{State: state, Failover: failover, Reason: "so"}
		s.AnycastAddresses["web"] = a
		return s
	}
	serve := func(server *spec.RealServerState) *spec.Snapshot { return in(advertised, false, server) }
	renumbered, two := serve(healthy), serve(healthy)
	renumbered.AnycastAddresses["web"].Spec.Addresses[0] = netip.MustParseAddr("192.0.2.101")
	both := two.AnycastAddresses["web"]
	both.Spec.Addresses = append(both.Spec.Addresses, netip.MustParseAddr("192.0.2.101"))
	two.AnycastAddresses["web"] = both
	for name, c := range map[string]struct {
		own, other *spec.Snapshot
		want       string
	}{
		"both serve":               {serve(healthy), serve(healthy), ""},
		"neither serves":           {serve(failing), serve(failing), ""},
		"service is missing":       {serve(healthy), serve(nil), "d2: virtual server shop"},
		"service fails there":      {serve(healthy), serve(failing), "d2: virtual server shop"},
		"address is missing":       {serve(healthy), renumbered, "d2 does not have it"},
		"one VIP is missing":       {two, serve(healthy), "d2 does not have 192.0.2.101"},
		"unreachable":              {serve(healthy), nil, "d2 cannot be queried"},
		"it has left":              {in(withdrawn, false, healthy), in(withdrawn, true, healthy), "d2: withdrawn, so"},
		"it is about to leave":     {serve(healthy), in(advertised, true, healthy), "d2 is failing over at the same time"},
		"none serves yet":          {in(withdrawn, false, healthy), in(spec.AnycastNoPeer, false, healthy), ""},
		"both are a last resort":   {in(lastResort, false, failing), in(lastResort, false, failing), ""},
		"only it is a last resort": {serve(healthy), in(lastResort, false, healthy), "d2: last_resort, so"},
		"it has withdrawn":         {in(lastResort, false, failing), in(withdrawn, false, failing), "d2: withdrawn, so"},
	} {
		gate := newGate(Config{Sources: sourcesOf(c.own, c.other, connsync.State{})})
		got := gate.WithdrawalObstacle(t.Context(), "web", c.own.AnycastAddresses["web"].Status.State)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: the obstacle is %q, want %q", name, got, c.want)
		}
	}
	alone := sourcesOf(serve(healthy), nil, connsync.State{})
	alone.Others = func(context.Context) serving.Cluster { return nil }
	if got := newGate(Config{Sources: alone}).WithdrawalObstacle(t.Context(), "web", advertised); !strings.Contains(got, "no other director is known") {
		t.Errorf("without partners, the obstacle is %q", got)
	}
}
