package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const root = "../../../../.."

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// resultsOf saves each report in its own directory and reads them all back.
func resultsOf(t *testing.T, reports ...bench.Report) *results {
	t.Helper()
	var dirs []string
	for i, report := range reports {
		dirs = append(dirs, t.TempDir())
		if err := report.Write(dirs[i]); err != nil {
			t.Fatal(err)
		}
	}
	r, err := readResults(dirs...)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestTemplatesHaveNoTypedFigure(t *testing.T) {
	t.Parallel()
	partName := regexp.MustCompile(`vrrp-[a-z]+-\d+m?s`)
	figure := regexp.MustCompile(`(?i)\d|\b(two|three|four|five|six|seven|eight|nine|ten|hundred|thousand|twice|half|third|quarter)\b`)
	for line := range strings.Lines(pageTemplate + detailsTemplate + readmeTemplate + choosingTemplate) {
		if figure.MatchString(partName.ReplaceAllString(line, "")) {
			t.Errorf("typed figure: %s", line)
		}
	}
}

func TestReadmeHasNoTypedMeasurement(t *testing.T) {
	t.Parallel()
	handwritten := strings.Join(aroundBlocks(read(t, publishedPaths(root).readme)), "")
	measurement := regexp.MustCompile(`\d ?([µm]?s\b|[KMG]B|%|×)|of a core|(milli)?seconds|keepalived: \d`)
	limits := strings.NewReplacer("rolled back within 5 s", "", "reports an outage within 10 s", "") // the guarantee is no measurement
	for line := range strings.Lines(handwritten) {
		if measurement.MatchString(limits.Replace(line)) {
			t.Errorf("measurement outside the generated block: %s", line)
		}
	}
}

func TestMissingResultsAreNamedWithTheirCommand(t *testing.T) {
	t.Parallel()
	_, err := render(resultsOf(t), publishedPaths(root))
	if want := "make bench-vrrp BENCH='-parts vip'"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %s", err, want)
	}
}

func TestCaptionDescribesTheNewestReport(t *testing.T) {
	t.Parallel()
	newest := reportOf("vrrp-load", "0.9.0")
	newest.At, newest.Flags, newest.Machine.Guest = time.Unix(2, 0), []string{"-load=5m0s"}, true
	r := resultsOf(t, newest, bench.Report{Part: "vrrp-load", At: time.Unix(1, 0)})
	want := "Measured on lvs-agent 0.9.0, in the [guest](#environment), with `make bench-vrrp BENCH='-parts load -load=5m0s'`."
	if got := r.caption("vrrp-load"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEveryWinOfKeepalivedIsListed(t *testing.T) {
	t.Parallel()
	report := bench.Report{Part: "vrrp-cpu"}
	add := func(what string, unit bench.Unit, ours, theirs float64) {
		report.Add(what, unit, bench.Bound{}, bench.Ours(ours), bench.Peer(keepalived, theirs))
	}
	add("small: CPU", bench.Core, 2, 1)
	add("  transitions", bench.Number, 1, 0)
	add("  throughput", bench.PerSecond, 2, 1)
	add("  extra checks", bench.Number, 2, 1)
	add("medium: CPU", bench.Core, 1.04, 1)
	add("large: CPU", bench.Core, 1, 2)
	_, got, _ := strings.Cut(resultsOf(t, repeated(report)...).keepalivedWins(), "---|\n")
	got, _, _ = strings.Cut(got, "\n\n")
	want := "| [VRRP cost](#vrrp-cost) (`vrrp-cpu`) | CPU | 1 | 1 | 1 |\n| [VRRP cost](#vrrp-cost) (`vrrp-cpu`) | transitions | 1 | 0 | 0 |"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestRatioIsToKeepalivedOrTheOnlyPeer(t *testing.T) {
	t.Parallel()
	report := bench.Report{Part: "vrrp-cpu"}
	report.Add("a: CPU", bench.Core, bench.Bound{}, bench.Ours(3), bench.Peer(keepalived, 2), bench.Peer("FRR", 1))
	report.Add("b: time", bench.Seconds, bench.Bound{}, bench.Ours(1), bench.Peer("ipvsadm", 4))
	report.Add("c: transitions", bench.Number, bench.Bound{}, bench.Ours(1), bench.Peer(keepalived, 0))
	_, got, _ := strings.Cut(ratios(resultsOf(t, repeated(report)...).rows("vrrp-cpu")), "---|\n")
	got, _, _ = strings.Cut(got, "\n\n")
	want := "| a | CPU | 1.50 × | keepalived |\n| b | time | 0.25 × | ipvsadm |\n| c | transitions | – | keepalived |"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
