package sim

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	takeoverHook = `notify = { restart = { command = ["/run/scripts/restart"], states = ["active"], timeout = "30s" } }`
	// never is the duration of a restart that fails.
	never = 24 * time.Hour
)

// hookSetup is a column of the sweep.
type hookSetup struct {
	name, attributes string
	// waits means that the hook ends only when the proxy listens again.
	waits bool
}

var hookSetups = []hookSetup{
	{"waits,yield_on", recommended + takeoverHook, true},
	{"waits,plain", takeoverHook, true},
	{"returns,yield_on", recommended + takeoverHook, false},
	{"returns,plain", takeoverHook, false},
}

// restartsIn makes a director's hook restart its proxy. A restart during another one starts over.
func (s hookSetup) restartsIn(d *director, takes time.Duration) { s.failsFor(d, takes, refuses) }

// symptom is how a proxy fails.
type symptom func(d *director, fails bool)

func refuses(d *director, fails bool)    { _ = d.SetFault(edit.ProxyDies, fails) } // it never fails
func returns5xx(d *director, fails bool) { _ = d.SetFault(edit.ProxySick, fails) } // it never fails
func stalls(d *director, fails bool)     { d.stalls.Store(fails) }

// failsFor makes a director's proxy fail for some time after each run of its hook.
func (s hookSetup) failsFor(d *director, takes time.Duration, fail symptom) {
	var restarts atomic.Int32
	d.program.Store(new(func(ctx context.Context) {
		own := restarts.Add(1)
		fail(d, true)
		time.AfterFunc(takes, func() {
			if restarts.Load() == own {
				fail(d, false)
			}
		})

		if s.waits {
			_ = pause(ctx, min(takes, 30*time.Second)) // a timeout leaves the restart running
		}
	}))
}

// incidents make the directors take over in different orders, and at different points of each other's restart.
var incidents = []struct {
	name  string
	begin func(*cluster)
}{
	{"link down for 8 s", func(c *cluster) { c.injectFor(c.d1, edit.Unplug, 8*time.Second) }},
	{"link down for 60 s", func(c *cluster) { c.injectFor(c.d1, edit.Unplug, time.Minute) }},
	{"proxy down for 4 s", func(c *cluster) { c.injectFor(c.d1, edit.ProxyDies, 4*time.Second) }},
	{"failback", (*cluster).beginFailback},
}

// beginFailback lets d1 be the first to run its hook.
func (c *cluster) beginFailback() {
	program := c.d2.program.Swap(nil)
	c.injectFor(c.d1, edit.Unplug, settleTime)
	time.Sleep(settleTime)
	c.d2.program.Store(program)
}

func TestPairSettlesAfterAnyRestart(t *testing.T) {
	testmark.Long(t)

	for i, incident := range incidents {
		for j, setup := range hookSetups {
			for k, takes := range []float64{0, 2, 4, 4.9, 5.2, 7, 10, 15, 20, 25} {
				t.Run(fmt.Sprintf("%s/%s/%gs", incident.name, setup.name, takes), func(t *testing.T) {
					// This sample has every duration once with each setup, and once with each incident.
					if (j+k)%len(incidents) != i {
						testmark.Full(t, "TestPairSettlesAfterAnyRestart")
					}

					withCluster(t, 2, proxyPair(setup.attributes), func(c *cluster) {
						setup.restartsIn(c.d1, seconds(takes))
						setup.restartsIn(c.d2, seconds(takes))
						incident.begin(c)

						// If d1 preempts just before d2 is late, nothing shows yet that a move does not help.
						takeovers := 4
						if incident.name == "failback" && setup.waits && takes > 5 && takes < 10 {
							takeovers = 5
						}
						c.wantToSettle(seconds(takes), takeovers)
					})
				})
			}
		}
	}
}

// A proxy that listens again does not count as healthy yet, and must not get the VIP in between.
func TestPairWithASlowCheckSettles(t *testing.T) {
	setup := hookSetups[0]
	withCluster(t, 2, proxyPair(setup.attributes, "fall = 2", "fall = 2\nrise = 3\ninterval = \"3s\""), func(c *cluster) {
		setup.restartsIn(c.d1, 25*time.Second)
		setup.restartsIn(c.d2, 25*time.Second)
		c.beginFailback()
		c.wantToSettle(25*time.Second, 4)
	})
}

