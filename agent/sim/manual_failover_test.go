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
	linkReturns := func(c *cluster) {
		c.d2.running.Load().links.SetFailure("eth1", "")
		time.Sleep(5 * time.Second)
	}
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
		"the link returns":           {steps{failOver, successorLosesLink, linkReturns}, "d2"},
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

func TestASharedFailureOfASlowCheckUndoesNoFailover(t *testing.T) {
	gateway := proxyPair("", "tcp  = { port = 80 }", `command = ["/run/scripts/test", "!", "-e", "/run/gateway"]`, "fall = 2", `interval = "10s"`,
		"weight = -60", "weight = -20, proves_service = false")

	withCluster(t, 2, gateway, func(c *cluster) {
		c.call(c.d1, http.MethodPost, "/failover", "")
		time.Sleep(time.Minute)

		// The directors' checks are out of step, so d1 sees the failure up to an interval later.
		c.failScript(c.d2, "gateway")
		for c.status(c.d2).VRRPInstances["web"].EffectivePriority == 100 {
			time.Sleep(time.Second / 2)
		}
		c.failScript(c.d1, "gateway")

		if took := c.measure(time.Minute); took.takeovers > 0 {
			c.t.Errorf("%s, and %s is active", took, c.holder())
		}
	})
}
