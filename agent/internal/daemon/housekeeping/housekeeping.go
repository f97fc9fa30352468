// Package housekeeping aligns the agent's periodic jobs so that they share wakeups. Waking an idle Go process costs
// more than most of these jobs do.
package housekeeping

import "time"

// Interval is the period of the most frequent jobs. A job whose period is a multiple of it adds no wakeup.
const Interval = 5 * time.Second

// epoch has a monotonic reading, so a step of the wall clock has no effect.
var epoch = time.Now()

// Next returns a channel that receives at the next multiple of period since the process started.
func Next(period time.Duration) <-chan time.Time {
	return time.After(time.Until(Floor(time.Now().Add(period), period)))
}

// Floor rounds a time down to such a multiple.
func Floor(t time.Time, period time.Duration) time.Time {
	return t.Add(-(t.Sub(epoch)%period + period) % period)
}