// checkedByProgram is a pair whose check shows only an exit status.
func checkedByProgram(attributes string) service {
	return proxyPair(attributes, "tcp  = { port = 80 }", `command = ["/run/scripts/wget", "-qO-", "http://127.0.0.1/healthz"]`)
}

func TestPairSettlesHoweverTheRestartShows(t *testing.T) {
	testmark.Long(t)

	for _, tt := range []struct {
		name      string
		fail      symptom
		both      bool
		noAPI     bool
		takeovers int
	}{
		{name: "exit status on one host", fail: refuses, takeovers: 5},
		{name: "server error on one host", fail: returns5xx, takeovers: 5},
		{name: "server error on both", fail: returns5xx, both: true, takeovers: 4},
		{name: "timeouts on both", fail: stalls, both: true, takeovers: 4},
		{name: "exit status on both, without the API", fail: refuses, both: true, noAPI: true, takeovers: 7},
	} {
		for _, setup := range []hookSetup{hookSetups[0], hookSetups[3]} {
			for _, takes := range []time.Duration{10 * time.Second, 25 * time.Second} {
				t.Run(fmt.Sprintf("%s/%s/%s", tt.name, setup.name, takes), func(t *testing.T) {
					withCluster(t, 2, checkedByProgram(setup.attributes), func(c *cluster) {
						setup.failsFor(c.d1, takes, tt.fail)
						if tt.both {
							setup.failsFor(c.d2, takes, tt.fail)
						}
						if tt.noAPI {
							c.inject(c.d1, edit.Unreadable)
							c.inject(c.d2, edit.Unreadable)
						}

						c.beginFailback()
						c.wantToSettle(takes, tt.takeovers)
					})
				})
			}
		}
	}
}

// A move helps in all of these, so no failure may get more than the usual grace.
func TestFailuresOnOneHostEarnNoLongGrace(t *testing.T) {
	testmark.Long(t)

	for name, tt := range map[string]struct {
		service  service
		fail     symptom
		failures int
	}{
		"proxy crashes twice":            {proxyPair(recommended + takeoverHook), refuses, 2},
		"role is lost twice":             {checkedByProgram(takeoverHook), returns5xx, 2},
		"proxy stalls under its traffic": {proxyPair(recommended + takeoverHook), stalls, 6},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, 2, tt.service, func(c *cluster) {
				hookSetup{}.failsFor(c.d1, 12*time.Second, tt.fail)
				fail := *c.d1.program.Load()
				before := c.d1.programRuns.Load()
				runs := func() int { return int(c.d1.programRuns.Load() - before) }
				c.d1.program.Store(new(func(ctx context.Context) {
					if runs() <= tt.failures {
						fail(ctx)
					}
				}))

				c.beginFailback()
				var got cost
				for range 10 {
					got.outage += c.measure(3 * time.Minute).outage
					c.call(c.d1, http.MethodDelete, "/failover", "") // a takeover that was undone is not repeated by itself
				}
				c.t.Log(got.outage)
				if most := time.Duration(tt.failures) * 7 * time.Second; runs() <= tt.failures || got.outage > most {
					c.t.Errorf("after %d takeovers by d1; want %d, and at most %s down", runs(), tt.failures+1, most)
				}
			})
		})
	}
}

func TestLateReturnOnAThirdDirectorEarnsNoLongGrace(t *testing.T) {
	testmark.Long(t)
	trio := proxyPair(takeoverHook, "d2 = { priority = 100 }", "d2 = { priority = 100 }, d3 = { priority = 95 }")
	trio.trio = edit.ProxyTrio

	withCluster(t, 3, trio, func(c *cluster) {
		hookSetup{}.restartsIn(c.directors[2], 12*time.Second)
		c.injectFor(c.d1, edit.Unplug, time.Minute)
		c.injectFor(c.d2, edit.Unplug, time.Minute)
		time.Sleep(3 * time.Minute)

		// d2 takes over on time before each attempt of d1.
		hookSetup{}.failsFor(c.d1, 12*time.Second, stalls)
		c.beginFailback()
		got := c.measure(2 * time.Minute)
		if attempts := time.Duration(got.takeovers+1) / 2; attempts < 2 || got.outage > attempts*7*time.Second {
			c.t.Errorf("%s; want several attempts of at most 7 s", got)
		}
	})
}

