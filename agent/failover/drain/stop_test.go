package drain

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestARestartKeepsTheConnections(t *testing.T) {
	for name, test := range map[string]struct {
		stop func(*cluster) *director
		path string
	}{
		"holder":        {func(c *cluster) *director { c.a.Suspend(); c.move(c.b); return c.a }, "ba"},
		"former holder": {func(c *cluster) *director { c.move(c.b); sleep(time.Minute); c.a.Suspend(); return c.a }, "ba"},
		"successor":     {func(c *cluster) *director { c.move(c.b); sleep(time.Minute); c.b.Suspend(); c.move(c.c); return c.b }, "cba"},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, time.Hour, func(c *cluster) {
				d := test.stop(c)
				d.kill()
				sleep(2 * time.Second)
				d.start()

				for range 20 {
					c.wantPath(test.path)
					sleep(time.Second)
				}
				d.want(spec.VIPDraining, 0, "")
			})
		})
	}
}

func TestARestartResetsWhatMustNotDrain(t *testing.T) {
	run(t, 0, func(c *cluster) {
		c.a.Suspend()
		c.move(c.b)
		c.a.want(spec.VIPDrainAborted, openConnections, reasonStopping)
	})
}

func TestAStopWaitsOnlyWhileConnectionsCanFinish(t *testing.T) {
	const limit = time.Minute
	closeAll := func(c *cluster) { time.AfterFunc(10*time.Second, func() { c.with(func() { c.a.open = 0 }) }) }

	for name, tt := range map[string]struct {
		leave        func(*cluster)
		mayBeResumed bool
		// waits is rounded to 10 s.
		waits  time.Duration
		resets int
	}{
		"they finish":             {leave: func(c *cluster) { c.move(c.b); closeAll(c) }, waits: 10 * time.Second},
		"they outlast the limit":  {leave: func(c *cluster) { c.move(c.b) }, waits: limit, resets: openConnections},
		"another agent may start": {leave: func(c *cluster) { c.move(c.b) }, mayBeResumed: true, waits: limit},
		"nobody takes over":       {leave: func(c *cluster) { c.a.leave(netip.Addr{}) }},
		"the successor's service fails": {leave: func(c *cluster) {
			c.with(func() { c.b.failure = Failure{Reason: "proxy fails"} })
			c.move(c.b)
		}, mayBeResumed: true},
		"nobody passes packets on": {leave: func(c *cluster) {
			c.with(func() { c.b.unreadable = true })
			c.move(c.b)
		}, mayBeResumed: true},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, time.Hour, func(c *cluster) {
				c.a.Finish()
				tt.leave(c)

				began := time.Now()
				ctx, cancel := context.WithTimeout(c.Context(), limit)
				defer cancel()
				c.a.AwaitConnections(ctx, func(string) bool { return tt.mayBeResumed })

				c.with(func() {
					if waited := time.Since(began).Round(10 * time.Second); waited != tt.waits || c.a.notified != tt.resets {
						c.Errorf("it has waited %s and reset %d connections, want %s and %d", waited, c.a.notified, tt.waits, tt.resets)
					}
				})
			})
		})
	}
}
