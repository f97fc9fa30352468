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

func (b bench) runHook() { b.runNamedHook("restart") }

func (b bench) runNamedHook(name string) { b.BeginRestart(restartBy(name))() }

func restartBy(hook string) Restart {
	return Restart{
		Hook:          spec.HookID{Name: hook},
		Scripts:       []string{"proxy"},
		Deadline:      time.Now().Add(5 * time.Second),
		LateElsewhere: func() (late, known bool) { return false, true },
	}
}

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

func TestNextGraceFollowsFromTheLastRestart(t *testing.T) {
	t.Parallel()
	downFor := func(seconds ...time.Duration) func(bench) {
		return func(b bench) {
			for _, s := range seconds {
				b.runHook()
				b.stopProxy()
				b.pass(s * time.Second)
				b.prober.set("/proxy", nil)
				b.pass(10 * time.Second)
			}
		}
	}
	flapsAfterOneHook := func(b bench) {
		hookEnded := b.BeginRestart(restartBy("restart"))
		for range 2 {
			b.stopProxy()
			b.pass(6 * time.Second)
			b.prober.set("/proxy", nil)
			b.pass(2 * time.Second)
		}
		hookEnded()
		b.pass(10 * time.Second)
	}
	isRetaken := func(b bench) {
		b.runHook()
		b.stopProxy()
		b.pass(8 * time.Second)
		downFor(4)(b)
	}
	role := []string{"proxy"}

	for name, tt := range map[string]struct {
		history       func(bench)
		mayCheckRole  []string
		lateElsewhere bool
		unreadable    bool // the predecessor
		grace         time.Duration
		warns         bool
	}{
		"on time":                        {history: downFor(4), grace: 5 * time.Second},
		"on time, late elsewhere":        {history: downFor(4), lateElsewhere: true, grace: 5 * time.Second},
		"late":                           {history: downFor(6), grace: 5 * time.Second},
		"late here and elsewhere":        {history: downFor(6), lateElsewhere: true, grace: longGrace},
		"late twice":                     {history: downFor(6, 29), grace: longGrace},
		"late three times":               {history: downFor(6, 6, 29), grace: longGrace},
		"late twice after one hook":      {history: flapsAfterOneHook, grace: 5 * time.Second},
		"retaken from a working partner": {history: isRetaken, grace: 5 * time.Second},
		"retaken, partner unreadable":    {history: isRetaken, unreadable: true, grace: longGrace},
		"late, partner unreadable":       {history: downFor(6), unreadable: true, grace: 5 * time.Second},
		"long grace has run out":         {history: downFor(58, 6, 32), lateElsewhere: true, grace: 5 * time.Second, warns: true},
		"run out, then late":             {history: downFor(6, 6, 32, 6), grace: 5 * time.Second, warns: true},
		"run out, then on time":          {history: downFor(6, 6, 32, 4), grace: 5 * time.Second},
		"failed":                         {history: downFor(62), lateElsewhere: true, grace: 5 * time.Second},
		"late twice, then on time":       {history: downFor(6, 6, 4), grace: 5 * time.Second},
		"late, on time and late":         {history: downFor(6, 4, 6), grace: 5 * time.Second},
		"late twice, then failed":        {history: downFor(6, 6, 62), grace: 5 * time.Second},
		"late twice an hour ago":         {history: func(b bench) { downFor(6, 6)(b); b.pass(time.Hour) }, grace: longGrace},
		"late twice, other hook":         {history: func(b bench) { downFor(6, 6)(b); b.runNamedHook("log"); b.pass(time.Minute) }, grace: longGrace},
		"role, late elsewhere too":       {history: downFor(6, 6), mayCheckRole: role, lateElsewhere: true},
		"role, on time":                  {history: downFor(4), mayCheckRole: role, grace: 5 * time.Second},
		"role, late":                     {history: downFor(6), mayCheckRole: role},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			afterTakeover(t, time.Second, 1, func(b bench) {
				tt.history(b)
				if warnings := b.ScriptWarnings(); (len(warnings) > 0) != tt.warns {
					b.t.Errorf("warnings: %v", warnings)
				}

				next := restartBy("restart")
				next.MayCheckRole, next.LateElsewhere = tt.mayCheckRole, func() (bool, bool) { return tt.lateElsewhere, !tt.unreadable }
				b.BeginRestart(next)()
				b.stopProxy()
				b.pass(tt.grace - 100*time.Millisecond)
				b.wantScript("proxy", spec.Healthy)
				b.pass(1100 * time.Millisecond)
				b.wantScript("proxy", spec.Unhealthy)
			})
		})
	}
}

func TestOnlyPromptFailuresEarnTheLongGrace(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		timeout, failsAfter time.Duration
		wantLong            bool
	}{
		"just short of a stall":       {timeout: 2 * time.Second, failsAfter: 490 * time.Millisecond, wantLong: true},
		"a stall":                     {timeout: 2 * time.Second, failsAfter: 510 * time.Millisecond},
		"under half of short timeout": {timeout: 400 * time.Millisecond, failsAfter: 190 * time.Millisecond, wantLong: true},
		"over half of short timeout":  {timeout: 400 * time.Millisecond, failsAfter: 210 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := scripted(cluster(), "proxy")
			script := d.CheckScripts["proxy"]
			script.Interval, script.Timeout, script.Fall = spec.Duration(2*time.Second), spec.Duration(tt.timeout), 1
			d.CheckScripts["proxy"] = script

			onBench(t, tracking(d, "proxy"), func(b bench) {
				b.prober.slow("/proxy", tt.failsAfter)
				b.pass(5 * time.Second)

				// The service is late after two takeovers.
				for range 2 {
					b.runHook()
					b.stopProxy()
					b.pass(10 * time.Second)
					b.prober.set("/proxy", nil)
					b.pass(10 * time.Second)
				}

				b.runHook()
				if got := b.InLongGrace("proxy"); got != tt.wantLong {
					b.t.Errorf("long grace: %t, want %t", got, tt.wantLong)
				}
			})
		})
	}
}