func (c *cluster) wantToSettle(restart time.Duration, takeovers int) {
	got := c.measure(5 * time.Minute)
	// A holder that resigns in vain runs its hook again, although the VIP has not moved.
	got.takeovers = max(got.takeovers, int(c.d1.programRuns.Load()+c.d2.programRuns.Load()))
	c.t.Log(got)

	// Apart from the first failure and one failed check, only the restarts may cost time.
	if most := 8*time.Second + time.Duration(got.takeovers)*restart; got.takeovers == 0 || got.takeovers > takeovers || got.outage > most {
		c.t.Errorf("want 1 to %d takeovers, and at most %s down", takeovers, most)
	}
	if later := c.measure(30 * time.Minute); later != (cost{}) {
		c.t.Errorf("in the next 30 minutes: %s", later)
	}
}

// A service that was not seen to return late gets no longer grace, however often it fails.
func TestDeadProxyLosesTheVIPOnTime(t *testing.T) {
	testmark.Long(t)

	diesAfter := func(delay time.Duration) func(hookSetup, *director) {
		return func(_ hookSetup, d *director) {
			d.program.Store(new(func(context.Context) {
				time.AfterFunc(delay, func() { _ = d.SetFault(edit.ProxyDies, true) }) // it never fails
			}))
		}
	}

	for _, failure := range []struct {
		name    string
		prepare func(hookSetup, *director)
		most    time.Duration
	}{
		{"restart fails", func(s hookSetup, d *director) { s.restartsIn(d, never) }, 6 * time.Second},
		{"dies 1 s after a hook that logs", diesAfter(time.Second), 5 * time.Second},
		{"dies 4 s after a hook that logs", diesAfter(4 * time.Second), 3 * time.Second},
	} {
		for _, setup := range hookSetups {
			t.Run(failure.name+"/"+setup.name, func(t *testing.T) {
				withCluster(t, 2, proxyPair(setup.attributes), func(c *cluster) {
					failure.prepare(setup, c.d1)
					c.beginFailback()

					for range 2 {
						got := c.measure(3 * time.Minute)
						c.t.Log(got)
						if got.takeovers != 2 || got.outage > failure.most {
							c.t.Errorf("want 2 takeovers, and at most %s down", failure.most)
						}

						c.must(c.d1.SetFault(edit.ProxyDies, false))
						c.call(c.d1, http.MethodDelete, "/failover", "")
					}
				})
			})
		}
	}
}

func TestPossibleRoleCheckGetsNoLongGraceAndNamesTheHook(t *testing.T) {
	setup := hookSetups[1]
	program := `command = ["/run/scripts/wget", "-qO-", "http://127.0.0.1/"]`

	withCluster(t, 2, proxyPair(setup.attributes, "tcp  = { port = 80 }", program, "weight = -60", ""), func(c *cluster) {
		setup.restartsIn(c.d1, 10*time.Second)
		c.beginFailback()

		// Only the first attempt of d1 has a grace. The others last as long as fall.
		got := c.measure(2 * time.Minute)
		c.t.Log(got)
		if attempts := time.Duration(got.takeovers+1) / 2; got.outage > 4*time.Second+attempts*2500*time.Millisecond {
			c.t.Error("the grace prolongs every attempt")
		}

		_, status, err := c.d1.Call(c.t.Context(), model.Admin, http.MethodGet, "/v1/status", "", nil)
		if err != nil || !strings.Contains(status, "restart_too_slow") || !strings.Contains(status, "hook vrrp_instance/web/restart") {
			c.t.Errorf("no warning names the hook: %v %s", err, status)
		}
	})
}

func TestOnlyAWorkingHolderIsKeptWhileTheBackupHookRuns(t *testing.T) {
	const hooks = `notify = { all = { command = ["/run/scripts/notify"], states = ["active", "backup"], timeout = "2m" } }`

	for name, end := range map[string]func(*cluster){
		"the hook exits":   func(*cluster) { time.Sleep(time.Minute) },
		"the holder fails": func(c *cluster) { c.inject(c.d2, edit.ProxyDies); time.Sleep(3 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, 2, proxyPair(hooks), func(c *cluster) {
				c.d1.program.Store(new(func(ctx context.Context) { _ = pause(ctx, 100*time.Second) }))
				c.beginFailback()
				time.Sleep(time.Minute)
				during := c.holder()

				end(c)
				if after := c.holder(); during != "d2" || after != "d1" {
					c.t.Errorf("the holder is %s and then %s, want d2 and d1", during, after)
				}
			})
		})
	}
}
