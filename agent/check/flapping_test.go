package check

import (
	"testing"
	"time"
)

func TestRepeatedFailuresExtendFlapping(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		failures   int
		gap, lasts time.Duration
	}{
		"none":           {},
		"one restart":    {failures: 1},
		"second failure": {failures: 2, gap: 7 * time.Second, lasts: time.Minute},
		"third failure":  {failures: 3, gap: 9 * time.Minute, lasts: 2 * time.Minute},
		"crash loop":     {failures: 200, gap: time.Second, lasts: 8 * time.Minute},
		"rare failures":  {failures: 5, gap: 10 * time.Minute},
	} {
		var f flaps
		last := time.Unix(0, 0)
		for range c.failures {
			last = last.Add(c.gap)
			f = f.add(last)
		}

		stable := last.Add(c.lasts)
		if got := f.flappingUntil(last); c.lasts > 0 && !got.Equal(stable) {
			t.Errorf("%s: it is flapping for %s, want %s", name, got.Sub(last), c.lasts)
		}
		if got := f.flappingUntil(stable); !got.IsZero() {
			t.Errorf("%s: it is still flapping after %s", name, c.lasts)
		}
	}
}
