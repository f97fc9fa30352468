package readiness

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var shopKey = spec.OwnershipKey(spec.KindVirtualServer, "shop")

func TestHolderYieldsForAServiceThatIsPlacedOnTheBackup(t *testing.T) {
	t.Parallel()
	onBackup := func(edit func(*instanceObject)) func(_, backup *spec.Snapshot) {
		return func(_, backup *spec.Snapshot) { editInstance(backup, edit) }
	}
	for name, c := range map[string]struct {
		placement string
		server    *spec.RealServerState
		change    func(holder, backup *spec.Snapshot)
		yields    bool
	}{
		"only the backup has it":     {"backup", healthy, nil, true},
		"preempt is off":             {"backup", healthy, onBackup(func(v *instanceObject) { v.Spec.Preempt = false }), true},
		"an apply is adding it":      {"backup,holder", healthy, nil, false},
		"the backup cannot serve it": {"backup", failing, nil, false},
		"the backup failed over":     {"backup", healthy, onBackup(func(v *instanceObject) { v.Status.Failover = true }), false},
		"the backup's tracker fails": {"backup", healthy, func(_, backup *spec.Snapshot) { losePriority(backup) }, false},
		"each has its own service": {"backup", healthy, func(holder, backup *spec.Snapshot) {
			api := backup.VirtualServers["shop"]
			api.Spec.Port = 443
			holder.VirtualServers = map[string]spec.VirtualServerSnapshot{"api": api}
		}, false},
	} {
		holder, backup := director(setup{state: spec.InstanceActive, priority: 150, trackerWeight: -60}), backupDirector(100, c.server)
		holder.Partners = spec.Partners{"backup": "there"}
		backup.Ownerships = spec.OwnershipReports{shopKey: {"": {Ownership: spec.Ownership{Directors: c.placement}}}}
		if c.change != nil {
			c.change(holder, backup)
		}
		if got := requestsReview(t, backup, holder); got != c.yields {
			t.Errorf("%s: the backup requests a review: %t", name, got)
		}
		got := runHolder(t, holder, 0, always(backup)).yields
		if (got != nil) != c.yields || c.yields && got[0].Truncate(time.Second) != rules.FillPause {
			t.Errorf("%s: it yields at %v", name, got)
		}
	}
}

// requestsReview ignores the first minute, in which every monitor surveys its partners.
func requestsReview(t *testing.T, backup, holder *spec.Snapshot) bool {
	var requested atomic.Bool
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		began := time.Now()
		_ = completeMonitor(&Monitor{
			Sources:  sourcesOf(backup, holder, connsync.State{}),
			Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return false },
			Exclusive:     func() bool { return true },
			RequestReview: func(_ context.Context, name string) { requested.Store(name == "d2" && time.Since(began) > time.Minute) },
		}).Run(ctx)
	})
	return requested.Load()
}

func TestOnlyABackupWithAnExclusiveServiceKeepsSurveying(t *testing.T) {
	t.Parallel()
	instance := backupDirector(100, nil).VRRPInstances["web"].Spec
	onVIP := spec.VirtualServer{Address: instance.VIPs()[0]}
	for name, c := range map[string]struct {
		service   spec.VirtualServer
		placement string
		state     spec.InstanceState
		want      bool
	}{
		"on its VIP":         {onVIP, "d1,d22", spec.InstanceBackup, true},
		"a follower":         {spec.VirtualServer{Follow: "web"}, "d1", spec.InstanceBackup, true},
		"on another address": {spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.9")}, "d1", spec.InstanceBackup, false},
		"it is active":       {onVIP, "d1", spec.InstanceActive, false},
		"no placement":       {onVIP, "", spec.InstanceBackup, false},
		"all are listed":     {onVIP, "d1,d2", spec.InstanceBackup, false},
	} {
		d := spec.Desired{
			VRRPInstances: map[string]spec.VRRPInstance{"web": instance}, VirtualServers: map[string]spec.VirtualServer{"shop": c.service},
			Ownerships: spec.Ownerships{shopKey: {"": {Directors: c.placement}}},
		}
		if got := Exclusive(d, map[string]spec.InstanceState{"web": c.state}, spec.Partners{"d2": "there"}); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
