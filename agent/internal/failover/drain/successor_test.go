package drain

import (
	"testing"
	"time"
)

func TestForwardingLastsUntilReturningVIPsAreAnnounced(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.move(c.b)
		sleep(10 * time.Second)

		c.a.acquire(c.b.source)
		sleep(2 * pollInterval)
		c.b.leave(c.a.source)
		sleep(pollInterval)
		c.with(func() {
			if c.b.next() != c.a {
				c.Error("b would reset the connections of a whose packets still arrive there")
			}
		})

		sleep(announceTime)
		c.wantPath("ab")
	})
}
