package check

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// The results of a database probe. Those of a writer come from a check that selects the primary.
var (
	errFull          = probe.InconclusiveError{Reason: errors.New("too many clients"), FullPort: 5432}
	errLogin         = probe.InconclusiveError{Reason: errors.New("wrong password")}
	errWriterFull    = probe.InconclusiveError{Reason: errors.New("too many clients"), FullPort: 5432, HidesRole: true}
	errWriterLogin   = probe.InconclusiveError{Reason: errors.New("wrong password"), HidesRole: true}
	errReplica       = probe.StandbyError{Reason: errors.New("standby: the server is a replica")}
	errStopped       = probe.StoppedError{Reason: syscall.ECONNREFUSED}
	errDatabaseHangs = probe.TimeoutError{After: time.Second}
)

// databases returns a service whose servers have a database check every second, with rise 2 and fall 3.
func databases(servers ...string) spec.Desired {
	return checked(cluster(servers...), func(v *spec.HealthCheck) {
		v.Probes = spec.Probes{PostgreSQL: &spec.DatabaseCheck{User: "lvs", Password: "secret"}}
	})
}

func fenced(d spec.Desired) spec.Desired {
	d = d.Clone()
	service := d.VirtualServers["web"]
	service.OnFailure, service.DrainTimeout = spec.Remove, 0
	d.VirtualServers["web"] = service
	return d
}

func (b bench) wantHealth(server string, want spec.Health) {
	b.t.Helper()
	if got, reason := b.Server(key(server)); got != want {
		b.t.Errorf("%s is %s (%s), want %s", server, got, reason, want)
	}
}

func TestInconclusiveRoundsKeepTheLastResultAndWarn(t *testing.T) {
	t.Parallel()
	onBench(t, scripted(fenced(databases(one, two)), "db"), func(b bench) {
		b.prober.set(ofTwo, errStopped)
		b.pass(5 * time.Second)
		for _, target := range []string{ofOne, ofTwo, "/db"} {
			b.prober.set(target, errLogin)
		}
		b.pass(time.Hour)

		const reason = "the check is inconclusive, so its last result stands: wrong password"
		b.wantServer(key(one), spec.Healthy, reason)
		b.wantServer(key(two), spec.Unhealthy, reason)
		if got, want := b.ScriptState("db"), (spec.CheckScriptState{Passing: true, Inconclusive: true, Reason: reason}); got != want {
			b.t.Errorf("script: %+v, want %+v", got, want)
		}
		for _, w := range []spec.Warnings{b.Warnings("web"), b.ScriptWarnings()} {
			if len(w) != 1 || w[0].Code != spec.WarningCheckInconclusive || !strings.Contains(w[0].Message, "wrong password") {
				b.t.Errorf("warnings: %v", w)
			}
		}

		b.prober.set(ofOne, errStopped)
		b.prober.set("/db", nil)
		b.pass(3 * time.Second)
		b.wantHealth(one, spec.Unhealthy)
		if w := b.ScriptWarnings(); w != nil {
			b.t.Errorf("warnings after a pass: %v", w)
		}
	})
}

func TestInconclusiveRoundIsNeverAFirstPass(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}.Clone(), func(b bench) {
		b.prober.set(ofOne, errLogin)
		b.prober.set(ofTwo, errFull)
		b.prober.set("/db", errFull)
		b.Set(scripted(databases(one, two), "db"))
		b.pass(time.Minute)

		b.wantHealth(one, spec.Unhealthy)
		b.wantHealth(two, spec.SuspectedUnhealthy) // it stays as the table has it, which matters after a restart
		b.wantScript("db", spec.Unhealthy)
	})
}

func TestOnlyTheSameProbesInheritAResult(t *testing.T) {
	t.Parallel()
	onBench(t, databases(one), func(b bench) {
		b.pass(2 * time.Second)
		b.prober.set(ofOne, errLogin)

		b.Set(checked(databases(one), func(v *spec.HealthCheck) { v.Fall = 2 }))
		b.pass(time.Minute)
		b.wantHealth(one, spec.Healthy)

		mistyped := checked(databases(one), func(v *spec.HealthCheck) { v.PostgreSQL = &spec.DatabaseCheck{User: "lvs", Password: "sceret"} })
		if r := maps.Collect(b.TryServers(b.t.Context(), mistyped, "web"))[key(one).Address]; r.Err == nil || !r.Probed {
			b.t.Errorf("the trial of a wrong password: %+v", r)
		}
		b.Set(mistyped)
		b.pass(4 * time.Second)
		b.wantHealth(one, spec.Unhealthy)
	})
}

