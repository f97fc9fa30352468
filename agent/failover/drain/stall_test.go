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

func TestErrorsEndADrainSoonerThanTimeouts(t *testing.T) {
	unavailable := Failure{Reason: "status 503", Stalled: true, Errors: true}

	run(t, time.Hour, func(c *cluster) {
		c.a.failsFor(0, stall)
		c.move(c.b)
		c.a.failsFor(6*time.Second, stall)
		c.a.failsFor(4*time.Second, unavailable)
		c.a.want(spec.VIPDraining, 0, "")

		sleep(2 * time.Second)
		c.a.want(spec.VIPDrainAborted, openConnections, unavailable.Reason)
	})
}

func TestOnlyTheResetWaitsForTheReturnOfTheVIPs(t *testing.T) {
	for name, test := range map[string]struct {
		returnPriority int
		then           func(*cluster)
		phase          spec.VIPDrainPhase
		reset          int
	}{
		"a short absence":    {150, func(c *cluster) { sleep(13 * time.Second); c.a.acquire(c.b.source) }, "", 0},
		"a long one":         {150, func(*cluster) { sleep(MaxStall) }, spec.VIPDrainAborted, openConnections},
		"a demotion":         {150, func(c *cluster) { c.a.failsFor(0, Failure{Reason: "replica", Demoted: true}) }, spec.VIPDrainAborted, openConnections},
		"a better successor": {90, func(*cluster) {}, spec.VIPDrainAborted, openConnections},
		"an explicit 0s":     {0, func(*cluster) {}, spec.VIPDrainAborted, openConnections},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 0, func(c *cluster) {
				c.with(func() { c.a.returnPriority, c.a.failure, c.b.priority = test.returnPriority, stall, 100 })
				c.move(c.b)
				sleep(announceTime / 2)
				c.with(func() {
					if c.a.isLocal() || c.b.to != nil {
						c.Error("the former holder can still be reached")
					}
				})

				test.then(c)
				sleep(time.Second / 2)
				c.a.want(test.phase, test.reset, "")
			})
		})
	}
}

func TestWithoutTheAPIOnlyAFailedDirectorAwaitsTheReturn(t *testing.T) {
	for priority, waits := range map[uint8]bool{100: false, 40: true} {
		run(t, 0, func(c *cluster) {
			c.with(func() { c.a.returnPriority, c.a.priority, c.b.unreadable = 100, priority, true })
			c.move(c.b)
			sleep(settleTime)

			if phase := c.a.Status(c.name).Phase; (phase == spec.VIPDraining) != waits {
				c.Errorf("at priority %d, the phase is %q", priority, phase)
			}
		})
	}
}
