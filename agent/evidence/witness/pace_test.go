package witness

import (
	"testing"
	"time"
)

func TestPauseDoublesAtARateLimitAndShrinksWhileProbesPass(t *testing.T) {
	t.Parallel()
	var p pace
	now := time.Unix(0, 0)

	for i, step := range []struct {
		after   time.Duration
		limited bool
		want    time.Duration
	}{
		{0, true, 10 * time.Second},
		{time.Minute, true, 20 * time.Second},
		{time.Minute, true, 40 * time.Second},
		{time.Minute, true, 80 * time.Second},
		{2 * time.Minute, true, 80 * time.Second},
		{2 * time.Minute, false, 40 * time.Second},
		{calmTime - time.Second, false, 40 * time.Second},
		{time.Second, false, 20 * time.Second},
		{calmTime, false, 10 * time.Second},
		{calmTime, false, 0},
	} {
		now = now.Add(step.after)
		p.update(step.limited, now)
		if got := p.due.Sub(now); got != step.want {
			t.Fatalf("step %d: the next probe is due in %s, want %s", i, got, step.want)
		}
	}
}
