package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func costReport(ours, theirs, missedChecks float64) bench.Report {
	report := bench.Report{Part: "vrrp-vip"}
	report.Add("protected VIP, active: CPU", bench.Core, bench.Bound{}, bench.Ours(ours), bench.Peer(keepalived, theirs))
	report.AddControl("  missed checks", bench.Number, 3, bench.Ours(missedChecks), bench.Peer(keepalived, 0))
	return report
}

func TestSentencesClaimOnlyWhatRepeats(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		runs []bench.Report
		want string
		won  bool
	}{
		"cheaper":        {repeated(costReport(0.002, 0.01, 0)), "0.20 times keepalived's (0.200 % vs. 1 % of a core)", true},
		"dearer":         {repeated(costReport(0.03, 0.01, 0)), "3.0 times keepalived's (3 % vs. 1 % of a core)", false},
		"one run":        {[]bench.Report{costReport(0.002, 0.01, 0)}, "[withheld]", false},
		"failed control": {repeated(costReport(0.002, 0.01, 30)), "[withheld]", false},
	} {
		r := resultsOf(t, c.runs...)
		rows := r.matching(": CPU", "vrrp-vip")
		if got, won := multiple(rows), r.won(rows); !strings.HasPrefix(got, c.want) || won != c.won {
			t.Errorf("%s: got %q and won = %t, want %q and %t", name, got, won, c.want, c.won)
		}
	}
}

func TestReadmeShowsAWinOfKeepalived(t *testing.T) {
	t.Parallel()
	_, table, _ := strings.Cut(read(t, publishedPaths(root).readme), "| lvs-agent | keepalived |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	if !strings.Contains(table+"\n", "** |\n") {
		t.Errorf("keepalived wins no row: choose another in readme.md.tmpl\n%s", table)
	}
}

func TestPagesRenderWithoutAgreeingRunsOrWins(t *testing.T) {
	t.Parallel()
	r, err := readResults(filepath.Join(root, bench.PublishedDir))
	if err != nil {
		t.Fatal(err)
	}
	for part, report := range r.reports {
		report.Earlier = nil
		for _, line := range report.Lines {
			for i := range line.Of {
				line.Of[i].Values = []float64{1}
			}
		}
		r.reports[part] = report
	}

	out := publishedPaths(root)
	files, err := render(r, out)
	if err != nil {
		t.Fatal(err)
	}
	if readme := files[out.readme]; strings.Contains(readme, "dead proxy sooner") || !strings.Contains(readme, "[withheld]") {
		t.Errorf("the README claims what the results do not support:\n%s", readme)
	}
	if page := files[out.page]; strings.Contains(page, "---|\n\n") {
		t.Errorf("the guide has an empty table:\n%s", page)
	}
}
