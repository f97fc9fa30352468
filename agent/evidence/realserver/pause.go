package realserver

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	// A hint's SYN waits for roundTrips times the server's last one, and at least for minHintTimeout.
	minHintTimeout = 150 * time.Millisecond
	roundTrips     = 4
	// maxLateness is how much longer than its timeout a SYN may take. Beyond that, the director has stood still itself.
	maxLateness = 100 * time.Millisecond
	// A paused server gets its next SYN after firstRetry, which doubles up to lastRetry. The rounds take over from there.
	firstRetry, lastRetry = 100 * time.Millisecond, 1600 * time.Millisecond

	// minPile is how many connections must begin without one ending to make a hint. A false hint doubles that for pileHalfLife.
	// So many small piles in a row end that sooner, because the lasting connections that caused it are no longer arriving.
	minPile      = 2
	pileHalfLife = time.Minute
	calmPiles    = 10
)

// cue is the kind of a hint.
type cue uint8

const (
	piledUp cue = iota
	refusal
	failedCheck
	failedRound
)

// hints has how a server's hints are treated.
type hints struct {
	isExamined bool
	// passedAt is when an examination last found the server working.
	passedAt   time.Time
	mutedUntil time.Time
	// pausedAt is when the last pause began, and lapsed its reason if it has ended without a probe.
	pausedAt time.Time
	lapsed   string
	// refusedClientAt is when a nat server last refused a client.
	refusedClientAt time.Time
	// doublings is how often minPile is doubled since doubledAt. That adapts to lasting connections, whose rising count is normal.
	doublings int
	doubledAt time.Time
	// calm counts the piles in a row that have ended far below the limit.
	calm int
	// hasAppeared means that the server has begun to reply to pings, so a SYN that has never passed may do so now.
	hasAppeared bool
}

// pileLimit returns how many connections must pile up for a hint.
func (h *hints) pileLimit() uint32 { return minPile << h.currentDoublings() }

func (h *hints) currentDoublings() int {
	return max(0, h.doublings-int(time.Since(h.doubledAt)/pileHalfLife))
}

// notePileEnd takes in the size that a pile had when the server finished a connection.
func (h *hints) notePileEnd(size uint32) {
	if h.calm++; 4*size >= h.pileLimit() {
		h.calm = 0
	}
	if h.calm >= calmPiles {
		h.doublings, h.calm = max(0, h.doublings-1), 0
	}
}

// hint starts an examination, unless that could prove nothing or would be too frequent. The caller must hold w.mu.
func (w *Watch) hint(ctx context.Context, s *server, why cue) {
	if s.hints.lapsed != "" && (why == piledUp || why == refusal) {
		s.pause(s.hints.lapsed)
		w.examinations.Go(func() { w.publish(s.service) })
		return
	}

	k, _, hasSYN := s.target.handshake()
	isTrusted := hasSYN && s.trust[k] == passes
	isKnown := s.hints.isExamined || s.isOut() || s.isSuspect() && why != failedRound
	if !isTrusted || isKnown || time.Now().Before(s.hints.mutedUntil) || !s.maySendSYN() {
		return
	}

	s.hints.isExamined = true
	w.examinations.Go(func() { w.examine(ctx, s, why) })
}

