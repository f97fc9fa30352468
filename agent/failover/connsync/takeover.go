package connsync

import (
	"bytes"
	"cmp"
	"context"
	"errors"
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
	// maxOffers is the number of messages with handshakes that may wait. The next hello asks for them again.
	maxOffers                    = 256
	offersPerRequest, offerPause = 3, 150 * time.Millisecond
)

// takeover is the state of both sides. session.mu guards it.
type takeover struct {
	graceEnds time.Time
	// asked wakes offerHandshakes. begun wakes adoptHandshakes, and offered has its records.
	asked, begun chan struct{}
	offered      chan []byte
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
		goroutine.Wake(s.takeover.begun)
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
	if !s.takeover.isRecent() {
		return
	}

	select {
	case s.takeover.offered <- bytes.Clone(c.records):
	default:
	}
}

// adoptHandshakes covers each takeover, until the context is done.
func (s *session) adoptHandshakes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.takeover.begun:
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

	for {
		s.mu.Lock()
		left := time.Until(s.takeover.graceEnds)
		s.mu.Unlock()
		if left <= 0 && len(s.takeover.offered) == 0 {
			return failure
		}

		select {
		case <-ctx.Done():
			return failure
		case <-time.After(left):
		case offered := <-s.takeover.offered:
			failure = cmp.Or(failure, s.feedAdopted(ctx, offered, strays))
		}
	}
}

// feedAdopted handles one offer. strays is nil if they cannot be held.
func (s *session) feedAdopted(ctx context.Context, offered []byte, strays HeldStrays) error {
	records, flows := s.adopt(offered)
	if err := s.feed(ctx, records); err != nil || len(records) == 0 || strays == nil {
		return err
	}

	// A stray that comes too early is reset. The daemon has finished with a message only when it has read the next one.
	if err := s.feed(ctx, records[len(records)-1:]); err != nil {
		return err
	}
	return strays.Release(flows)
}

// adopt returns the records to feed for some handshakes, and their flows. A client that has repeated its SYN keeps the server that this
// director has chosen.
func (s *session) adopt(offered []byte) (records []record, flows map[Flow]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	flows = map[Flow]bool{}
	for r := range recordsIn(offered) {
		if r.isHandshake() && !s.cache.knows(r) {
			s.cache.observe(r, Received, s.now())
			records = append(records, r.activated(), r) // see Opening.records
			flows[Flow{r.endpoint(clientEndpoint), r.endpoint(virtualEndpoint)}] = true
		}
	}
	return records, flows
}
