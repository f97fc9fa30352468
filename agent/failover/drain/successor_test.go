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

func TestTheHolderAnnouncesWhenADrainEnds(t *testing.T) {
	for name, end := range map[string]func(*cluster){
		"last connection": func(c *cluster) { c.with(func() { c.a.open = 0 }) },
		"crash":           func(c *cluster) { c.a.kill() },
	} {
		run(t, time.Hour, func(c *cluster) {
			c.move(c.b)
			sleep(time.Minute)
			end(c)
			sleep(10 * time.Second)

			c.with(func() {
				if c.a.announcements != 0 || c.b.announcements != 1 {
					c.Errorf("%s: a has announced %d times and b %d, want 0 and 1", name, c.a.announcements, c.b.announcements)
				}
			})
		})
	}
}

func TestFlushedRulesAreRestoredAtOnce(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.move(c.b)
		sleep(10 * time.Second)

		c.with(func() {
			c.b.forwardsUntil = time.Time{}
			c.b.flushed()
		})
		sleep(0)
		c.wantPath("ba")
	})
}

func TestAFormerHolderKeepsForwardingToAPredecessorThatReleasesWithIt(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.b.acquire(c.a.source)
		c.c.acquire(c.b.source)
		c.a.leave(c.b.source)
		c.b.leave(c.c.source)
		sleep(10 * time.Second)

		c.with(func() {
			if c.b.next() != c.a {
				c.Error("b would reset the connections of a")
			}
		})
	})
}
