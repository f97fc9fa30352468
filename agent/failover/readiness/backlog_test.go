package readiness

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// gateOfBusyPair returns the gate of one director. The database on d1 commits once a second, and that on d2 follows with a lag.
func gateOfBusyPair(director string, lag time.Duration, readable bool) *Gate {
	c := clusterOf([]int{100, 150}, profile{"healthy"}, profile{"healthy"})
	for _, s := range c {
		ofDatabase(spec.RoleWritable, spec.ReplicaRunning)(s)
	}
	f := factsOf(c, director)

	return newGate(Config{
		Sources: Sources{
			Self:        func(context.Context) *spec.Snapshot { return f.own },
			Others:      func(context.Context) serving.Cluster { return f.others },
			Connections: func() connsync.State { return connsync.State{} },
		},
		ExpectMove: func() time.Duration { return 0 },
		Addresses:  Candidates{Waiting: func() map[string]time.Duration { return nil }},
		Scripts: func(context.Context) ScriptStatuses {
			now := uint64(time.Now().Unix())
			all := ScriptStatuses{"d1": {"db": {Runs: now, Progress: spec.Progress{Written: map[string]uint64{"d1": now}}}}, "d2": {}}
			if readable {
				all["d2"]["db"] = spec.CheckScriptStatus{Progress: spec.Progress{Applied: map[string]uint64{"d1": now - uint64(lag.Seconds())}}}
			}

			all[self] = all[director]
			delete(all, director)
			return all
		},
	})
}

func TestAFailoverWaitsForTheEarlierWrites(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		lag, wait       time.Duration
		readable, moves bool
	}{
		"current":    {0, time.Second, true, true},
		"lagging":    {4 * time.Second, 5 * time.Second, true, true},
		"locked":     {time.Hour, successorWait, true, false},
		"unreadable": {time.Hour, 0, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			g := gateOfBusyPair("d1", c.lag, c.readable)
			reason := g.AwaitSuccessor(t.Context(), "web", rules.Failover)

			if moves, waited := reason == "", time.Since(began).Truncate(time.Second); moves != c.moves || waited != c.wait {
				t.Errorf("%s: %q after %s", name, reason, waited)
			}
			if warning := g.UncheckedLag(t.Context(), "web"); (warning == "") != c.readable {
				t.Errorf("%s: warning %q", name, warning)
			}
		})
	}
}

func TestAPreemptionWaitsForTheEarlierWrites(t *testing.T) {
	t.Parallel()

	for lag, want := range map[time.Duration]bool{2 * time.Second: true, time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			permitted := false
			g := gateOfBusyPair("d2", lag, true)
			g.Instances.Waiting = func() map[string]time.Duration { return map[string]time.Duration{"web": time.Hour} }
			g.Instances.SetReadiness = func(_, reason string) { permitted = permitted || reason == "" }

			for range 30 {
				time.Sleep(g.judge(t.Context()))
			}
			if permitted != want {
				t.Errorf("with a lag of %s, permitted is %t", lag, permitted)
			}
		})
	}
}

func TestEveryBackupGetsTimeToReportItsPosition(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := gateOfBusyPair("d1", 0, true)
		withSlowThird := func(ctx context.Context) ScriptStatuses {
			all := g.Scripts(ctx)
			all["d3"] = map[string]spec.CheckScriptStatus{"db": {Progress: spec.Progress{Applied: map[string]uint64{"d1": 0}}}}
			return all
		}

		var b backlog
		for second, want := range []int{2, 2, 1} {
			if got := b.lagging(t.Context(), g.facts(t.Context()), "web", withSlowThird); len(got) != want {
				t.Errorf("after %d s: %v", second, got)
			}
			time.Sleep(time.Second)
		}
	})
}
