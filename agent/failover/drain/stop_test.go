package drain

import (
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
