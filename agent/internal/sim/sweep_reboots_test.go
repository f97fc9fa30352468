package sim

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestTwoRebootsInAnyOrderCostNoTraffic(t *testing.T) {
	testmark.Long(t)

	// A negative delay means that the backup reboots first.
	delays := []float64{-60, -45, -30, -25, -22, -20, -15, -5, -2, -0.5, -0.1, 0, 0.1, 0.5, 2, 5, 15, 20, 22, 25, 30, 45, 60}

	for _, clients := range []string{"short", "lasting"} {
		for _, delay := range delays {
			t.Run(fmt.Sprintf("%s connections/%gs", clients, delay), func(t *testing.T) {
				withCluster(t, 2, proxyPair(recommended), func(c *cluster) {
					if clients == "lasting" {
						c.connectClient()
					}

					var reboots sync.WaitGroup
					reboots.Go(func() { c.rebootAfter(c.d1, seconds(-delay)) })
					reboots.Go(func() { c.rebootAfter(c.d2, seconds(delay)) })
					got := c.measure(3 * time.Minute)
					reboots.Wait()

					c.t.Log(got)
					if got.outage > 0 || got.takeovers > 2 || c.holder() != "d1" {
						c.t.Errorf("the holder is %s; want d1, after at most 2 takeovers and no outage", c.holder())
					}
				})
			})
		}
	}
}

// rebootAfter keeps the host off for 20 s.
func (c *cluster) rebootAfter(d *director, delay time.Duration) {
	time.Sleep(delay)
	err := d.ShutDown()

	time.Sleep(20 * time.Second)
	if err := errors.Join(err, d.Boot(c.t.Context())); err != nil {
		c.t.Error(err)
	}
}

func TestRebootWaitsOnlyIfAnotherMemberMayTakeOver(t *testing.T) {
	pair, alone := proxyPair(recommended), proxyPair(recommended, ", d2 = { priority = 100 }", "")
	switchOffPartner := func(c *cluster) { c.must(c.d2.Crash()) }

	for name, tt := range map[string]struct {
		service service
		prepare func(*cluster)
		waits   bool
	}{
		"dead member":             {pair, switchOffPartner, true},
		"own proxy has stopped":   {pair, func(c *cluster) { switchOffPartner(c); c.inject(c.d1, edit.ProxyDies) }, false},
		"live director elsewhere": {alone, func(*cluster) {}, false},
		"dead director elsewhere": {alone, switchOffPartner, false},
		"member deleted by hand":  {pair, func(c *cluster) { c.call(c.d2, "DELETE", "", "") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, 2, tt.service, func(c *cluster) {
				tt.prepare(c)
				time.Sleep(settleTime)

				began := time.Now()
				c.d1.evacuate(forReboot)
				if took := time.Since(began); (took > 10*time.Second) != tt.waits {
					c.t.Errorf("the reboot waited for %s", took)
				}
			})
		})
	}
}
