package checkresult

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
)

type status = spec.RealServerStatus

var (
	ended = time.Unix(1, 0)

	waiting    = status{Check: &spec.CheckFacts{}}
	working    = status{Check: &spec.CheckFacts{At: ended, Passed: true}}
	broken     = status{Check: &spec.CheckFacts{At: ended, Reason: "status 404"}}
	replica    = status{Check: &spec.CheckFacts{At: ended, Standby: true, Reason: "replica"}}
	oldPass    = status{Check: &spec.CheckFacts{At: ended, Passed: true, Outdated: true}}
	oldFailure = status{Check: &spec.CheckFacts{At: ended, Reason: "status 500", Outdated: true}}
	paused     = status{Check: waiting.Check, RealServerState: spec.RealServerState{CheckPhase: spec.CheckPaused}}
	drained    = status{Check: broken.Check, RealServerState: spec.RealServerState{Drain: &spec.DrainState{}}}
	noCheck    = status{RealServerState: spec.RealServerState{Healthy: true}}
)

// apply writes real servers of the service web to d1 and d2.
type apply struct {
	reporter  Reporter
	cluster   *cluster.Cluster
	directors []*clusterstub.Director
}

func newApply(t *testing.T) *apply {
	t.Helper()
	a := &apply{}
	a.cluster, a.directors = clusterstub.New(t, &spec.Snapshot{}, &spec.Snapshot{})
	return a
}

// write returns the warnings about a server whose status on d1 and d2 changes 100 ms after the write.
func (a *apply) write(ctx context.Context, address string, first status, later [2]status) (text string) {
	resultsOf := func(s status) Results { return ofServers("web", map[string]status{address: s}) }
	written := time.Now()

	for _, warning := range a.reporter.Report(ctx, Write{
		Object:    spec.KindRealServer.Named("web/" + address),
		Directors: slices.Collect(maps.Values(a.cluster.Directors)),
		Responses: map[string]Results{"d1": resultsOf(first), "d2": resultsOf(first)},
		Read: func(_ context.Context, d *cluster.Director) (Results, error) {
			if time.Since(written) < 100*time.Millisecond {
				return resultsOf(first), nil
			}
			return resultsOf(map[string]status{"d1": later[0], "d2": later[1]}[d.Name]), nil
		},
	}) {
		text += warning.Detail()
	}
	return text
}

func TestWarnsOfACheckThatPassesNowhere(t *testing.T) {
	t.Parallel()

	type test struct {
		first status
		later [2]status
		want  string
	}
	clusterstub.Run(t, map[string]test{
		"passes":              {waiting, [2]status{working, working}, ""},
		"passes on one":       {waiting, [2]status{broken, working}, ""},
		"replica":             {waiting, [2]status{replica, replica}, ""},
		"in maintenance":      {drained, [2]status{drained, drained}, ""},
		"no check":            {noCheck, [2]status{noCheck, noCheck}, ""},
		"corrected":           {oldFailure, [2]status{working, working}, ""},
		"fails":               {waiting, [2]status{broken, broken}, "web/a passes on no director. On d1: status 404"},
		"mistyped":            {oldPass, [2]status{broken, broken}, "status 404"},
		"only one checks":     {waiting, [2]status{paused, broken}, "On d2: status 404"},
		"only one has failed": {waiting, [2]status{waiting, broken}, "On d2: status 404"},
		"no response":         {waiting, [2]status{waiting, waiting}, "web/a has not finished"},
	}, func(t *testing.T, c test) {
		got := newApply(t).write(t.Context(), "a", c.first, c.later)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("got %q, want %q", got, c.want)
		}
	})
}

func TestWholeApplyWaitsLessThanASecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a, began := newApply(t), time.Now()

		for batch := range 20 {
			var writes sync.WaitGroup
			for i := range 10 {
				writes.Go(func() {
					got := a.write(t.Context(), fmt.Sprint(batch, i), waiting, [2]status{working, working})
					if batch < 5 && got != "" {
						t.Errorf("concurrent waits were counted separately: %s", got)
					}
				})
			}
			writes.Wait()
		}

		if took := time.Since(began); took >= time.Second {
			t.Errorf("the apply waited for %s", took)
		}
	})
}

func TestWriteThatEndsAStageReportsOnItsServers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newApply(t)
		if got := a.write(t.Context(), "typo", status{}, [2]status{}); got != "" {
			t.Errorf("a staged server has the warning %q", got)
		}

		servers := map[string]status{"typo": broken, "good": working}
		for _, d := range a.directors {
			clusterstub.Respond(t, d, "virtual-servers/web", spec.NewObject(spec.DefaultVirtualServer(), spec.VirtualServerStatus{RealServers: servers}))
		}
		if got := a.write(t.Context(), "good", working, [2]status{working, working}); !strings.Contains(got, "web/typo passes on no") {
			t.Errorf("got %q, want a warning about the staged server", got)
		}
	})
}

func TestErrorOfADeadAddressIsAwaitedBeyondTheSecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newApply(t)
		a.write(t.Context(), "slow", waiting, [2]status{waiting, waiting})

		connecting := status{Check: &spec.CheckFacts{Unresponsive: true}}
		if got := a.write(t.Context(), "dead", connecting, [2]status{broken, broken}); !strings.Contains(got, broken.Check.Reason) {
			t.Errorf("got %q, want the check's error", got)
		}
	})
}
