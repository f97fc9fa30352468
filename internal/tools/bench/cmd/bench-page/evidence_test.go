package main

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// repeated returns enough identical runs to publish a report.
func repeated(report bench.Report) (runs []bench.Report) {
	for i := range bench.Runs {
		report.At = time.Unix(int64(i), 0)
		runs = append(runs, report)
	}
	return runs
}

func TestComparisonNeedsPassedControlsAndAgreeingRuns(t *testing.T) {
	t.Parallel()
	const part = "vrrp-cpu"
	type run struct {
		ours, ourControl, theirControl float64
		version                        string
	}
	win, tie, loss := run{ours: 1}, run{ours: 770}, run{ours: 900}
	for name, c := range map[string]struct {
		runs   []run // oldest first
		reason string
	}{
		"wins":                {runs: []run{win, win, win}},
		"losses":              {runs: []run{loss, loss, loss}},
		"ties":                {runs: []run{tie, tie, tie}},
		"superseded loss":     {runs: []run{loss, win, win, win}},
		"one loss":            {[]run{loss, win, win}, "the winner varies"},
		"one tie":             {[]run{win, tie, win}, "the winner varies"},
		"older version":       {[]run{{ours: 1, version: "0.8.0"}, win, win}, "only 2 of 3 runs"},
		"too few":             {[]run{win, win}, "only 2 of 3 runs"},
		"peer failed earlier": {[]run{{ours: 1, theirControl: 121}, win, win}, "failed the control (transitions: 121)"},
		"agent failed":        {[]run{win, win, {ours: 1, ourControl: 1}}, "lvs-agent failed the control"},
	} {
		for _, peer := range []string{keepalived, "FRR"} {
			var reports []bench.Report
			for i, run := range c.runs {
				report := bench.Report{Part: part, At: time.Unix(int64(i), 0)}
				report.Machine.Versions = map[string]string{bench.Agent: run.version}
				report.AddControl("another workload, idle: transitions", bench.Number, 1, bench.Ours(0), bench.Peer(peer, 5))
				report.AddControl("pair, idle: transitions", bench.Number, 1, bench.Ours(run.ourControl), bench.Peer(peer, run.theirControl))
				report.Add("pair, busy: gap", bench.Seconds, bench.Bound{Regression: bench.TimeRegression}, bench.Ours(run.ours), bench.Peer(peer, 777))
				reports = append(reports, report)
			}
			r := resultsOf(t, reports...)
			rows := r.matching("busy", part)
			published := map[string]bool{
				"table": strings.Contains(r.table(part), "777 s"), "matrix": strings.Contains(r.matrix(part), "777 s"),
				"chart": strings.Contains(chart("", rows).SVG(), "777 s"), "ratios": strings.Contains(ratios(rows), "×"),
			}
			if peer == keepalived {
				published["headlines"] = strings.Contains(headlines(rows), "| pair")
			}
			for view, got := range published {
				if got != (c.reason == "") {
					t.Errorf("%s, %s: published in %s = %t", name, peer, view, got)
				}
			}
			if got := r.withheldTable(); !strings.Contains(got, c.reason) {
				t.Errorf("%s, %s: want the reason %q in\n%s", name, peer, c.reason, got)
			}
		}
	}
}

func TestHeadlinesShowBothPrograms(t *testing.T) {
	t.Parallel()
	report := bench.Report{Part: "check-tcp"}
	report.Add("many checks: CPU", bench.Core, bench.Bound{}, bench.Ours(1))
	if got := headlines(resultsOf(t, repeated(report)...).rows(report.Part)); strings.Contains(got, "| many checks") {
		t.Errorf("a row lacks keepalived:\n%s", got)
	}
}

func TestSmallRatioIsNotRoundedToZero(t *testing.T) {
	t.Parallel()
	report := bench.Report{Part: "vrrp-stop-1s"}
	report.Add("stop: outage", bench.Seconds, bench.Bound{}, bench.Ours(2), bench.Peer(keepalived, 600))
	if got := ratios(resultsOf(t, repeated(report)...).rows(report.Part)); !strings.Contains(got, "< 0.01 ×") {
		t.Error(got)
	}
}
