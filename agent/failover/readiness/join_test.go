package readiness

import (
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDerivedSyncDelaysAPreemptionOnlyBriefly(t *testing.T) {
	t.Parallel()
	offering := func(offered bool, vip string) *spec.Snapshot {
		s := holderWith(proxyWorks, func(v *instanceObject) { v.Spec.VirtualAddresses[0] = netip.MustParsePrefix(vip) })
		s.DerivedSync = &spec.DerivedSyncState{Offered: offered}
		return s
	}
	const shared, unrelated = "192.0.2.100/24", "10.0.0.254/24"
	offer := offering(true, shared)
	learning := func(age time.Duration) connsync.State { return connsync.State{Derived: true, Learning: true, Age: age} }
	alone := func(age time.Duration) connsync.State { return connsync.State{Derived: true, Alone: true, Age: age} }

	// The preemption has waited for an hour, so only the age of derived sync counts.
	for name, c := range map[string]struct {
		sync    connsync.State
		partner *spec.Snapshot
		waits   bool
	}{
		"it has the connections":       {connsync.State{Derived: true}, offer, false},
		"it is learning":               {learning(rules.MaxUncertain - 1), offer, true},
		"learning takes too long":      {learning(rules.MaxUncertain), offer, false},
		"the stream may still come":    {alone(streamSearch - 1), offer, true},
		"the stream has just stalled":  {alone(0), offer, true},
		"the stream has not come":      {alone(streamSearch), offer, false},
		"the partner offers nothing":   {alone(0), offering(false, shared), false},
		"the partner has other VIPs":   {alone(0), offering(true, unrelated), false},
		"the partner has no such sync": {alone(0), holderWith(proxyWorks), false},
		"the partner does not respond": {alone(0), nil, false},
	} {
		f := facts{own: backupWith(proxyWorks), others: serving.Cluster{"d2": c.partner}, connections: c.sync}
		if reason := f.unsynced(time.Hour); (reason != "") != c.waits {
			t.Errorf("%s: the obstacle is %q", name, reason)
		}
	}
}

func TestPreemptionOutwaitsTheDiscoveryOfSyncPeers(t *testing.T) {
	t.Parallel()
	f := facts{own: backupWith(proxyWorks), connections: connsync.State{Alone: true}}
	for waited, waits := range map[time.Duration]bool{connsync.Discovery: true, peerSearch: false} {
		if reason := f.unsynced(waited); (reason != "") != waits {
			t.Errorf("after %s, the obstacle is %q", waited, reason)
		}
	}
}

func TestFirstApplyDelaysThePreemptionOfAnUnreadableHolder(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		sinceFilled, waited time.Duration
		hasServer, waits    bool
	}{
		"it is writing":                  {rules.FillPause - 1, 0, true, true},
		"it has finished":                {rules.FillPause, 0, true, false},
		"it may still add a server":      {rules.FillPause, rules.MaxBusy - 1, false, true},
		"it has taken too long for that": {rules.FillPause, rules.MaxBusy, false, false},
	} {
		own := backupDirector(150, healthy)
		if !c.hasServer {
			clear(own.VirtualServers["shop"].RealServers)
		}

		f := facts{own: own, others: serving.Cluster{"d2": nil}, sinceFilled: c.sinceFilled}
		if reason := f.obstacle("web", c.waited); (reason != "") != c.waits {
			t.Errorf("%s: the obstacle is %q", name, reason)
		}
	}
}
