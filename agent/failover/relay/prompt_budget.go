package relay

import "time"

const (
	// promptGap is the time between two prompted reads once the burst is spent. It is also the most that a flood of prompts
	// delays a partner's.
	promptGap = 100 * time.Millisecond
	// promptBurst covers a failover of hundreds of instances.
	promptBurst = 50
)

// promptBudget is a token bucket for the reads that prompts cause, because any reader of the API may send those. The zero
// value is full.
type promptBudget struct {
	// full is when the bucket has all its tokens again, and next is when it has one.
	full, next time.Time
}

// spend records a prompted read. interval is the shortest advert interval, or 0 without instances.
func (b *promptBudget) spend(now time.Time, interval time.Duration) {
	// A backup without adverts prompts once per interval, and the holder's warning depends on those reads.
	gap := promptGap
	if interval > 0 {
		gap = min(gap, interval)
	}

	b.full = now.Add(min(max(b.full.Sub(now), 0)+gap, promptBurst*gap))
	b.next = b.full.Add(-(promptBurst - 1) * gap)
}