func TestBusyServerThatSometimesTimesOutStaysHealthy(t *testing.T) {
	t.Parallel()
	onBench(t, databases(one), func(b bench) {
		b.pass(1500 * time.Millisecond)
		for range 10 {
			b.prober.set(ofOne, errDatabaseHangs)
			b.pass(2 * time.Second)
			b.prober.set(ofOne, errFull)
			b.pass(time.Second)
		}
		if b.wantHealth(one, spec.Healthy); !b.Full(key(one)) {
			b.t.Error("it is not reported as full")
		}
	})
}

func TestKeptRoleStandsOnlyWhileNoOtherServerCanHaveBeenPromoted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// before and meanwhile are the results of the other server.
		before, meanwhile error
		want              spec.Health
	}{
		"still a replica":       {errReplica, errReplica, spec.Healthy},
		"stopped":               {errReplica, errStopped, spec.Healthy},
		"writable all along":    {nil, nil, spec.Healthy},
		"writable and full too": {nil, errWriterFull, spec.Healthy},
		"promoted":              {errReplica, nil, spec.Unhealthy},
		"back as a primary":     {errStopped, nil, spec.Unhealthy},
		"cut off":               {errReplica, errDatabaseHangs, spec.Unhealthy},
		"a full replica":        {errReplica, errWriterFull, spec.Unhealthy},
		"same broken login":     {nil, errWriterLogin, spec.Unhealthy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onBench(t, spec.Desired{}.Clone(), func(b bench) {
				b.prober.set(ofTwo, c.before)
				b.Set(fenced(databases(one, two)))
				b.pass(10 * time.Second)

				b.prober.set(ofOne, errWriterFull)
				b.prober.set(ofTwo, c.meanwhile)
				b.pass(time.Minute)

				b.wantHealth(one, c.want)
				if _, reason := b.Server(key(one)); c.want == spec.Unhealthy && !strings.Contains(reason, two) {
					b.t.Errorf("the reason does not name the other server: %s", reason)
				}
			})
		})
	}
}

func TestKeptRoleEndsWithTheFirstPassOfAPromotedServer(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}.Clone(), func(b bench) {
		b.prober.set(ofTwo, errReplica)
		b.prober.slow(ofTwo, 300*time.Millisecond)
		b.Set(fenced(databases(one, two)))
		b.pass(5 * time.Second)
		b.prober.set(ofOne, errWriterLogin)
		b.pass(5*time.Second + 100*time.Millisecond)
		b.wantHealth(one, spec.Healthy)

		b.prober.set(ofTwo, nil)
		b.pass(400 * time.Millisecond) // before the next round of the former primary
		b.wantHealth(one, spec.Unhealthy)
	})
}

func TestRoleIsNotKeptAcrossARestartOfTheServer(t *testing.T) {
	t.Parallel()
	onBench(t, databases(one), func(b bench) {
		b.pass(1500 * time.Millisecond)
		b.prober.set(ofOne, errStopped)
		b.pass(time.Second)
		b.prober.set(ofOne, errWriterLogin)
		b.pass(2 * time.Second)
		b.wantHealth(one, spec.Unhealthy)
	})
}

// runChecker runs a Checker in a synctest bubble until the test ends.
func runChecker(t *testing.T, c *Checker) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- c.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
}

