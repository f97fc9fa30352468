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

var (
	healthy = &spec.RealServerState{Healthy: true, Weight: 1}
	failing = &spec.RealServerState{Reason: "connection refused"}
	pending = &spec.RealServerState{Reason: spec.NotCheckedYet}
	// These are in service without a passed check.
	assumed = &spec.RealServerState{Healthy: true, Weight: 1, Reason: spec.NotCheckedYet}
	suspect = &spec.RealServerState{Healthy: true, Weight: 1, Reason: "timeout"}
	paused  = &spec.RealServerState{Healthy: true, Weight: 1, CheckPhase: spec.CheckPaused, Reason: spec.NotCheckedHere}
)

// setup describes a director with the instance web.
type setup struct {
	state         spec.InstanceState
	priority      int
	trackerWeight int
	// server is the only real server of the service shop. If it is nil, the director lacks the service.
	server *spec.RealServerState
}

// director returns the snapshot of a setup. A failed check takes 16 s to recover.
func director(d setup) *spec.Snapshot {
	vip := netip.MustParsePrefix("192.0.2.100/24")
	s := &spec.Snapshot{VRRPInstances: map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"web": {
		Spec: spec.VRRPInstance{VirtualRouterID: 51, Priority: d.priority, VirtualAddresses: []netip.Prefix{vip},
			TrackScripts: map[string]spec.Track{"probe": {Weight: d.trackerWeight}}},
		Status: spec.VRRPInstanceState{State: d.state, EffectivePriority: d.priority, Wait: spec.WaitsToPreempt, Reason: spec.NotReadyToPreempt + "an earlier answer"},
	}}}
	if d.server != nil {
		var service spec.VirtualServerSnapshot
		service.Spec = spec.VirtualServer{Address: vip.Addr(), HealthCheck: &spec.HealthCheck{
			Rise: 3, Interval: spec.Duration(5 * time.Second), Timeout: spec.Duration(time.Second)}}
		service.Status.State = spec.ServiceUp
		service.RealServers = map[string]spec.Object[spec.RealServer, spec.RealServerState]{
			"192.0.2.21:80": {Spec: spec.RealServer{Weight: 1}, Status: *d.server}}
		s.VirtualServers = map[string]spec.VirtualServerSnapshot{"shop": service}
	}
	return s
}

func TestObstacle(t *testing.T) {
	t.Parallel()
	const forever = 24 * time.Hour
	holder := func(server *spec.RealServerState) *spec.Snapshot {
		return director(setup{state: spec.InstanceActive, priority: 100, server: server})
	}
	for name, c := range map[string]struct {
		facts   facts
		filling bool
		own     *spec.RealServerState
		peer    *spec.Snapshot
		// The instance waits for this long, with this reason.
		waits  time.Duration
		reason string
	}{
		"ready":                        {own: healthy, peer: holder(healthy)},
		"ready, peer unreachable":      {own: healthy},
		"checks fail only here":        {own: failing, peer: holder(healthy), waits: forever, reason: "connection refused"},
		"checks fail everywhere":       {own: failing, peer: holder(failing)},
		"checks fail, peer unknown":    {own: failing, waits: 16 * time.Second, reason: "connection refused"},
		"checks are pending":           {own: pending, peer: holder(healthy), waits: rules.MaxUncertain, reason: "first health checks"},
		"assumed up, and up there":     {own: assumed, peer: holder(healthy)},
		"assumed up, suspected there":  {own: assumed, peer: holder(suspect), waits: rules.MaxUncertain, reason: "shop/192.0.2.21:80 is in service"},
		"suspected on both":            {own: suspect, peer: holder(suspect), waits: rules.MaxUncertain, reason: "has not passed"},
		"passed here, suspected there": {own: healthy, peer: holder(suspect)},
		"checked only when active":     {own: paused, peer: holder(suspect)},
		"service is missing":           {peer: holder(healthy), waits: forever, reason: "virtual server shop"},
		"peer's tracker fails":         {filling: true, own: failing, peer: director(setup{state: spec.InstanceActive, priority: 140, trackerWeight: 20, server: healthy})},
		"first apply is under way":     {filling: true, own: healthy, waits: rules.MaxBusy, reason: "still adding"},
		"learning":                     {facts: facts{connections: connsync.State{Learning: true}}, own: healthy, waits: rules.MaxBusy, reason: "learning"},
		"peer replays no connections":  {facts: facts{connections: connsync.State{Alone: true}}, own: healthy, waits: peerSearch, reason: "learning"},
		"firewall drops sync messages": {facts: facts{connections: connsync.State{BlockedIn: true}}, own: healthy, peer: holder(healthy), waits: forever, reason: "firewall"},
	} {
		if !c.filling {
			c.facts.sinceFilled = rules.MaxBusy
		}
		c.facts.own, c.facts.others = director(setup{state: spec.InstanceBackup, priority: 150, server: c.own}), serving.Cluster{"d2": c.peer}
		if got := c.facts.obstacle("web", c.waits-1); c.waits > 0 && !strings.Contains(got, c.reason) {
			t.Errorf("%s: just before %s, the reason is %q, want %q", name, c.waits, got, c.reason)
		}
		if got := c.facts.obstacle("web", c.waits); c.waits < forever && got != "" {
			t.Errorf("%s: after %s, it still waits: %s", name, c.waits, got)
		}
	}
}

