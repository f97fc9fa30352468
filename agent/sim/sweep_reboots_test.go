package sim

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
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

// withCheck adds a check script to proxyPair, and tracks it with some attributes.
func withCheck(s service, check, track string) service {
	tracker := "track_scripts     = { (lvs_check_script.other.name) = { " + track + " },"
	s.configuration = strings.Replace(s.configuration, "track_scripts     = {", tracker, 1) + fmt.Sprintf(scriptHCL, "other", check)
	return s
}

func TestRebootWaitsOnlyIfTheHolderServesSomeClients(t *testing.T) {
	const (
		probe      = "tcp  = { port = 80 }"
		program    = `command = ["/run/scripts/wget", "-qO-", "http://127.0.0.1/healthz"]`
		preference = `command = ["/run/scripts/test", "!", "-e", "/run/preferred"]`
	)
	var (
		pair        = proxyPair(recommended)
		withUnit    = withCheck(pair, `unit = "lvs-agent.service"`, "weight = -60")
		twoPorts    = withCheck(proxyPair(recommended, `["80"]`, `["80", "443"]`), "tcp = { port = 443 }", "weight = -60")
		withBackend = withCheck(proxyPair(recommended, `["80"]`, `["80", "443"]`), `tcp = { address = "192.0.2.21", port = 80 }`, "weight = -60")
		byProgram   = proxyPair(recommended, probe, program, "weight = -60", "weight = -60, proves_service = true")
		noPorts     = proxyPair(recommended, probe, program, `service_ports     = ["80"]`, "")

		hang      = func(c *cluster) { c.d1.stalls.Store(true) }
		close443  = func(c *cluster) { c.d1.closedPort.Store(443) }
		failOther = func(c *cluster) { c.failScript(c.d1, "preferred") }
	)
	inject := func(fault edit.FaultKind) func(*cluster) { return func(c *cluster) { c.inject(c.d1, fault) } }
	drop := func(match string) func(*cluster) {
		return func(c *cluster) {
			c.d1.rules.Store(firewall.FromIptables("*filter\n:INPUT ACCEPT [0:0]\n-A INPUT " + match + " -j DROP\n"))
		}
	}

	for name, tt := range map[string]struct {
		service service
		prepare func(*cluster)
		waits   bool
	}{
		"proxy hangs":                         {pair, hang, false},
		"proxy hangs, and its unit runs":      {withUnit, hang, false},
		"program check fails":                 {byProgram, inject(edit.ProxySick), false},
		"both ports are closed":               {twoPorts, inject(edit.ProxyDies), false},
		"proxy stops, and a backend responds": {withBackend, inject(edit.ProxyDies), false},
		"firewall drops the port":             {pair, drop("-p tcp --dport 80"), false},
		"firewall drops every unknown port":   {noPorts, drop("-i eth0"), false},
		"one port is closed, one dropped":     {twoPorts, func(c *cluster) { close443(c); drop("-p tcp --dport 80")(c) }, false},
		"no neighbor or router responds":      {pair, inject(edit.LosesRouter), false},
		"firewall drops a virtual server":     {balancer, drop("-p tcp --dport 80"), false},

		"one of two ports is closed":      {twoPorts, close443, true},
		"firewall drops one of two ports": {twoPorts, drop("-p tcp --dport 443"), true},
		"firewall drops an unknown port":  {noPorts, drop("-p tcp --dport 80"), true},
		"firewall drops the API":          {pair, drop("-p tcp --dport 8443"), true},
		"preference fails":                {withCheck(pair, preference, "weight = -5, proves_service = false"), failOther, true},
		"unclassified program fails":      {withCheck(pair, preference, "weight = -5"), failOther, true},
		"virtual server works":            {balancer, func(*cluster) {}, true},
		// The host may also route, or run a proxy that nothing tracks.
		"every real server fails": {balancer, func(c *cluster) { c.must(c.SetServer(model.HostAddress(21), false)) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, 2, tt.service, func(c *cluster) {
				c.must(c.d2.Crash())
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

// Its adverts still leave, so the backup does not take over by itself.
func TestRebootOfAHolderThatReceivesNothingDoesNotWait(t *testing.T) {
	withCluster(t, 2, proxyPair(`drain_timeout = "5m"`), func(c *cluster) {
		c.inject(c.d1, edit.SendOnly)
		time.Sleep(settleTime)

		began := time.Now()
		c.d1.evacuate(forReboot)
		if took := time.Since(began); took > 10*time.Second {
			c.t.Errorf("the reboot waited for %s", took)
		}
	})
}

func TestRebootOutwaitsOnlyAShortStall(t *testing.T) {
	for stall, waits := range map[time.Duration]bool{6 * time.Second: true, never: false} {
		t.Run(stall.String(), func(t *testing.T) {
			withCluster(t, 2, proxyPair(recommended), func(c *cluster) {
				c.must(c.d2.Crash())
				time.AfterFunc(5*time.Second, func() { c.d1.stalls.Store(true) })
				time.AfterFunc(5*time.Second+min(stall, time.Minute), func() { c.d1.stalls.Store(false) })

				began := time.Now()
				c.d1.evacuate(forReboot)
				if took := time.Since(began); (took > 20*time.Second) != waits {
					c.t.Errorf("the reboot waited for %s", took)
				}
			})
		})
	}
}

// The agent has no rules to read here, as on a host without nft.
func TestRebootOfAHolderThatDropsItsPartnersResponsesDoesNotWait(t *testing.T) {
	withCluster(t, 2, proxyPair(recommended), func(c *cluster) {
		c.inject(c.d1, edit.CannotRead)
		time.Sleep(settleTime)

		began := time.Now()
		c.d1.evacuate(forReboot)
		if took := time.Since(began); took > 10*time.Second {
			c.t.Errorf("the reboot waited for %s", took)
		}
	})
}