// examine confirms a hint, and then looks for the end of the pause more often than the rounds do.
func (w *Watch) examine(ctx context.Context, s *server, why cue) {
	isPaused := w.confirm(ctx, s, why)
	for wait := firstRetry; isPaused && wait <= lastRetry && goroutine.Sleep(ctx, wait); wait *= 2 {
		isPaused = w.retry(ctx, s)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	s.hints.isExamined = false
}

// confirm sends the SYN for a hint, and reports whether the server is paused.
func (w *Watch) confirm(ctx context.Context, s *server, why cue) (isPaused bool) {
	w.mu.Lock()
	t, timeout, sibling := s.target, s.hintTimeout(), s.service.pingable(s)
	finishes := s.service.traffic.finishes
	w.mu.Unlock()

	r, siblingReplies := w.knockWithControl(ctx, &t, sibling, timeout)
	isLate := time.Since(r.began) > timeout+maxLateness
	if ctx.Err() != nil {
		return false
	}

	defer w.publish(s.service)
	w.mu.Lock()
	defer w.mu.Unlock()

	k, _, _ := t.handshake()
	directorWorks := !isLate && (siblingReplies || s.service.traffic.finishes > finishes)
	if r.outcomes[k] == skipped || !r.responded(k) && !directorWorks {
		return false // the pile is still there at the next poll
	}

	s.noteResponses(r)
	if r.outcomes[k] == passed {
		s.dismiss(why)
		return false
	}

	s.suspect()
	if t.mayPause && (r.outcomes[k] == refused || w.isAbsent(s, r)) {
		s.pause(r.reasons[k])
		w.retrySiblings(ctx, s)
	}
	return s.paused != ""
}

func (s *server) pause(reason string) {
	s.paused, s.hints.pausedAt, s.hints.lapsed = reason, time.Now(), ""
}

// lapse ends a pause that no SYN may follow up on, once it has doubled the length of the failure. A few clients then show whether the
// server has recovered, which a slow health check would notice much later.
func (s *server) lapse() {
	failedBefore := max(time.Second, s.hints.pausedAt.Sub(s.failingSince))
	if s.paused != "" && !s.maySendSYN() && time.Since(s.hints.pausedAt) >= failedBefore {
		s.paused, s.hints.lapsed = "", s.paused
	}
}

// lapseUnlessClientsFail ends a pause for a refusal that no client has got. A firewall may reject only the director, and a server
// without clients could not show that before it is taken out.
func (s *server) lapseUnlessClientsFail(table sample) {
	mayBeUnlisted := table.isPartial() && s.pile.counts.Active >= minPile
	clientsFail := time.Since(s.hints.refusedClientAt) < idleInterval || table.hasFailedClient(s.target.address) || mayBeUnlisted

	if s.paused != "" && s.service.traffic.hasClients() && !clientsFail {
		s.paused, s.hints.lapsed = "", s.paused
	}
}

func (s *server) hintTimeout() time.Duration {
	return min(max(minHintTimeout, roundTrips*s.history.roundTrip), probeTimeout)
}

// pingable returns another server that is known to reply to pings, or nil. It takes a different one each time.
func (v *service) pingable(except *server) *target {
	for _, s := range v.servers {
		if s != except && s.trust[byPing] == passes && s.history.pingPassed && s.failingSince.IsZero() {
			return new(s.target)
		}
	}
	return nil
}

// knockWithControl sends a SYN. If that gets no response within a third of the timeout, it also pings the server and a sibling, which
// may be nil. A healthy server therefore gets one packet.
func (w *Watch) knockWithControl(ctx context.Context, t, sibling *target, timeout time.Duration) (r round, siblingReplies bool) {
	began := time.Now()
	k, path, _ := t.handshake()

	knocked := make(chan round, 1)
	go func() { knocked <- w.knock(ctx, t, k, path, timeout) }()

	select {
	case r = <-knocked:
	case <-time.After(timeout / 3):
		left := timeout - timeout/3
		r = w.withPing(ctx, t, left, func() round {
			siblingReplies = sibling != nil && w.knock(ctx, sibling, byPing, sibling.ping(), left).outcomes[byPing] == passed
			return <-knocked
		})
	}

	r.began = began
	return r, siblingReplies
}

// isAbsent reports whether a server that ignores the SYN is more than overloaded. Pausing that one would overload the next. Where
// pings are filtered, the health checks of the others have to tell. The caller must hold w.mu.
func (w *Watch) isAbsent(s *server, r round) bool {
	if r.outcomes[byPing] == passed {
		return false
	}
	if s.trust[byPing] == passes {
		return true
	}

	for _, other := range s.service.servers {
		if check, _ := w.config.Checks.Facts(other.key()); other != s && other.pile.weight > 0 && check.Reason != "" {
			return false
		}
	}
	return true
}

// dismiss ends a false hint. After two of them the next has to wait, so that a working server gets no more SYNs than checks.
func (s *server) dismiss(why cue) {
	s.notePass()

	mute := s.target.checkInterval
	if s.target.probes.Unchecked {
		mute = idleInterval
	}
	s.hints.mutedUntil = time.Now().Add(max(0, mute-time.Since(s.hints.mutedUntil)))

	if why == piledUp {
		s.hints.doublings, s.hints.doubledAt = s.hints.currentDoublings()+1, time.Now()
	}
}

func (s *server) notePass() {
	s.hints.passedAt = time.Now()
	if !s.isOut() {
		s.recover()
	}
}

// retry sends a paused server another SYN, and reports whether it is still paused.
func (w *Watch) retry(ctx context.Context, s *server) (isPaused bool) {
	w.mu.Lock()
	t, timeout, isDue := s.target, s.hintTimeout(), s.paused != "" && s.maySendSYN()
	w.mu.Unlock()
	if !isDue {
		return false
	}

	r, _ := w.knockWithControl(ctx, &t, nil, timeout)

	defer w.publish(s.service)
	w.mu.Lock()
	defer w.mu.Unlock()

	s.noteResponses(r)
	if k, _, _ := t.handshake(); r.outcomes[k] == passed {
		s.notePass()
	}
	return s.paused != ""
}

// retrySiblings ends the pause of a server that has just recovered. In a rolling restart, it would otherwise count against the pause
// of the next. The caller must hold w.mu.
func (w *Watch) retrySiblings(ctx context.Context, of *server) {
	for _, s := range of.service.servers {
		if s != of && s.paused != "" && !s.isOut() {
			w.examinations.Go(func() { w.retry(ctx, s) })
		}
	}
}
