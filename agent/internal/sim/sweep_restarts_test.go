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
func (s hookSetup) restartsIn(d *director, takes time.Duration) {
	var restarts atomic.Int32
	d.program.Store(new(func(ctx context.Context) {
		own := restarts.Add(1)
		_ = d.SetFault(edit.ProxyDies, true) // it never fails
		time.AfterFunc(takes, func() {
			if restarts.Load() == own {
				_ = d.SetFault(edit.ProxyDies, false)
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
						c.wantToSettle(seconds(takes))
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
		c.wantToSettle(25 * time.Second)
	})
}

func (c *cluster) wantToSettle(restart time.Duration) {
	got := c.measure(5 * time.Minute)
	// A holder that resigns in vain runs its hook again, although the VIP has not moved.
	got.takeovers = max(got.takeovers, int(c.d1.programRuns.Load()+c.d2.programRuns.Load()))
	c.t.Log(got)

	// Apart from the first failure and one failed check, only the restarts may cost time.
	if most := 8*time.Second + time.Duration(got.takeovers)*restart; got.takeovers == 0 || got.takeovers > 4 || got.outage > most {
		c.t.Errorf("want 1 to 4 takeovers, and at most %s down", most)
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
