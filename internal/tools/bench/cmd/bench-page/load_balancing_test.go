package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const balancerPart = "balancer-failures"

// balancerReport has a win, a loss and a tie, and a scenario whose control keepalived fails.
func balancerReport() bench.Report {
	report := bench.Report{Part: balancerPart}
	report.Machine.Versions = map[string]string{bench.Agent: "0.10.0", keepalived: "2.2.7"}
	add := func(what string, ours, theirs float64) {
		report.Add(what, bench.Number, bench.Bound{}, bench.Ours(ours), bench.Peer(keepalived, theirs))
	}
	control := func(theirs float64) {
		report.AddControl("  failed requests before the fault", bench.Number, 1, bench.Ours(0), bench.Peer(keepalived, theirs))
	}

	add("backend: failed requests", 10, 20)
	control(0)
	add("crash: failed requests", 30, 30)
	add("  broken connections", 5, 0)
	control(0)
	add("reboot: failed requests", 0, 777)
	control(3)
	add("configuration: lines", 40, 60)
	return report
}

// pagesWith renders the published results, with these runs of the balancer's part.
func pagesWith(t *testing.T, runs []bench.Report) (readme, guide, details string) {
	t.Helper()
	r, err := readResults(filepath.Join(root, bench.PublishedDir))
	if err != nil {
		t.Fatal(err)
	}
	r.reports[balancerPart] = resultsOf(t, runs...).reports[balancerPart]

	out := publishedPaths(root)
	files, err := render(r, out)
	if err != nil {
		t.Fatal(err)
	}
	return files[out.readme], files[out.page], files[out.details]
}

func TestLoadBalancingHasNoFiguresBeforeEnoughRuns(t *testing.T) {
	t.Parallel()
	readme, guide, details := pagesWith(t, repeated(balancerReport())[1:])
	if strings.Contains(readme, "#load-balancing") || strings.Contains(guide, "| backend |") {
		t.Error("the README or the guide has an unconfirmed comparison")
	}
	if want := "(`balancer-failures`) | backend | keepalived | only 2 of 3 runs |"; !strings.Contains(details, want) {
		t.Errorf("the details lack %q", want)
	}
}

func TestLoadBalancingShowsEveryOutcome(t *testing.T) {
	t.Parallel()
	readme, guide, details := pagesWith(t, repeated(balancerReport()))

	for _, c := range []struct{ page, want string }{
		{readme, "\n- **Load balancing needs less configuration.** An IPVS service with the defaults takes 40 instead of 60 lines.\n"},
		{readme, "the agent wins 1, keepalived wins 1, and they tie in 1 (1 withheld). Measured on lvs-agent 0.10.0 and keepalived 2.2.7.\n\n|"},
		{guide, `
| backend | failed requests | **10** | 20 |
| crash | failed requests | 30 | 30 |
| crash | broken connections | 5 | **0** |
| configuration | lines | **40** | 60 |
`},
		{guide, "No reliable comparison: reboot (failed requests).\n\n"},
		{guide, "#load-balancing) (`balancer-failures`) | broken connections | 1 | 0 | 0 |"},
		{details, "| reboot | keepalived | keepalived failed the control (failed requests before the fault: 3) |"},
		{details, "`make bench-balancer BENCH='-parts failures'`"},
	} {
		if !strings.Contains(c.page, c.want) {
			t.Errorf("want %q in:\n%s", c.want, c.page)
		}
	}
}
