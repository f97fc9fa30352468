package check

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFlapsCountForAnHour(t *testing.T) {
	t.Parallel()
	begin := time.Unix(0, 0)
	var f flaps
	for i := range 6 {
		f = f.add(begin.Add(time.Duration(i) * 20 * time.Minute))
	}
	var got []int
	for _, later := range []time.Duration{100, 119, 120, 140, 160, 200} {
		got = append(got, f.recent(begin.Add(later*time.Minute)))
	}
	if diff := cmp.Diff([]int{3, 3, 2, 1, 0, 0}, got); diff != "" {
		t.Errorf("flaps in the last hour (-want +got):\n%s", diff)
	}
}

func TestFlapsAreBounded(t *testing.T) {
	t.Parallel()
	var f flaps
	for i := range 10 * maxFlaps {
		f = f.add(time.Unix(0, int64(i)))
	}
	if len(f) != maxFlaps || cap(f) > 8*maxFlaps {
		t.Errorf("%d flaps are kept, in room for %d", len(f), cap(f))
	}
}

func TestDampingDoublesThePassesNeeded(t *testing.T) {
	t.Parallel()
	var got []int
	for n := range 12 {
		got = append(got, dampedRise(2, n))
	}
	if diff := cmp.Diff([]int{2, 2, 2, 2, 4, 8, 16, 32, 64, 64, 64, 64}, got); diff != "" {
		t.Errorf("passes by flaps (-want +got):\n%s", diff)
	}
}

// flap makes the server fail until it is unhealthy, and succeed until it is healthy again. It returns how long the
// latter took.
func (b bench) flap() (out time.Duration) {
	b.t.Helper()
	b.prober.set(ofOne, errRefused)
	b.pass(3 * time.Second)
	b.wantServer(key(one), spec.Unhealthy, "connection refused")
	b.prober.set(ofOne, nil)
	for v := spec.Unhealthy; v != spec.Healthy; v, _ = b.Server(key(one)) {
		b.pass(time.Second)
		out += time.Second
	}
	return out
}

func TestFlappingServerNeedsMorePasses(t *testing.T) {
	t.Parallel()
	dampedCheck := func(v *spec.HealthCheck) { v.FlapDamping = true }
	onBench(t, checked(cluster(one), dampedCheck), func(b bench) {
		b.pass(500 * time.Millisecond)
		var got []time.Duration
		for range 6 {
			got = append(got, b.flap())
		}
		want := []time.Duration{
			2 * time.Second,
			2 * time.Second,
			2 * time.Second,
			4 * time.Second,
			8 * time.Second,
			16 * time.Second,
		}
		if diff := cmp.Diff(want, got); diff != "" {
			b.t.Errorf("passes that it took (-want +got):\n%s", diff)
		}
		b.pass(time.Hour)
		if took := b.flap(); took != 2*time.Second {
			b.t.Errorf("an hour later it took %s", took)
		}
	})
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		for range 6 {
			if took := b.flap(); took != 2*time.Second {
				b.t.Errorf("it took %s without damping", took)
			}
		}
	})
}

func TestFactsDescribeTheLastRounds(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		begin := time.Now()
		b.prober.slow(ofOne, 100*time.Millisecond) // before Set, which starts the first round
		b.Set(checked(cluster(one), func(v *spec.HealthCheck) { v.FlapDamping = true }))
		if _, ok := b.Facts(key(two)); ok {
			b.t.Error("there are facts about a server that nobody knows")
		}
		want := spec.CheckFacts{PassesNeeded: 2, Phase: spec.CheckPending}
		if got, ok := b.Facts(key(one)); !ok || got != want {
			b.t.Errorf("before the first round: %+v", got)
		}
		b.pass(500 * time.Millisecond)
		b.flap()
		b.prober.set(ofOne, errRefused)
		b.pass(time.Second)
		got, _ := b.Facts(key(one))
		want = spec.CheckFacts{
			Passed:       false,
			Reason:       "connection refused",
			At:           begin.Add(6100 * time.Millisecond),
			Latency:      spec.Duration(100 * time.Millisecond),
			Changed:      begin.Add(5100 * time.Millisecond),
			Flaps:        1,
			Failures:     4,
			PassesNeeded: 2,
			Phase:        spec.CheckRunning,
		}
		if diff := cmp.Diff(want, got); diff != "" {
			b.t.Errorf("facts (-want +got):\n%s", diff)
		}
	})
}

func TestResultIsOutdatedUntilAChangedCheckHasRun(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.prober.slow(ofOne, 100*time.Millisecond)

		b.Set(checked(cluster(one), func(v *spec.HealthCheck) { v.Interval *= 2 }))
		if got, _ := b.Facts(key(one)); !got.Outdated {
			b.t.Errorf("after the change: %+v", got)
		}

		b.pass(200 * time.Millisecond)
		if got, _ := b.Facts(key(one)); got.Outdated {
			b.t.Errorf("after the next round: %+v", got)
		}
	})
}
