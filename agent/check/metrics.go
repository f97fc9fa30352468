package check

import (
	"slices"
	"time"
)

// Metrics are the totals of all checks since New.
type Metrics struct {
	Rounds  uint64 // completed rounds
	Skipped uint64 // rounds skipped because the previous one took too long
	Stuck   uint64 // rounds that did not end at their timeout
	// LocalErrors counts the rounds that could not run for lack of a resource on the director.
	LocalErrors uint64
	// UnderWay is the number of rounds in progress, and Limit its maximum.
	UnderWay, Limit int
	// Series is the number of different checks.
	Series int
	// Lateness is how late rounds started.
	Lateness Lateness
}

// Lateness is a histogram. Its unit is the interval of each check.
type Lateness struct {
	Count uint64
	Sum   float64
	// Buckets has the cumulative counts by upper bound, as Prometheus does.
	Buckets map[float64]uint64
}

// latenessBounds are the upper bounds of the buckets. If many rounds are later than a tenth of their interval, the host is
// too slow for its checks.
func latenessBounds() [numLatenessBounds]float64 {
	return [...]float64{0.001, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1}
}

const numLatenessBounds = 8

// checkCounts are the totals for Metrics. The Checker's lock protects them.
type checkCounts struct {
	rounds, skipped, stuck uint64
	localErrors            uint64
	late                   [numLatenessBounds + 1]uint64 // the last is for everything above the highest bound
	lateSum                float64
}

func (t *checkCounts) begun(late, interval time.Duration) {
	part := max(0, late.Seconds()/interval.Seconds())
	bounds := latenessBounds()
	bucket, _ := slices.BinarySearch(bounds[:], part)
	t.late[bucket]++
	t.lateSum += part
}

func (t *checkCounts) lateness() Lateness {
	l := Lateness{Sum: t.lateSum, Buckets: make(map[float64]uint64, numLatenessBounds)}
	for i, bound := range latenessBounds() {
		l.Count += t.late[i]
		l.Buckets[bound] = l.Count
	}
	l.Count += t.late[numLatenessBounds]
	return l
}

// Metrics returns the totals.
func (c *Checker) Metrics() Metrics {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Metrics{
		Rounds: c.counts.rounds, Skipped: c.counts.skipped, Stuck: c.counts.stuck, LocalErrors: c.counts.localErrors,
		UnderWay: c.inFlight(), Limit: c.limit, Series: len(c.series), Lateness: c.counts.lateness(),
	}
}
