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
	// maxUsual is how long the connections of those may take on average, apart from fewLasting.
	maxUsual, fewLasting = 3 * time.Second, 10
	// maxStall bounds a stall, because the kernel also counts the connections of clients that have disappeared.
	maxStall = time.Minute

	// respondsFor is how long a server cannot stall after its clients' packets have shown that it responds.
	respondsFor = 5 * time.Minute
	// maxSlow is for how long the packets of a pile can show responses. Clients that wait longer add keepalives.
	maxSlow = 10 * time.Second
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

	// countedAt is when the totals include the whole pile, and before has them without it. drainedAt is when the pile ended, or zero.
	countedAt, drainedAt time.Time
	before               totals
	isRepeat             bool
	respondsUntil        time.Time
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
		case s.stall.reason != "" && s.provesToRespond():
			s.stall, changed = stall{respondsUntil: time.Now().Add(respondsFor)}, true
		case s.stall.reason != "" && s.hasCaughtUp(share):
			changed = s.endStall() || changed
		case s.stall.reason == "" && s.hasStalled(share):
			s.beginStall()
			changed = true
		}
	}
	return changed
}

func (s *server) hasStalled(share float64) bool {
	p := &s.pile
	if !s.target.mayPause || p.weight == 0 || p.since.IsZero() || time.Now().Before(s.stall.respondsUntil) {
		return false
	}

	least, wait := float64(stallPile), stallTime
	if time.Now().Before(s.stall.repeatsUntil) {
		least, wait = repeatPile, 0
	}

	// The count of lasting connections varies by about its square root. Those that the other servers lack may be left from a failure.
	size, lasting := float64(p.size()), min(float64(p.floor), share)
	isLarge := size >= least+2*math.Sqrt(lasting)
	isAhead := float64(p.counts.Active)-share >= max(least-1, size/2)
	othersFinish := s.service.traffic.finishes-p.finishes >= siblingFinishes

	// Their open connections amount to the arrivals of so many seconds. If theirs last too, this one may just have the longest.
	age := time.Since(p.since)
	othersArePrompt := (share-fewLasting)/size*age.Seconds() <= maxUsual.Seconds()

	return isLarge && isAhead && othersFinish && othersArePrompt && age >= wait
}

func (s *server) beginStall() {
	p := &s.pile
	reason := fmt.Sprintf("it has finished none of its last %d connections, while the other servers finish theirs", p.size())
	s.stall = stall{
		reason: reason, floor: p.floor, size: p.size(), since: p.since,
		before: p.before, countedAt: time.Now().Add(totalsLag), isRepeat: time.Now().Before(s.stall.repeatsUntil),
	}
}

func (s *server) packetsOfStall() packets {
	if time.Now().Before(s.stall.countedAt) {
		return packets{}
	}

	// A few more may have arrived before the pause took effect.
	size := max(s.stall.size, excess(s.pile.counts.Active, s.stall.floor))
	return s.pile.totals.since(s.stall.before, size)
}

// provesToRespond reports whether the open connections of a stall have had responses. The totals of a repeat may include the packets
// with which the previous clients have given up.
func (s *server) provesToRespond() bool {
	allAreOpen := excess(s.pile.counts.Active, s.stall.floor) >= s.stall.size
	isComparable := allAreOpen && !s.stall.isRepeat && time.Since(s.stall.since) <= maxSlow

	return isComparable && s.packetsOfStall().showResponses()
}

func (s *server) hasCaughtUp(share float64) bool {
	open := s.pile.counts.Active
	isDrained := !s.stall.drainedAt.IsZero() || open <= s.stall.floor || float64(open) <= share

	// The kernel counts a connection that a dr server has refused for a minute, although nobody waits for it.
	isStale := s.packetsOfStall().showRefusals() || time.Since(s.stall.since) >= maxStall

	return isDrained || isStale || !s.target.mayPause
}

// endStall resumes a server that has caught up, unless the totals may yet show that it is only slow. Such a server gets the time to
// finish its next connection, and from then on finishes them as often as they begin.
func (s *server) endStall() (isResumed bool) {
	st := &s.stall
	if st.drainedAt.IsZero() {
		st.drainedAt = time.Now()
	}

	waited := st.drainedAt.Sub(st.since)
	isDrained := excess(s.pile.counts.Active, st.floor) <= st.size/2
	isReviewed := isDrained && waited >= stallTime && s.target.mayPause
	hasResponded := s.packetsOfStall().endedWithResponses()

	switch {
	case isReviewed && hasResponded && waited <= maxSlow:
		s.stall = stall{respondsUntil: time.Now().Add(waited + time.Second)}
		s.pile.restart()
	case isReviewed && !hasResponded && time.Since(st.drainedAt) < totalsLag:
		// This also keeps the last packets of these clients from counting for the next pile.
		return false
	default:
		s.resumeFromStall()
	}
	return true
}

// resumeFromStall suspects the server again only if its connections have really waited.
func (s *server) resumeFromStall() {
	hasWaited := s.stall.drainedAt.Sub(s.stall.since) >= stallTime

	s.stall = stall{left: min(s.pile.counts.Active, s.stall.size)}
	if hasWaited {
		s.stall.repeatsUntil = time.Now().Add(maxStall)
	}
	s.pile.restart()
}
