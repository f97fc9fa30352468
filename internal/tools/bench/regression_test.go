package bench

import (
	"context"
	"testing"
)

func TestMeasure_FailsOnlyOnARegression(t *testing.T) {
	for name, test := range map[string]struct {
		ours, theirs  float64
		otherWorkload bool
		want          int
	}{
		"as published":                {ours: 10, theirs: 1},
		"near the worst run":          {ours: 17, theirs: 1},
		"slower":                      {ours: 19, theirs: 1, want: StatusMissed},
		"a slower host":               {ours: 30, theirs: 2},
		"slower on a slower host":     {ours: 40, theirs: 2, want: StatusMissed},
		"a faster peer":               {ours: 10, theirs: 0.1},
		"no run of the same workload": {ours: 99, theirs: 1, otherWorkload: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := Parts{command: "a", reports: t.TempDir(), published: t.TempDir()}
			published := Report{Part: "a-b", Flags: workloadFlags()}
			if test.otherWorkload {
				published.Flags = []string{"-instances=1"}
			}
			earlier := published
			earlier.Add("idle: CPU", Core, Bound{}, Ours(12), Peer("other", 1))
			published.Add("idle: CPU", Core, Bound{}, Ours(10), Peer("other", 1))
			published.Earlier = []Report{earlier}
			if err := published.Write(p.published); err != nil {
				t.Fatal(err)
			}
			status, err := p.Measure(t.Context(), []string{"b"}, func(_ context.Context, _ string, r *Report) error {
				r.Add("idle: CPU", Core, Bound{Regression: 1.5}, Ours(test.ours), Peer("other", test.theirs))
				return nil
			})
			if err != nil || status != test.want {
				t.Errorf("status %d (%v), want %d", status, err, test.want)
			}
		})
	}
}

func TestRegressionBoundsSpanVersions(t *testing.T) {
	t.Parallel()
	bound := Bound{Regression: 1.5}
	old := runOf("0.8.0", 1, bound, 10)

	for name, published := range map[string]Report{
		"first run of the version":  old,
		"second run of the version": Merge(runOf("0.9.0", 2, bound, 8), old),
	} {
		for value, want := range map[float64]bool{14: false, 16: true} {
			r := runOf("0.9.0", 3, bound, value)
			if r.boundRegressions(published); r.missed() != want {
				t.Errorf("%s: %v against 10 misses the bound: %t, want %t", name, value, r.missed(), want)
			}
		}
	}
}
