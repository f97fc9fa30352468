package balance

import (
	"maps"
	"slices"
	"time"
)

// slowStart tracks the weight ramp of a real server that recently became healthy.
type slowStart struct {
	since  time.Time
	weight int // the current weight
}

// slowStartStep is the interval between weight updates in a slow start.
const slowStartStep = time.Second

// grow advances a slow start. The weight rises linearly from 1 to the full weight, at which point ongoing is false.
func (s slowStart) grow(now time.Time, duration time.Duration, full int) (_ slowStart, ongoing bool) {
	// After a handover, since is wall time, and a backward clock step can put it in the future.
	elapsed := max(0, now.Sub(s.since))
	if full <= 1 || elapsed >= duration {
		return slowStart{}, false
	}

	gained := int64(full-1) * elapsed.Milliseconds() / duration.Milliseconds()
	s.weight = 1 + int(gained)
	return s, true
}

// inSlowStart returns the virtual servers that have servers in slow start.
func (b *Balancer) inSlowStart() scope {
	return named(slices.Collect(maps.Keys(b.observed.states.slowStarts))...)
}
