package realserver

import (
	"fmt"
	"math"
	"time"
)

// A server on a locked database or a hung disk still accepts connections, so no SYN shows its failure. wlc would avoid it for its open
// connections, but gives a canary more than its weight. This rule acts as wlc does, on such a server only.

const (
	// A server has stalled if at least stallPile connections have waited for stallTime. One that has just stalled gets no such time,
	// and only repeatPile connections to show its recovery.
	stallPile, repeatPile = 3, 2
	stallTime             = 1500 * time.Millisecond
	// siblingFinishes is in how many readings the other servers must have finished connections meanwhile. One may be their restart.
	siblingFinishes = 2
	// maxStall bounds a stall, because the kernel also counts the connections of clients that have disappeared.
	maxStall = time.Minute
)

// stall is the state of a stalled server. It has a reason until the server is resumed.
type stall struct {
	reason string
	// These are those of its pile.
	floor, size uint32
	since       time.Time
	// repeatsUntil is how long a resumed server is suspected, unless it finishes more connections than were left of its pile.
	repeatsUntil time.Time
	left         uint32
}

func (s *stall) noteFinished(n uint32) {
	if n > s.left {
		s.repeatsUntil = time.Time{}
	}
	s.left -= min(n, s.left)
}

// reviewStalls reports whether a server has stalled or is resumed.
func (v *service) reviewStalls() (changed bool) {
	var open, weight float64
	for _, s := range v.servers {
		if s.pile.weight > 0 {
			open, weight = open+float64(s.pile.counts.Active), weight+float64(s.pile.weight)
		}
	}

	for _, s := range v.servers {
		othersOpen, othersWeight := open, weight
		if s.pile.weight > 0 {
			s.weight = s.pile.weight
			othersOpen, othersWeight = open-float64(s.pile.counts.Active), weight-float64(s.weight)
		}

		// share is how many connections the server would have open if it kept up with the others.
		share := math.Inf(1)
		if othersWeight > 0 {
			share = othersOpen * float64(s.weight) / othersWeight
		}

		switch {
		case s.stall.reason != "" && s.hasCaughtUp(share):
			s.resumeFromStall()
			changed = true
		case s.stall.reason == "" && s.hasStalled(share):
			reason := fmt.Sprintf("it has finished none of its last %d connections, while the other servers finish theirs", s.pile.size())
			s.stall, changed = stall{reason: reason, floor: s.pile.floor, size: s.pile.size(), since: s.pile.since}, true
		}
	}
	return changed
}

func (s *server) hasStalled(share float64) bool {
	p := &s.pile
	if !s.target.mayPause || p.weight == 0 || p.since.IsZero() {
		return false
	}

	least, wait := float64(stallPile), stallTime
	if time.Now().Before(s.stall.repeatsUntil) {
		least, wait = repeatPile, 0
	}

	// The count of lasting connections varies by about its square root.
	size := float64(p.size())
	isLarge := size >= least+2*math.Sqrt(float64(p.floor))
	isAhead := float64(p.counts.Active)-share >= max(least-1, size/2)
	othersFinish := s.service.traffic.finishes-p.finishes >= siblingFinishes

	return isLarge && isAhead && othersFinish && time.Since(p.since) >= wait
}

func (s *server) hasCaughtUp(share float64) bool {
	open := s.pile.counts.Active
	return open <= s.stall.floor || float64(open) <= share || time.Since(s.stall.since) >= maxStall || !s.target.mayPause
}

// resumeFromStall suspects the server again only if its connections have really waited.
func (s *server) resumeFromStall() {
	hasWaited := time.Since(s.stall.since) >= stallTime

	s.stall = stall{left: min(s.pile.counts.Active, s.stall.size)}
	if hasWaited {
		s.stall.repeatsUntil = time.Now().Add(maxStall)
	}
	s.pile.restart()
}
