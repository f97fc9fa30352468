// Package backoff computes the pauses of a loop that retries or polls. It has no clock and no state, so each loop keeps its own
// way to wait. It must not depend on another package of this module.
package backoff

import "time"

// Doubling is a series of pauses in which each is twice as long as the one before, up to Max.
type Doubling struct{ First, Max time.Duration }

// After returns the pause that follows another one. The pause after none, or zero, is First.
func (d Doubling) After(previous time.Duration) time.Duration {
	if previous == 0 {
		return d.First
	}
	return min(2*previous, d.Max)
}
