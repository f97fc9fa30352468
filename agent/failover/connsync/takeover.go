package connsync

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// A director that falls silent may only be paused. When it wakes, its kernel forwards the SYNs that were queued for it, and their
// clients' next packets reach the successor. So the successor resets no unknown connection for a while, as in a planned move, and asks
// for the half-open ones.
const (
	// takeoverGrace outlasts the 4 s within which a client repeats a SYN that it has sent before the takeover. After that, the
	// successor has the connection itself.
	takeoverGrace = 5 * time.Second
	// maxOffered bounds the bytes of the offers that wait. The next one repeats the others.
	maxOffered = 1 << 20

	offersPerRequest, offerPause = 3, 150 * time.Millisecond
)

// takeover is the state of both sides. session.mu guards it.
type takeover struct {
	graceEnds time.Time
	// offered has the records for adoptHandshakes.
	offered []byte
	// asked wakes offerHandshakes, and wake adoptHandshakes.
	asked, wake chan struct{}
	// elected receives the calls of NoteElection.
	elected <-chan struct{}
}

func (t *takeover) isRecent() bool { return time.Now().Before(t.graceEnds) }

// HasPeers reports whether this director receives the hellos of another one.
func (l *Learner) HasPeers() bool {
	s := l.currentSession()
	return s != nil && !s.state().Alone
}

// NoteTakeover reports that this director takes over from one that has been silent for some time. It does not block.
func (l *Learner) NoteTakeover(silence time.Duration) {
	if s := l.currentSession(); s != nil {
		s.noteTakeover(silence)
	}
}

func (s *session) noteTakeover(silence time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	// Without sync, no unknown connection will become known, and its client is better off with a reset.
	wasSynced := time.Since(s.heard) < silence+Discovery
	if !wasSynced {
		return
	}

	begins := !s.takeover.isRecent()
	s.takeover.graceEnds = time.Now().Add(takeoverGrace)
	s.assistFor(takeoverGrace)
	if begins {
		s.cache.beginLearning() // a half-closed connection leaves the cache, and must still win
		s.announceTakeover()
		goroutine.Wake(s.takeover.wake)
	}
}

// NoteElection reports that an instance has become active, or has stayed so at another router's advert. It takes no lock.
func (l *Learner) NoteElection() { goroutine.Wake(l.elected) }

// awaitReturns keeps dropping strays if the silent director is heard again in time, until the context is done. It has the records of
// its newest connections, but after a long pause, its stream first has to be opened again.
func (s *session) awaitReturns(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.takeover.elected:
		}

		s.mu.Lock()
		left := time.Until(s.takeover.graceEnds)
		isOwnTakeover, stillDrops := left > takeoverGrace-renewSilence, left > -renewSilence
		if stillDrops && !isOwnTakeover {
			s.assistFor(maxLearningWait)
		}
		s.mu.Unlock()
	}
}

// strayPeriod returns for how long the kernel is to drop strays. That delays the resets of connections that a crash has lost, so it
// outlasts the grace only until the next renewal.
func (s *session) strayPeriod() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !s.takeover.isRecent() {
		return silenceLasts
	}
	return min(silenceLasts, time.Until(s.takeover.graceEnds)+2*renewSilence)
}

// endGrace lets the resets of a dead server's clients through within seconds. The policies cannot tell them from other strays.
func (s *session) endGrace() {
	s.mu.Lock()
	wasRecent := s.takeover.isRecent()
	if wasRecent {
		s.takeover.graceEnds, s.move.assistUntil = time.Now(), time.Now()
	}
	s.mu.Unlock()

	if wasRecent {
		_ = s.network.DropStrays(s.Remote(), time.Second) // assistOnce has reported a failure
	}
}

// announceTakeover asks the other directors for their handshakes during the grace. The caller must hold s.mu.
func (s *session) announceTakeover() {
	if s.takeover.isRecent() {
		_ = s.network.Send(control{kind: tookOver, from: s.id}.encode(s.syncID)) // the next tick repeats it
	}
}

