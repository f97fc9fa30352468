package vrrp

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
)

// urgency specifies when the event loop must see an advert. Each wakeup exposes its thread to the Go scheduler, which can
// delay the next advert, so the rate of wakeups must not follow the rate of a flood.
type urgency uint8

const (
	// atDeadline: the advert only moves a deadline, and the event loop reads it when that expires.
	atDeadline urgency = iota
	// soon: the event loop has just seen the same advert, as happens in a bridge loop. It is woken within duplicateGap.
	soon
	immediately
)

// duplicateGap is the minimum time between wakeups for duplicates. It equals the shortest advert interval.
const duplicateGap = 10 * time.Millisecond

// urgencyOf classifies an advert by the previous one for the same virtual router.
func urgencyOf(advert election.Advert, now time.Duration, previous receivedAdvert, following bool) urgency {
	switch {
	case advert != previous.Advert:
		return immediately
	case following:
		return atDeadline
	case now-previous.at < advert.Interval/2:
		return soon
	}
	return immediately
}

// wakeups decides when the receiver wakes the event loop. The zero value is ready.
type wakeups struct {
	pending urgency
	// next is the earliest time of a wakeup for duplicates.
	next time.Duration
}

func (w *wakeups) request(u urgency) { w.pending = max(w.pending, u) }

// take reports whether a wakeup is due, and counts it as delivered.
func (w *wakeups) take(now time.Duration) bool {
	if w.timeout(now) != 0 {
		return false
	}

	if w.pending == soon {
		w.next = now + duplicateGap
	}
	w.pending = atDeadline
	return true
}

// timeout returns the time until a wakeup is due, or forever.
func (w *wakeups) timeout(now time.Duration) time.Duration {
	switch w.pending {
	case immediately:
		return 0
	case soon:
		return max(w.next-now, 0)
	default:
		return realtime.Forever
	}
}