func TestEmptyServiceWaitsOutAPauseOfTheFirstApply(t *testing.T) {
	t.Parallel()
	own := director(setup{state: spec.InstanceBackup, priority: 150, server: healthy})
	clear(own.VirtualServers["shop"].RealServers)
	for pause, waits := range map[time.Duration]bool{rules.FillPause: true, rules.MaxUncertain - 1: true, rules.MaxUncertain: false} {
		f := facts{sinceFilled: pause, own: own, others: serving.Cluster{"d2": nil}}
		if got := f.obstacle("web", pause); (got != "") != waits {
			t.Errorf("after a pause of %s, the reason is %q; want waiting: %t", pause, got, waits)
		}
	}
}

func TestOnlyTheFirstApplyCountsAsFilling(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		filled := spec.Desired{RealServers: spec.Servers[spec.RealServer]{"web": {netip.MustParseAddrPort("192.0.2.21:80"): {}}}}
		g := newGate(Config{})
		g.NoteServices(spec.Desired{}, false)
		for range 5 {
			g.NoteServices(filled, true)
			if time.Sleep(rules.MaxBusy - 1); g.sinceFilled() != rules.MaxBusy-1 {
				t.Fatal("a pause within the apply ended it")
			}
		}
		time.Sleep(time.Nanosecond)
		if g.NoteServices(filled, true); g.sinceFilled() < rules.MaxBusy {
			t.Error("a later apply counts as filling")
		}
	})
}

func TestPlannedFailoverNeedsASuccessorThatServes(t *testing.T) {
	t.Parallel()
	backup := func(server *spec.RealServerState) *spec.Snapshot {
		s := director(setup{state: spec.InstanceBackup, priority: 100, server: server})
		v := s.VRRPInstances["web"]
		v.Status.Wait, v.Status.Reason = "", ""
		s.VRRPInstances["web"] = v
		return s
	}
	for name, c := range map[string]struct {
		own    *spec.RealServerState
		others serving.Cluster
		behind bool
		reason string
		took   time.Duration
	}{
		"ready":                  {own: healthy, others: serving.Cluster{"d2": backup(healthy)}},
		"one of two is ready":    {own: healthy, others: serving.Cluster{"d2": backup(failing), "d3": backup(healthy)}},
		"one is unreachable":     {own: healthy, others: serving.Cluster{"d2": backup(failing), "d3": nil}, reason: "director d2: virtual server shop"},
		"the reachable is ready": {own: healthy, others: serving.Cluster{"d2": backup(healthy), "d3": nil}},
		"all are unreachable":    {own: healthy, others: serving.Cluster{"d2": nil}},
		"none is known":          {own: healthy, others: serving.Cluster{}},
		"none has the instance":  {own: healthy, others: serving.Cluster{"d2": {}}},
		"checks fail everywhere": {own: failing, others: serving.Cluster{"d2": backup(failing)}},
		"checks fail there":      {own: healthy, others: serving.Cluster{"d2": backup(failing)}, reason: "director d2: virtual server shop"},
		"checks stay pending":    {own: healthy, others: serving.Cluster{"d2": backup(pending)}, reason: "first health checks", took: 15 * time.Second},
		"one fails, one starts":  {own: healthy, others: serving.Cluster{"d2": backup(failing), "d3": backup(pending)}, reason: "director d3", took: successorWait},
		"connections are behind": {own: healthy, others: serving.Cluster{}, behind: true, reason: "open connections", took: successorWait},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, began := newGate(Config{Sources: Sources{
				Self: func(context.Context) *spec.Snapshot {
					return director(setup{state: spec.InstanceActive, priority: 150, server: c.own})
				},
				Others:      func(context.Context) serving.Cluster { return c.others },
				Connections: func() connsync.State { return connsync.State{PeersBehind: c.behind} },
			}}), time.Now()
			got := g.AwaitSuccessor(t.Context(), "web", rules.Failover)
			if took := time.Since(began).Truncate(time.Second); (got == "") != (c.reason == "") || !strings.Contains(got, c.reason) || took != c.took {
				t.Errorf("%s: %q after %s, want %q after %s", name, got, took, c.reason, c.took)
			}
		})
	}
}

func (f facts) obstacle(instance string, waited time.Duration) string {
	f.lasted = func(condition) time.Duration { return 0 }
	return obstacleIn(f.preemption(instance, waited))
}