// noteSuccessor handles a peer's tookOver. Until this director has released the VIPs, it may get packets of the successor's
// connections. The caller must hold s.mu.
func (s *session) noteSuccessor() {
	s.noteMove()
	goroutine.Wake(s.takeover.asked)
}

// offerHandshakes sends the half-open connections that this host has forwarded whenever a successor asks, until the context is done.
// They stay out of the cache, where they would keep the successor's records out.
func (s *session) offerHandshakes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.takeover.asked:
		}

		// The kernel may still be working through its queue.
		for range offersPerRequest {
			s.sendHandshakes(ctx)
			sleep(ctx, offerPause)
		}
	}
}

func (s *session) sendHandshakes(ctx context.Context) {
	offer := control{kind: handshakes, from: s.id}
	flush := func() {
		if len(offer.records) > 0 {
			_ = s.network.Send(offer.encode(s.syncID)) // the successor asks again
			offer.records = offer.records[:0]
		}
	}

	s.visitTable(ctx, func(e conntable.Entry, r record) {
		if !e.Local || !r.isHandshake() {
			return
		}
		if len(offer.records)+len(r) > maxPayload {
			flush()
		}
		offer.records = append(offer.records, r...)
	})
	flush()
}

// noteHandshakes handles a peer's handshakes. Only during the grace does the cache know every client that has repeated its SYN.
// The caller must hold s.mu.
func (s *session) noteHandshakes(c control) {
	if t := &s.takeover; t.isRecent() && len(t.offered) < maxOffered {
		t.offered = append(t.offered, c.records...)
		goroutine.Wake(t.wake)
	}
}

// adoptHandshakes covers each takeover, until the context is done.
func (s *session) adoptHandshakes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.takeover.wake:
		}

		if err := s.adoptDuringGrace(ctx); err != nil && ctx.Err() == nil {
			s.Log.Warn("the clients that connected while the other director was silent may have to wait or try again", "error", err)
		}
	}
}

// adoptDuringGrace gives the kernel the offered connections that are new here, and then the packets that it has dropped for them.
func (s *session) adoptDuringGrace(ctx context.Context) (failure error) {
	strays, failure := s.network.HoldStrays(s.Remote())
	if failure == nil {
		defer func() { failure = errors.Join(failure, strays.Close()) }()
	}

	var unreleased []record
	for offered := s.awaitOffers(ctx); offered != nil; offered = s.awaitOffers(ctx) {
		adopted := s.adopt(offered)

		var records []record
		for _, r := range adopted {
			records = append(records, r.activated(), r) // see Opening.records
		}
		err := s.feed(ctx, records)

		if unreleased = append(unreleased, adopted...); err == nil && strays != nil && len(unreleased) > 0 {
			unreleased, err = s.release(strays, unreleased)
		}
		failure = cmp.Or(failure, err)
	}
	return failure
}

// awaitOffers returns the records of all pending offers, or nil at the end of the grace.
func (s *session) awaitOffers(ctx context.Context) []byte {
	for {
		s.mu.Lock()
		offered, left := s.takeover.offered, time.Until(s.takeover.graceEnds)
		s.takeover.offered = nil
		s.mu.Unlock()

		if offered != nil || left <= 0 {
			return offered
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(left):
		case <-s.takeover.wake:
		}
	}
}

// adopt caches the handshakes that are new, and returns them. A client that has repeated its SYN keeps the server that this director
// has chosen.
func (s *session) adopt(offered []byte) (adopted []record) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for r := range recordsIn(offered) {
		if r.isHandshake() && !s.cache.knows(r) {
			s.cache.observe(r, Received, s.now())
			adopted = append(adopted, r)
		}
	}
	return adopted
}

// release passes on the strays of the connections that the kernel has, and returns the others. Their strays would be reset, because
// the policies do not apply to what this host sends.
func (s *session) release(strays HeldStrays, connections []record) (left []record, _ error) {
	known := map[Flow]bool{}
	for _, r := range s.survivors(connections) {
		known[r.flow()] = true
	}
	return slices.DeleteFunc(connections, func(r record) bool { return known[r.flow()] }), strays.Release(known)
}

func (r record) flow() Flow { return Flow{r.endpoint(clientEndpoint), r.endpoint(virtualEndpoint)} }
