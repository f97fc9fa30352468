// Package housekeeping aligns the agent's periodic jobs so that they share wakeups. Waking an idle Go process costs
// more than most of these jobs do.
package housekeeping

import (
	"sync/atomic"
	"time"
)

// Interval is the period of the most frequent jobs. A job whose period is a multiple of it adds no wakeup.
const Interval = 5 * time.Second

// epoch has a monotonic reading, so a step of the wall clock has no effect.
var epoch = time.Now()

// lead is how much earlier than the epoch the multiples begin, in nanoseconds.
var lead atomic.Int64

// SetEpoch replaces the start of the process, for a simulation. The phase of its jobs would otherwise depend on the real time,
// so that a seed could not be replayed.
func SetEpoch(t time.Time) { lead.Store(int64(epoch.Sub(t))) }

// Next returns a channel that receives at the next multiple of period since the process started.
func Next(period time.Duration) <-chan time.Time { return time.After(Until(period)) }

// Until returns the time until then.
func Until(period time.Duration) time.Duration {
	return time.Until(Floor(time.Now().Add(period), period))
}

// Floor rounds a time down to such a multiple.
func Floor(t time.Time, period time.Duration) time.Time {
	elapsed := t.Sub(epoch) + time.Duration(lead.Load())
	return t.Add(-(elapsed%period + period) % period)
}