func TestTrackerKeepsItsRoleByTheOtherDirectors(t *testing.T) {
	t.Parallel()
	// The other director's clock is years off, which must not matter.
	then := time.Date(2031, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		rival Rival
		// failsAfter is the number of rounds after which the script fails, or 0 if it never does. Its fall is 2.
		failsAfter int
	}{
		"standby":          {Rival{Check: spec.CheckFacts{At: then, Standby: true}}, 0},
		"long-time writer": {Rival{Healthy: true, Check: spec.CheckFacts{At: then, Changed: then.Add(-time.Hour), Passed: true}}, 0},
		"promoted":         {Rival{Healthy: true, Check: spec.CheckFacts{At: then, Changed: then, Passed: true}}, 1},
		"standby, unseen":  {Rival{Check: spec.CheckFacts{At: then, Standby: true, Inconclusive: true}}, 2},
		"unreachable":      {Rival{Unknown: "its agent cannot be queried"}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				prober, fullPorts := newFakeProber(), make(chan uint16, 10)
				checker := newChecker(prober, func(config *Config) {
					config.Jitter = evenly
					config.LocalFull = func(port uint16) { fullPorts <- port }
					config.Rivals = func(context.Context, string) []Rival { return []Rival{c.rival} }
				})
				checker.Set(scripted(cluster(), "db"))
				runChecker(t, checker)
				time.Sleep(1500 * time.Millisecond)

				prober.set("/db", errWriterFull)
				for round := 1; round <= 5; round++ {
					time.Sleep(time.Second)
					if passing, _ := checker.Script("db"); passing != (c.failsAfter == 0 || round < c.failsAfter) {
						t.Errorf("after round %d: %+v", round, checker.ScriptState("db"))
					}
				}
				if len(fullPorts) != 5 || <-fullPorts != 5432 {
					t.Error("not every round has reported the full port")
				}
			})
		})
	}
}

func TestKeptResultSurvivesAnUpgrade(t *testing.T) {
	t.Parallel()
	for name, rounds := range map[string]time.Duration{"before the peak": 0, "during the peak": 5 * time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := scripted(cluster(), "db")
			onBench(t, d, func(b bench) {
				b.pass(1500 * time.Millisecond)
				b.prober.set("/db", errWriterFull)
				b.pass(rounds)

				prober := newFakeProber()
				prober.set("/db", errWriterFull)
				next := newEvenChecker(prober)
				next.TakeOver(b.Snapshot())
				next.Set(d)
				runChecker(b.t, next)
				b.pass(time.Minute)

				if state := next.ScriptState("db"); !state.Passing || !state.Inconclusive {
					b.t.Errorf("after the upgrade: %+v", state)
				}
			})
		})
	}
}

func TestASlowQueryClosesNoSessions(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := probe.WithTimeout(t.Context(), time.Second)
		defer cancel()
		check := spec.DatabaseCheck{User: "lvs", Role: spec.RolePrimary}
		slow := probe.Network{Dial: probetest.SilentPooler(true).Dial}.Server(ctx, probe.ServerCheck{Server: key(one), PostgreSQL: &check})

		var closed atomic.Bool
		prober := newFakeProber()
		checker := newChecker(prober, func(config *Config) {
			config.Jitter = evenly
			config.LocalFull = func(uint16) { closed.Store(true) }
		})
		checker.Set(scripted(cluster(), "db"))
		runChecker(t, checker)

		for _, result := range []error{slow, nil, slow} {
			prober.set("/db", result)
			time.Sleep(maxQueryWait - 5*time.Second)
		}
		if closed.Load() {
			t.Error("the sessions of a slow database were closed")
		}

		time.Sleep(10 * time.Second)
		if !closed.Load() {
			t.Error("the sessions keep the pool exhausted")
		}
	})
}

func TestOnlyALastingSilenceOfSystemdIsAWarning(t *testing.T) {
	t.Parallel()
	onBench(t, scripted(databases(one), "unit"), func(b bench) {
		b.pass(5 * time.Second)
		b.prober.set("/unit", probe.InconclusiveError{Reason: errors.New("systemd cannot be queried"), Unit: spec.UnitRunning})

		for _, want := range []int{0, 1} {
			b.pass(2 * reloadTime / 3)
			if state, warnings := b.ScriptState("unit"), b.ScriptWarnings(); state.Unit != spec.UnitRunning || len(warnings) != want {
				b.t.Errorf("%+v with the warnings %v, want %d", state, warnings, want)
			}
		}
	})
}
