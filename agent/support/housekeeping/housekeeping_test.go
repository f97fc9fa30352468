package housekeeping

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestJobsFallDueTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := <-Next(2 * Interval)
		time.Sleep(time.Second)
		early := Next(Interval)
		time.Sleep(time.Second)
		late, slow := Next(Interval), Next(2*Interval)
		for i, job := range []struct {
			due  <-chan time.Time
			want time.Duration
		}{{early, Interval}, {late, Interval}, {slow, 2 * Interval}} {
			if got := (<-job.due).Sub(begin); got != job.want {
				t.Errorf("job %d is due after %s, want %s", i, got, job.want)
			}
		}
		if got := (<-Next(Interval)).Sub(begin); got != 3*Interval {
			t.Errorf("a job that has just run is due after %s, want %s", got, 3*Interval)
		}
	})
}

func TestSetEpochDecidesThePhase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, age := range []time.Duration{time.Second, 3 * time.Second} {
			now := time.Now()
			SetEpoch(now.Add(-age))
			if got := (<-Next(Interval)).Sub(now); got != Interval-age {
				t.Errorf("with an epoch %s ago, a job is due after %s, want %s", age, got, Interval-age)
			}
		}
	})
}
