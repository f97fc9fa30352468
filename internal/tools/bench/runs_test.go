package bench

import (
	"slices"
	"testing"
	"time"
)

func TestSavedReportKeepsTheLatestRunsOfItsWorkload(t *testing.T) {
	p := &Parts{reports: t.TempDir()}
	for _, step := range []struct {
		at    int64
		flags []string
		want  []int64
	}{
		{1, nil, []int64{1}}, {2, nil, []int64{2, 1}}, {2, nil, []int64{2, 1}}, {3, nil, []int64{3, 2, 1}}, {4, nil, []int64{4, 3, 2}},
		{5, []string{"-load=5m"}, []int64{5}},
	} {
		r := &Report{Part: "a-b", At: time.Unix(step.at, 0), Flags: step.flags}
		r.Add("idle: CPU", Core, Bound{}, Ours(1), Peer("other", 2))
		if err := p.record(*r); err != nil {
			t.Fatal(err)
		}
		saved, err := ReadReports(p.reports)
		var got []int64
		for _, run := range saved[r.Part].AllRuns() {
			got = append(got, run.At.Unix())
		}
		if err != nil || !slices.Equal(got, step.want) {
			t.Errorf("after run %d: %v, %v; want %v", step.at, got, err, step.want)
		}
	}
}

func runOf(version string, at int64, bound Bound, value float64) Report {
	r := Report{Part: "a-b", At: time.Unix(at, 0), Machine: Machine{Versions: map[string]string{Agent: version}}}
	r.Add("idle: CPU", Core, bound, Ours(value), Peer("other", 2))
	return r
}

func TestRunsOfAnotherVersionConfirmNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		bound Bound
		kept  int
	}{
		"without a regression bound": {kept: 2},
		"with a regression bound":    {Bound{Regression: TimeRegression}, 3},
	} {
		var merged Report
		for at, version := range []string{"0.8.0", "0.8.0", "0.9.0", "0.9.0"} {
			merged = Merge(runOf(version, int64(at), c.bound, 1), merged)
		}

		if kept, confirming := len(merged.AllRuns()), len(merged.RunsOfThisVersion()); kept != c.kept || confirming != 2 {
			t.Errorf("%s: %d runs are kept and %d count, want %d and 2", name, kept, confirming, c.kept)
		}
	}
}
