package connsync

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
)

const (
	// seedTimeout bounds the reading of the kernel's table. It is enough for about 20,000 connections.
	seedTimeout = 2 * time.Second
	// prepareTimeout bounds the wait for Config.Prepared.
	prepareTimeout = time.Minute
	preparePoll    = 100 * time.Millisecond
	// A request is repeated after requestTimeout, up to requestAttempts times without progress.
	requestTimeout  = 250 * time.Millisecond
	requestAttempts = 20
	// streamWait is how long derived sync keeps asking its only peer after it has begun to read it. That peer gets the requests only once it
	// has opened this director's stream, which takes a while after a slow boot or a pause. Giving up lets the director preempt without its
	// connections.
	streamWait = 15 * time.Second
	// missedHello is how long after a peer's hello the next one is overdue.
	missedHello = 3 * helloInterval / 2
	// retryInterval is the pause after a failed transfer.
	retryInterval = 30 * time.Second
	// transferTimeout bounds a transfer that never completes.
	transferTimeout = 5 * time.Minute
)

// seed fills the cache with the connections that the kernel had before this process listened.
func (s *session) seed(ctx context.Context) {
	s.readTable(ctx, func(conntable.Entry, record) {})

	s.mu.Lock()
	defer s.mu.Unlock()
	s.seeded = true
}

// readTable caches the kernel's connections that are missing, and calls added for each.
func (s *session) readTable(ctx context.Context, added func(conntable.Entry, record)) {
	isWhole := s.visitTable(ctx, func(e conntable.Entry, r record) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.cache.knows(r) {
			s.cache.observe(r, Sent, s.now())
			added(e, r)
		}
	})

	if !isWhole {
		s.Log.Info("the connection table is too large to read; idle connections in the rest of it are known only to other directors")
	}
}

// visitTable calls visit for each of the kernel's connections to a configured server, for up to seedTimeout.
func (s *session) visitTable(ctx context.Context, visit func(conntable.Entry, record)) (isWhole bool) {
	servers, began := s.Servers(), time.Now()
	for e := range s.Table {
		if time.Since(began) > seedTimeout || ctx.Err() != nil {
			return false
		}

		protocol := protocols[e.Protocol]
		to, found := servers(protocol, e.Virtual, e.Server)

		// A sync record has one address family for all of its addresses.
		sameFamily := e.Client.Addr().Is4() == e.Server.Addr().Is4()
		if found && protocol != 0 && sameFamily {
			visit(e, recordOf(e, to))
		}
	}
	return true
}

// learn fetches the connections of each peer that is due, until the context is done. The kernel must be prepared.
func (s *session) learn(ctx context.Context) {
	if err := s.feedEarly(ctx); err != nil && ctx.Err() == nil {
		s.Log.Warn("could not learn the connections that were reported during the start", "error", err)
	}

	for ctx.Err() == nil {
		id, p, gaps := s.nextDue()
		if p == nil {
			s.recoverIfCalm(ctx)
			select {
			case <-ctx.Done():
			case <-s.due:
			}
			continue
		}

		s.awaitPrepared(ctx)
		began := time.Now()
		count, err := s.fetch(ctx, id)
		if errors.Is(err, errGivesWay) {
			continue
		}

		switch {
		case ctx.Err() != nil:
		case err != nil:
			s.Log.Warn("could not learn all connections of another director", "connections", count, "error", err)
		case count > 0:
			s.Log.Info("learned the connections of another director", "connections", count, "took", time.Since(began).Round(time.Millisecond))
		}

		// A gap that appeared during the transfer stays open.
		s.mu.Lock()
		p.closed, p.unanswered = gaps, 0
		s.learned = s.learned || err == nil
		if err != nil {
			p.retry = time.Now().Add(retryInterval)
		}
		s.mu.Unlock()
		s.Changed()
	}
}

// feedEarly gives the kernel the records that the agent got before the backup daemon ran. A replay would skip them.
func (s *session) feedEarly(ctx context.Context) error {
	s.mu.Lock()
	records := s.cache.replayOwn(s.early, s.now())
	s.mu.Unlock()

	err := s.feed(ctx, records)
	if err == nil {
		err = s.feedCorrections(ctx)
	}

	s.mu.Lock()
	s.early = nil
	s.mu.Unlock()
	s.Changed()
	return err
}

func (s *session) feedCorrections(ctx context.Context) error {
	s.mu.Lock()
	corrections := s.cache.corrections()
	s.mu.Unlock()
	return s.feed(ctx, corrections)
}

// nextDue returns the due peer that was heard last, which is the most likely to respond.
func (s *session) nextDue() (id peerID, next *peer, gaps int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for candidate, p := range s.peers {
		if p.isDue() && (next == nil || p.lastHello.After(next.lastHello)) {
			id, next, gaps = candidate, p, p.gaps
		}
	}
	return id, next, gaps
}

