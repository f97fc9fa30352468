package main

import (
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
		got := multiple(r.won(r.matching(": CPU", "vrrp-vip")))
		if won := len(r.missing) == 0; !strings.HasPrefix(got, c.want) || won != c.won {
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
