package readiness

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestPreemptionWaitsForAHandoverOnlyIfTheWholeGroupIsReady(t *testing.T) {
	t.Parallel()
	const handover = 3500 * time.Millisecond
	for name, c := range map[string]struct {
		group          string
		server         *spec.RealServerState
		holderPriority int
		waits          time.Duration
	}{
		"group is ready":              {"g", healthy, 100, handover},
		"another member waits":        {"g", failing, 100, time.Minute},
		"an unrelated instance waits": {"", failing, 100, handover},
		"holder has lost priority":    {"g", healthy, 150, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			own, holder := director(setup{state: spec.InstanceBackup, priority: 150, server: c.server}), director(setup{state: spec.InstanceActive, priority: c.holderPriority, server: healthy})
			for _, s := range []*spec.Snapshot{own, holder} {
				editInstance(s, func(v *instanceObject) { v.Spec.SyncGroup = c.group })
				inside := s.VRRPInstances["web"]
				inside.Spec.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("10.0.0.254/24")}
				s.VRRPInstances["inside"] = inside
			}
			ctx, admit := context.WithTimeout(t.Context(), time.Minute)
			defer admit()
			began := time.Now()
			_ = newGate(Config{
				Sources: sourcesOf(own, holder, connsync.State{}),
				ExpectMove: func() time.Duration {
					if c.waits != handover {
						t.Errorf("%s: it announces a handover", name)
					}
					return handover - time.Since(began)
				},
				Addresses: Candidates{Waiting: func() map[string]time.Duration { return nil }},
				Instances: Candidates{
					Waiting: func() map[string]time.Duration { return map[string]time.Duration{"web": 0, "inside": 0} },
					SetReadiness: func(name, reason string) {
						if name == "inside" && reason == "" {
							admit()
						}
					},
				},
			}).Run(ctx)
			if waited := time.Since(began); waited != c.waits {
				t.Errorf("%s: admitted after %s", name, waited)
			}
		})
	}
}

func TestOnlyWhatSharesTheVIPDelaysADirector(t *testing.T) {
	t.Parallel()
	elsewhere := netip.MustParsePrefix("10.0.0.254/24")
	moveService := func(edit func(*spec.VirtualServer)) func(own, other *spec.Snapshot) {
		return func(own, other *spec.Snapshot) {
			shop := own.VirtualServers["shop"]
			shop.Spec.Address = elsewhere.Addr()
			edit(&shop.Spec)
			own.VirtualServers["shop"], other.VRRPInstances = shop, nil
		}
	}
	editOther := func(edit func(*instanceObject)) func(_, other *spec.Snapshot) {
		return func(_, other *spec.Snapshot) { editInstance(other, edit) }
	}
	const recovery = 16 * time.Second
	for name, c := range map[string]struct {
		change func(own, other *spec.Snapshot)
		waits  time.Duration
	}{
		"other director is a backup":   {editOther(func(v *instanceObject) { v.Status.State = spec.InstanceBackup }), recovery},
		"same VRID on another network": {editOther(func(v *instanceObject) { v.Spec.VirtualAddresses[0] = elsewhere }), recovery},
		"service on another VIP":       {moveService(func(*spec.VirtualServer) {}), 0},
		"service follows the instance": {moveService(func(v *spec.VirtualServer) { v.Follow = "web" }), recovery},
		"service has a firewall mark":  {moveService(func(v *spec.VirtualServer) { v.FirewallMark = 1 }), recovery},
		"tracker passes on both": {func(own, other *spec.Snapshot) {
			own.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{"probe": {Status: spec.CheckScriptState{Passing: true}}}
			other.CheckScripts = own.CheckScripts
		}, never},
		"stale, but no director announces": {func(own, other *spec.Snapshot) {
			editInstance(other, func(v *instanceObject) { v.Status.State = spec.InstanceBackup })
			announcing(other).MissedChanges = missedUpdate("d1", announcing(own))
		}, 0},
	} {
		own, other := director(setup{state: spec.InstanceBackup, priority: 150, trackerWeight: -60, server: failing}), director(setup{state: spec.InstanceActive, priority: 100, trackerWeight: -60, server: healthy})
		c.change(own, other)
		if got := admittedAfter(t, sourcesOf(own, other, connsync.State{})); got != c.waits {
			t.Errorf("%s: waits for %s, want %s", name, got, c.waits)
		}
	}
}

func TestThirdAnycastDirectorExcusesNoStaleOne(t *testing.T) {
	t.Parallel()
	holder := func(server *spec.RealServerState) *spec.Snapshot {
		return announcing(director(setup{state: spec.InstanceActive, server: server}))
	}
	for name, others := range map[string]serving.Cluster{
		"unreachable": {"d2": holder(healthy), "d3": nil},
		"failing":     {"d2": holder(failing), "d3": holder(healthy)},
	} {
		own := announcing(director(setup{state: spec.InstanceBackup, server: healthy}))
		others["d2"].MissedChanges = missedUpdate("d1", own)
		sources := sourcesOf(own, nil, connsync.State{})
		sources.Others = func(context.Context) serving.Cluster { return others }
		if got := admittedAfter(t, sources); got != never {
			t.Errorf("%s: announces after %s", name, got)
		}
	}
}

func TestPeerInAnotherSyncGroupIsNotSilent(t *testing.T) {
	t.Parallel()
	for offset, want := range []string{"d2", ""} {
		own, peer := director(setup{state: spec.InstanceBackup, priority: 150}), director(setup{state: spec.InstanceActive, priority: 100})
		for _, s := range []*spec.Snapshot{own, peer} {
			s.IPVSSettings = new(spec.NewObject(spec.IPVSSettings{ConnectionSync: new(spec.DefaultConnectionSync())}, spec.IPVSSettingsState{}))
			s.MissedChanges = []spec.MissedChange{}
		}
		peer.IPVSSettings.Spec.ConnectionSync.Port += offset
		if got := sourcesOf(own, peer, connsync.State{Alone: true}).facts(t.Context()).silentPartner(); got != want {
			t.Errorf("with ports %d apart, %q is silent", offset, got)
		}
	}
}

func TestGatePollsLessOftenAsAPreemptionWaitsUnlessItIsDamped(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		proxy         spec.CheckScriptState
		waited, again time.Duration
	}{
		"it has just begun":     {proxyDown, 0, minPoll},
		"it has waited a while": {proxyDown, 20 * time.Second, 2 * time.Second},
		"it has waited long":    {proxyDown, time.Hour, maxPoll},
		"it is damped":          {proxyFlaps, time.Hour, dampedPoll},
	} {
		g := gateWithPartner(backupWith(c.proxy), holderWith(proxyWorks))
		g.ExpectMove = func() time.Duration { t.Errorf("%s: it announces a handover", name); return 0 }
		g.VetoPreemption = func(string, string) {}
		g.Addresses.Waiting = func() map[string]time.Duration { return nil }
		g.Instances = Candidates{
			Waiting:      func() map[string]time.Duration { return map[string]time.Duration{"web": c.waited} },
			SetReadiness: func(string, string) {},
		}

		if got := g.judge(t.Context()); got != c.again {
			t.Errorf("%s: the next poll is in %s, want %s", name, got, c.again)
		}
	}
}
