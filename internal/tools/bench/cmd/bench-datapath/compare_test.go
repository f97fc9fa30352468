package main

import (
	"errors"
	"testing"
	"time"
)

func TestOneDisturbedRunDoesNotChangeABaseline(t *testing.T) {
	t.Parallel()
	w := workloads[0]

	for _, runs := range [][]float64{{181_000, 108_000, 107_000}, {107_000, 108_000, 181_000}} {
		next := 0
		got, err := baseline(func() (counts, error) {
			next++
			return counts{w: runs[next-1]}, nil
		})
		if err != nil || got[w] != 108_000 {
			t.Errorf("%v: got %v, %v, want 108000", runs, got[w], err)
		}
	}
}

func TestTwoSizesSeparateTheTrafficFromPeriodicJobs(t *testing.T) {
	t.Parallel()
	w := workload{small: size{1, 100}, large: size{2, 250}}

	if got := w.perUnit(9000+100*70, 9000+500*70); got != 70 {
		t.Errorf("got %v per unit, want 70", got)
	}
}

func TestCountsBeginAtTheNextPhase(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond

	for uptime, want := range map[time.Duration]time.Duration{0: 400 * ms, 400 * ms: 0, 401 * ms: 2499 * ms, 7400 * ms: 500 * ms} {
		if got := untilPhase(uptime, 400*ms); got != want {
			t.Errorf("after %s: waits %s, want %s", uptime, got, want)
		}
	}
}

func TestBaselineFailsWithARun(t *testing.T) {
	t.Parallel()
	failure := errors.New("the guest does not become idle")
	if _, err := baseline(func() (counts, error) { return nil, failure }); !errors.Is(err, failure) {
		t.Errorf("got %v", err)
	}
}
