package realtime

import (
	"sync/atomic"
	"time"
)

// latenessBounds are the upper bounds of the histogram's buckets. A thread on an idle core is in the lowest one. An
// advert in the highest one makes other routers take over, whatever the interval.
func latenessBounds() [numLatenessBounds]time.Duration {
	return [...]time.Duration{
		20 * time.Microsecond, 50 * time.Microsecond, 100 * time.Microsecond, 250 * time.Microsecond,
		time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond, 10 * time.Millisecond,
		25 * time.Millisecond, 100 * time.Millisecond, time.Second,
	}
}

const numLatenessBounds = 11

// Histogram counts how late adverts were sent. The event loop writes it without a lock and without allocating; any
// goroutine may read it.
type Histogram struct {
	// The last count is for everything above the highest bound.
	counts [numLatenessBounds + 1]atomic.Uint64
	sum    atomic.Int64 // nanoseconds
}

// Observe counts one advert.
func (h *Histogram) Observe(late time.Duration) {
	bucket := numLatenessBounds
	for i, bound := range latenessBounds() {
		if late <= bound {
			bucket = i
			break
		}
	}
	h.counts[bucket].Add(1)
	h.sum.Add(int64(late))
}

// Lateness is a histogram of how late adverts of all instances were sent.
type Lateness struct {
	Count uint64
	Sum   time.Duration
	// Buckets has the cumulative counts by upper bound, as Prometheus does.
	Buckets map[time.Duration]uint64
}

// Snapshot returns the current counts.
func (h *Histogram) Snapshot() Lateness {
	s := Lateness{Sum: time.Duration(h.sum.Load()), Buckets: make(map[time.Duration]uint64, numLatenessBounds)}
	for i, bound := range latenessBounds() {
		s.Count += h.counts[i].Load()
		s.Buckets[bound] = s.Count
	}
	s.Count += h.counts[numLatenessBounds].Load()
	return s
}
