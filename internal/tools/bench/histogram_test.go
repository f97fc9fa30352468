package bench

import "testing"

const earlier = `# TYPE late_seconds histogram
late_seconds_bucket{le="0.001"} 90
late_seconds_bucket{le="0.01"} 100
late_seconds_bucket{le="+Inf"} 101
late_seconds_sum 0.5
late_seconds_count 101
`

const later = `late_seconds_bucket{le="0.001"} 188
late_seconds_bucket{le="0.01"} 200
late_seconds_bucket{le="+Inf"} 201
`

func TestQuantileCoversOnlyNewObservations(t *testing.T) {
	t.Parallel()
	before, err := ReadHistogram(earlier, "late_seconds")
	if err != nil {
		t.Fatal(err)
	}
	after, err := ReadHistogram(later, "late_seconds")
	if err != nil {
		t.Fatal(err)
	}
	for share, want := range map[float64]float64{0.5: 0.001, 0.98: 0.001, 0.99: 0.01, 1: 0.01} {
		if got := after.Since(before).quantile(share); got != want {
			t.Errorf("%v of what was added are at most %v, want %v", share, got, want)
		}
	}
	if _, err := ReadHistogram(later, "other_seconds"); err == nil {
		t.Error("a histogram was found that is not there")
	}
}

func TestAddP99_BeyondTheLastBucketIsALowerBound(t *testing.T) {
	t.Parallel()
	h, err := ReadHistogram("late_bucket{le=\"2\"} 1\nlate_bucket{le=\"+Inf\"} 9\n", "late")
	if err != nil {
		t.Fatal(err)
	}
	var r Report
	r.AddP99("delay", Bound{}, h)
	if got, want := r.Lines[0].What+" "+r.Lines[0].Cell(Agent), "  p99 delay, more than 2 s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
