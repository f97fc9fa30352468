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
