package main

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func TestCompare_DistinguishesAChangeFromNoise(t *testing.T) {
	t.Parallel()
	rounds := func(values ...float64) (all []map[string]bench.Report) {
		for _, v := range values {
			var r bench.Report
			r.Add("one", bench.Seconds, bench.Bound{}, bench.Ours(v))
			all = append(all, map[string]bench.Report{"part": r})
		}
		return all
	}
	before := rounds(1, 1.5, 1, 2)
	for name, c := range map[string]struct {
		after   []float64
		unit    bench.Unit
		verdict string
	}{
		"slower in every round":       {[]float64{1.2, 1.7, 1.1, 2.4}, bench.Seconds, "WORSE"},
		"slower but once":             {[]float64{1.2, 1.4, 1.2, 2.4}, bench.Seconds, ""},
		"hardly slower":               {[]float64{1.01, 1.51, 1.02, 2.01}, bench.Seconds, ""},
		"quicker in every round":      {[]float64{0.8, 1.1, 0.9, 1.5}, bench.Seconds, "better"},
		"fewer requests a second":     {[]float64{0.8, 1.1, 0.9, 1.5}, bench.PerSecond, "WORSE"},
		"more requests in each round": {[]float64{1.2, 1.7, 1.1, 2.4}, bench.PerSecond, "better"},
	} {
		if got := compare("part", 0, before, rounds(c.after...)).verdict(c.unit); got != c.verdict {
			t.Errorf("%s: %q, want %q", name, got, c.verdict)
		}
	}
}
