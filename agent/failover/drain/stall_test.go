package drain

import (
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var stall = Failure{Reason: "no response", Stalled: true}

func (d *director) failsFor(duration time.Duration, f Failure) {
	d.cluster.with(func() { d.failure = f })
	sleep(duration)
}

func TestOnlyALastingStallResets(t *testing.T) {
	run(t, time.Hour, func(c *cluster) {
		c.a.failsFor(0, stall)
		c.move(c.b)
		for range 3 {
			c.a.failsFor(14*time.Second, stall)
			c.wantPath("ba")
			c.a.failsFor(time.Second, Failure{})
		}
		c.a.want(spec.VIPDraining, 0, "")

		c.a.failsFor(16*time.Second, stall)
		c.a.want(spec.VIPDrainAborted, openConnections, stall.Reason)
		c.wantIdle()
	})
}

func TestAStallCountsOnlyWhileTheSuccessorServes(t *testing.T) {
	run(t, time.Hour, func(c *cluster) {
		c.a.failsFor(0, stall)
		c.move(c.b)
		c.b.failsFor(time.Minute, stall)
		c.b.failsFor(14*time.Second, Failure{})
		c.a.want(spec.VIPDraining, 0, "")

		sleep(2 * time.Second)
		c.a.want(spec.VIPDrainAborted, openConnections, stall.Reason)
	})
}

func TestConnectionsOutlastTheTimeoutWithoutASuccessor(t *testing.T) {
	for name, test := range map[string]struct {
		then  func(*cluster)
		phase spec.VIPDrainPhase
		reset int
	}{
		"the VIP returns":     {func(c *cluster) { c.a.failsFor(4*time.Second, Failure{}); c.a.acquire(netip.Addr{}) }, "", 0},
		"a successor appears": {func(c *cluster) { c.b.acquire(netip.Addr{}) }, spec.VIPDrainAborted, openConnections},
		"the service stops":   {func(c *cluster) { c.a.failsFor(0, Failure{Reason: "refused", Stopped: true}) }, spec.VIPDrainAborted, openConnections},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 0, func(c *cluster) {
				c.with(func() { c.holder, c.a.failure = nil, Failure{Reason: "no response"} })
				c.a.leave(netip.Addr{})
				sleep(time.Minute)
				c.a.want(spec.VIPDraining, 0, "")

				test.then(c)
				sleep(time.Second)
				c.a.want(test.phase, test.reset, "")
				c.wantIdle()
			})
		})
	}
}