// errGivesWay ends a transfer that has not begun. The peer stays due.
var errGivesWay = errors.New("it is silent, and another director is due")

// noteUnanswered counts a request, and reports whether the peer has missed a hello while another one waits. An upgrade or restart
// replaces a peer like that, and the successor's connections are unprotected until they are fetched.
func (s *session) noteUnanswered(id peerID) (givesWay bool) {
	_, next, _ := s.nextDue()

	s.mu.Lock()
	defer s.mu.Unlock()

	// A recovery that is interrupted has to wait for retryInterval.
	p := s.peers[id]
	if p == nil || s.overload.recovering != 0 {
		return false
	}

	p.unanswered++
	return next != nil && next.lastHello.After(p.lastHello) && time.Since(p.lastHello) > missedHello
}

func (s *session) unanswered(id peerID) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.peers[id]; p != nil {
		return p.unanswered
	}
	return 0
}

func (s *session) awaitPrepared(ctx context.Context) {
	for deadline := time.Now().Add(prepareTimeout); !s.Prepared(ctx) && time.Now().Before(deadline); {
		if !sleep(ctx, preparePoll) {
			return
		}
	}
}

// fetch copies a peer's cache into the kernel, and returns the number of new connections.
func (s *session) fetch(ctx context.Context, from peerID) (count int, err error) {
	err = s.transfer(ctx, from, func(w fetched) error {
		count += len(w.news)
		return cmp.Or(s.feed(ctx, w.news), s.translate(ctx, w.untranslated, w.entries))
	})
	if err != nil {
		return count, err
	}
	return count, s.feedCorrections(ctx)
}

// transfer copies a peer's cache into this one, and calls apply after each request.
func (s *session) transfer(ctx context.Context, from peerID, apply func(fetched) error) error {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()

	// The responses to a repeated request may be left from an earlier transfer. They would pass for the peer's present cache.
	for len(s.chunks) > 0 {
		<-s.chunks
	}

	for first, attempts := uint32(0), s.unanswered(from); first != endOfCache; {
		w, next := s.fetchWindow(ctx, from, first)
		attempts++
		if next != first {
			first, attempts = next, 0
		}

		if err := cmp.Or(apply(w), ctx.Err()); err != nil {
			return err
		}

		if attempts >= requestAttempts && !s.awaitsStream(from) {
			return errors.New("it does not respond")
		}
		if hasBegun := first > 0; !hasBegun && s.noteUnanswered(from) {
			return errGivesWay
		}
	}

	return nil
}

// awaitsStream reports whether a peer may be about to read its requests. With several peers, another one gets the turn instead.
func (s *session) awaitsStream(id peerID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	p := s.peers[id]
	isOnlyPeer := p != nil && p.isAlive() && len(s.peers) == 1
	return s.isDerived() && isOnlyPeer && s.now()-s.resumed < streamWait
}

// fetched is what the kernel needs from the chunks of one request.
type fetched struct {
	news, untranslated []record
	entries            []conntrack.Entry
}

// fetchWindow sends one request. It returns what has arrived up to the first lost chunk, and the slot to continue with.
func (s *session) fetchWindow(ctx context.Context, from peerID, first uint32) (w fetched, next uint32) {
	// A request that cannot be sent times out like a lost one.
	_ = s.network.Send(control{kind: request, from: s.id, to: from, first: first}.encode(s.syncID))
	timeout := time.NewTimer(requestTimeout)
	defer timeout.Stop()

	for next = first; ; {
		select {
		case <-ctx.Done():
			return w, next
		case <-timeout.C:
			return w, next
		case c := <-s.chunks:
			inSequence := c.from == from && c.first == next && c.next > next
			if !inSequence {
				continue
			}

			w.untranslated = append(w.untranslated, s.untranslated(ctx, c)...)
			w.entries = s.appendEntries(w.entries, c)
			timeout.Reset(requestTimeout)

			s.mu.Lock()
			now := s.now()
			for r := range recordsIn(c.records) {
				reassigns := s.cache.reassigns(r, now)
				if !s.cache.replay(r, now) {
					continue
				}

				w.news = append(w.news, r)
				if reassigns {
					s.templates.add(r)
				}
			}
			s.mu.Unlock()

			next = c.next
			if c.kind == lastChunk {
				return w, next
			}
		}
	}
}

func (s *session) feed(ctx context.Context, records []record) error {
	for messages := range slices.Chunk(kernelMessages(records, s.syncID), window) {
		if err := s.network.Feed(ctx, messages); err != nil {
			return err
		}
	}
	return ctx.Err()
}
