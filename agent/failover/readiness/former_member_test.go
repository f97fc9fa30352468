package readiness

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMonitorHoldsAStartingDirectorThatIsNoLongerAUnicastPeer(t *testing.T) {
	t.Parallel()
	unicast := func(s *spec.Snapshot, source, peer string) *spec.Snapshot {
		editInstance(s, func(v *instanceObject) {
			v.Spec.UnicastSource, v.Spec.UnicastPeers = netip.MustParseAddr(source), []netip.Addr{netip.MustParseAddr(peer)}
			v.Spec.UnicastTTL = 255
		})
		return s
	}
	for name, c := range map[string]struct {
		otherState spec.InstanceState
		otherPeer  string
		held       bool
	}{
		"it is a peer":          {spec.InstanceActive, "192.0.2.11", false},
		"it was replaced":       {spec.InstanceActive, "192.0.2.13", true},
		"no director is active": {spec.InstanceFault, "192.0.2.13", false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				own := unicast(backupDirector(100, healthy), "192.0.2.11", "192.0.2.12")
				other := unicast(director(setup{state: c.otherState, priority: 150, server: healthy}), "192.0.2.12", c.otherPeer)
				var held atomic.Bool
				m := completeMonitor(&Monitor{
					Sources:  sourcesOf(own, other, connsync.State{}),
					Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }, Remembers: func() bool { return false },
					Hold: func(string, time.Duration) { held.Store(true) },
				})
				go func() { _ = m.Run(t.Context()) }()

				for range 3 { // a hold has to be renewed
					time.Sleep(holdLasts)
					synctest.Wait()
					if got := held.Swap(false); got != c.held {
						t.Fatalf("held: %t, want %t", got, c.held)
					}
				}
			})
		})
	}
}
