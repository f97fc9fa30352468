package check

import (
	"errors"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// afterTakeover runs a test half a second after the first round of the script "proxy", when a hook has just ended.
func afterTakeover(t *testing.T, interval time.Duration, fall int, test func(bench)) {
	t.Helper()
	d := scripted(cluster(), "proxy")
	script := d.CheckScripts["proxy"]
	script.Interval, script.Fall = spec.Duration(interval), fall
	d.CheckScripts["proxy"] = script

	onBench(t, tracking(d, "proxy"), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.runHook()
		test(b)
	})
}

func (b bench) runHook()   { b.ExpectRestart([]string{"proxy"}, time.Now().Add(5*time.Second))() }
func (b bench) stopProxy() { b.prober.set("/proxy", errors.New("stopped")) }

func TestRestartByAHookIsShownButIsNoFailure(t *testing.T) {
	t.Parallel()
	afterTakeover(t, time.Second, 1, func(b bench) {
		b.stopProxy()
		b.pass(4 * time.Second)
		if state := b.ScriptState("proxy"); !state.Passing || !state.Inconclusive || !b.Restarting("proxy") {
			b.t.Errorf("during the restart: %+v", state)
		}

		b.prober.set("/proxy", nil)
		b.pass(time.Second)
		if status := b.Scripts()["proxy"]; !status.Passing || status.Inconclusive || status.Check.Flaps > 0 {
			b.t.Errorf("after the restart: %+v", status)
		}
	})
}

func TestServiceThatStaysDownFailsOnTime(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		interval   time.Duration
		fall       int
		failsAfter time.Duration
	}{
		"at the deadline":               {interval: time.Second, fall: 3, failsAfter: 5 * time.Second},
		"before the next regular round": {interval: 4 * time.Second, fall: 1, failsAfter: 5 * time.Second},
		"not before fall":               {interval: 4 * time.Second, fall: 2, failsAfter: 7500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			afterTakeover(t, tt.interval, tt.fall, func(b bench) {
				b.stopProxy()
				b.pass(tt.failsAfter - 200*time.Millisecond)
				b.wantScript("proxy", spec.Healthy)

				b.runHook() // of another instance
				b.pass(400 * time.Millisecond)
				b.wantScript("proxy", spec.Unhealthy)
			})
		})
	}
}

func TestGraceEndsEarlyIfTheHookRestartsNothing(t *testing.T) {
	t.Parallel()
	afterTakeover(t, time.Second, 1, func(b bench) {
		b.pass(3 * time.Second)
		b.stopProxy()
		b.pass(time.Second)
		b.wantScript("proxy", spec.Unhealthy)
	})
}
