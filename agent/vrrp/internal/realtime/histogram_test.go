package realtime

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const ms = time.Millisecond

func TestLateness_BucketsAreCumulative(t *testing.T) {
	t.Parallel()
	var l Histogram
	for _, late := range []time.Duration{0, 20 * time.Microsecond, 21 * time.Microsecond, 3 * ms, 2 * time.Second} {
		l.Observe(late)
	}
	want := Lateness{Count: 5, Sum: 2*time.Second + 3*ms + 41*time.Microsecond, Buckets: map[time.Duration]uint64{
		20 * time.Microsecond: 2, 50 * time.Microsecond: 3, 100 * time.Microsecond: 3, 250 * time.Microsecond: 3,
		ms: 3, 2500 * time.Microsecond: 3, 5 * ms: 4, 10 * ms: 4, 25 * ms: 4, 100 * ms: 4, time.Second: 4,
	}}
	if diff := cmp.Diff(want, l.Snapshot()); diff != "" {
		t.Error(diff)
	}
}

func TestLateness_ObserveDoesNotAllocate(t *testing.T) {
	// Not parallel: AllocsPerRun measures the whole process.
	var l Histogram
	if allocations := testing.AllocsPerRun(1000, func() { l.Observe(3 * ms) }); allocations != 0 {
		t.Errorf("%v allocations for each advert", allocations)
	}
}
