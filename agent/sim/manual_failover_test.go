package sim

import (
	"net/http"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
)

// restartAgent kills the agent, and starts another one in the same boot.
func (c *cluster) restartAgent(d *director) {
	d.sameBoot = d.running.Load().bootID
	c.must(d.Crash())
	c.must(d.Boot(c.t.Context()))
	d.sameBoot = ""
}

func TestManualFailoverOutlastsOnlyARestart(t *testing.T) {
	failOver := func(c *cluster) { c.call(c.d1, http.MethodPost, "/failover", "") }
	undo := func(c *cluster) { c.call(c.d1, http.MethodDelete, "/failover", "") }
	restart := func(c *cluster) { c.restartAgent(c.d1) }
	reboot := func(c *cluster) { c.rebootAfter(c.d1, 0) }
	evacuate := func(c *cluster) { c.d1.evacuate((*daemon.Agent).Evacuate) }
	partnerDies := func(c *cluster) { c.must(c.d2.Crash()) }
	partnerReturns := func(c *cluster) { c.must(c.d2.Boot(c.t.Context())) }

	type steps []func(*cluster)
	for name, tt := range map[string]struct {
		steps steps
		want  string
	}{
		"two restarts":             {steps{failOver, restart, restart}, "d2"},
		"undone after the restart": {steps{failOver, restart, undo}, "d1"},
		"undone before it":         {steps{failOver, undo, restart}, "d1"},
		"a reboot":                 {steps{failOver, reboot}, "d1"},
		"a shutdown's failover":    {steps{evacuate, restart}, "d1"},
		"the partner dies":         {steps{failOver, restart, partnerDies}, "d1"},
		"a takeover has ended it":  {steps{failOver, partnerDies, partnerReturns, restart}, "d1"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, 2, proxyPair(recommended), func(c *cluster) {
				for _, step := range tt.steps {
					step(c)
					time.Sleep(time.Minute)
				}

				if got := c.holder(); got != tt.want {
					c.t.Errorf("%s is active, want %s", got, tt.want)
				}
			})
		})
	}
}

func TestWeightsOverrideAFailoverForALaterFailure(t *testing.T) {
	failOver := func(c *cluster) { c.call(c.d1, http.MethodPost, "/failover", "") }
	restart := func(c *cluster) { c.restartAgent(c.d1) }
	unplug := func(d *director) { d.running.Load().links.SetFailure("eth1", "interface eth1 has no carrier") }
	successorLosesLink := func(c *cluster) { unplug(c.d2) }
	bothLoseIt := func(c *cluster) {
		unplug(c.d2)
		time.Sleep(time.Second)
		unplug(c.d1)
	}

	type steps []func(*cluster)
	for name, tt := range map[string]struct {
		steps steps
		want  string
	}{
		"the successor loses a link": {steps{failOver, successorLosesLink}, "d1"},
		"after a restart":            {steps{failOver, restart, successorLosesLink}, "d1"},
		"it was lost before":         {steps{successorLosesLink, failOver, restart}, "d2"},
		"both lose it":               {steps{failOver, bothLoseIt}, "d2"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, 2, proxyPair(`track_interfaces = { eth1 = { weight = -60 } }`), func(c *cluster) {
				for _, step := range tt.steps {
					step(c)
					time.Sleep(6 * time.Second)
				}

				for range 2 {
					if got := c.holder(); got != tt.want {
						c.t.Errorf("%s is active, want %s", got, tt.want)
					}
					time.Sleep(2 * time.Minute)
				}
			})
		})
	}
}
