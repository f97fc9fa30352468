package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func reportOf(part, version string) bench.Report {
	report := bench.Report{Part: part}
	report.Machine.Versions = map[string]string{bench.Agent: version, keepalived: "2.2.7", "FRR": "8.4.4", "ipvsadm": "1.31"}
	report.Add("crash: outage", bench.Seconds, bench.Bound{}, bench.Ours(3), bench.Peer(keepalived, 2), bench.Peer("FRR", 1))
	return report
}

func TestEveryViewNamesItsVersions(t *testing.T) {
	t.Parallel()
	const a, b = "vrrp-cut-1s", "vrrp-stop-1s"
	r := resultsOf(t, slices.Concat(repeated(reportOf(a, "0.9.0")), repeated(reportOf(b, "0.8.0-dev.20270104052212+ge59c061")))...)
	const both = "Measured on lvs-agent 0.8.0-dev, lvs-agent 0.9.0"

	for view, c := range map[string]struct{ got, want string }{
		"table":           {r.table(a, b), both + ", FRR 8.4.4 and keepalived 2.2.7,"},
		"matrix":          {r.matrix(a), "Measured on lvs-agent 0.9.0, FRR 8.4.4 and keepalived 2.2.7,"},
		"ratio matrix":    {r.ratioMatrix(a, b), both},
		"headlines":       {headlines(r.rows(a)), "Measured on lvs-agent 0.9.0 and keepalived 2.2.7."},
		"ratios":          {ratios(r.rows(a, b)), both + " and keepalived 2.2.7."},
		"keepalived wins": {r.keepalivedWins(), both + " and keepalived 2.2.7."},
		"chart":           {chart("", r.rows(a)).SVG(), "Measured on lvs-agent 0.9.0."},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%s: no %q in\n%s", view, c.want, c.got)
		}
	}
}

func TestPublishedResultsHaveTheAgentsVersion(t *testing.T) {
	t.Parallel()
	r, err := readResults(filepath.Join(root, bench.PublishedDir))
	if err != nil {
		t.Fatal(err)
	}

	for part, report := range r.reports {
		if version := report.Machine.Versions[bench.Agent]; !strings.Contains(version, ".") {
			t.Errorf("%s has the version %q: measure it with make bench", part, version)
		}
	}
}
