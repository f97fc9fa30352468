package drain

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestTheSuccessorResetsItsClientsOnceTheVIPsHaveArrived(t *testing.T) {
	for _, timeout := range []time.Duration{0, time.Minute} {
		run(t, timeout, func(c *cluster) {
			c.b.Acquiring([]Move{{Router: idOf(c.web)}})
			sleep(settleTime + time.Second)
			c.with(func() { c.b.hasVIP = true })

			c.wantIdle()
			if c.b.strandedResets != 1 {
				c.Errorf("with a timeout of %s, the clients were reset %d times, want once", timeout, c.b.strandedResets)
			}
		})
	}
}

func TestTheSuccessorsClientsDoNotProlongADrain(t *testing.T) {
	run(t, time.Hour, func(c *cluster) {
		c.with(func() { c.a.clients = slices.Repeat([]netip.Addr{netip.MustParseAddr("2001:db8::b")}, openConnections) })
		c.move(c.b)
		sleep(2 * renewInterval)

		if got := c.a.Status(c.name); got.Phase != spec.VIPDrained || got.Reset != openConnections {
			c.Errorf("got %+v, want a completed drain that reports its resets", got)
		}
	})
}

func TestModulesAreLoadedAtTheStartAndWhenTheTimeoutIsSet(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		set := c.web.DrainTimeout
		for i, step := range []struct {
			timeout *spec.Duration
			want    int
		}{{set, 1}, {nil, 1}, {set, 2}} {
			c.apply(func() { c.web.DrainTimeout = step.timeout })
			sleep(0)
			if c.b.preloads != step.want {
				c.Errorf("step %d: %d loads, want %d", i, c.b.preloads, step.want)
			}
		}
	})
}
