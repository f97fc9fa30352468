package main

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func TestPairedTrialsMustAgreeOnAWinner(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		ours, theirs []float64
		winner       string
	}{
		"wins":     {[]float64{1, 2, 3}, []float64{2, 3, 4}, bench.Agent},
		"losses":   {[]float64{2, 3, 4}, []float64{1, 2, 3}, keepalived},
		"one loss": {[]float64{1, 1, 3}, []float64{2, 2, 2}, ""},
		"too few":  {[]float64{1, 1}, []float64{2, 2}, ""},
	} {
		report := bench.Report{Part: paired[0]}
		report.Add("crash: outage", bench.Seconds, bench.Bound{}, bench.Ours(c.ours...), bench.Peer(keepalived, c.theirs...))

		if got := publishable(report)[0].winner(); got != c.winner {
			t.Errorf("%s: the winner is %q, want %q", name, got, c.winner)
		}
	}
}
