package check

import "time"

const (
	// flapLifetime is how long a flap counts.
	flapLifetime = time.Hour
	// maxFlaps is the maximum number of flaps that count.
	maxFlaps = 100
	// freeFlaps flaps in an hour have no effect. Each further one doubles the successes needed to become healthy,
	// maxDoublings times at most.
	freeFlaps    = 3
	maxDoublings = 5
)

// flaps are the times at which a target became unhealthy, in order.
type flaps []time.Time

// add returns the flaps with a new one and without those that are too old.
func (f flaps) add(at time.Time) flaps {
	tooOld := len(f) - f.recent(at)
	kept := append(f[tooOld:], at)
	return kept[max(0, len(kept)-maxFlaps):]
}

// recent returns the number of flaps in the last hour.
func (f flaps) recent(now time.Time) int {
	for i, at := range f {
		if now.Sub(at) < flapLifetime {
			return len(f) - i
		}
	}
	return 0
}

// dampedRise returns the number of successes needed after so many flaps.
func dampedRise(rise, flaps int) int {
	doublings := max(0, min(flaps-freeFlaps, maxDoublings))
	return rise << doublings
}

const (
	// flapGap is the longest time between two failures of a script that count as a repetition.
	flapGap = 10 * time.Minute
	// A script is flapping for minFlapping after its second failure. Each further one doubles that, up to maxFlapping.
	minFlapping, maxFlapping = time.Minute, 8 * time.Minute
)

// flappingUntil returns when a script that has failed repeatedly counts as stable again, or the zero time if it is stable.
// A single failure is not flapping, because an ordinary restart of the service causes one.
func (f flaps) flappingUntil(now time.Time) time.Time {
	var lasts time.Duration
	for i := len(f) - 1; i > 0 && f[i].Sub(f[i-1]) < flapGap; i-- {
		lasts = min(max(minFlapping, 2*lasts), maxFlapping)
	}
	if lasts == 0 {
		return time.Time{}
	}

	if until := f[len(f)-1].Add(lasts); now.Before(until) {
		return until
	}
	return time.Time{}
}
