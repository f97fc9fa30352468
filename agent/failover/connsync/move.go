package connsync

import (
	"context"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// The kernel's master daemon never reports a connection that is in its handshake, and can hold its newest records for up to 3 s.
// A director that takes over would reset them. So for a planned move, every agent reports each SYN that it forwards,
// and resets no unknown connection.
const (
	// MoveLead is the time after which the kernel has sent the connections that began before the reports did.
	MoveLead = 3500 * time.Millisecond
	// moveLease is how long a call of ExpectMove lasts.
	moveLease = 6 * time.Second
	// silenceLasts is how long the kernel keeps an order to drop strays. It is renewed every renewSilence, which leaves room
	// for a stalled agent.
	silenceLasts, renewSilence = 4 * time.Second, time.Second
)

// ExpectMove prepares all directors for a VIP that moves within the next seconds. It returns how long the move should
// still wait. Repeat the call until the VIP has moved.
func (l *Learner) ExpectMove() (left time.Duration) {
	s := l.currentSession()

	if s == nil || s.state().Alone {
		return 0
	}

	// Derived sync may work in one direction only. Waiting helps no partner that cannot read this director.
	left = s.expectMove()
	if s.isDerived() && !s.relay.outbox.mayBeRead() {
		return 0
	}
	return left
}

// AwaitMove returns when a VIP can move without the loss of a connection. That stays so until the call of done.
func (l *Learner) AwaitMove(ctx context.Context) (done func()) {
	renewing, done := context.WithCancel(context.WithoutCancel(ctx))
	l.awaitPeers(ctx)
	prepared, left := l.currentSession(), l.ExpectMove()

	go func() {
		for sleep(renewing, moveLease/2) {
			l.ExpectMove()
		}
	}()
	sleep(ctx, left)

	// New settings may have replaced the session meanwhile, and the new one knows nothing of the move.
	if l.currentSession() != prepared {
		l.awaitPeers(ctx)
		sleep(ctx, l.ExpectMove())
	}
	return done
}

// awaitPeers bridges a change of the settings: the old session first finishes a move that it assists, and the new one
// has to rediscover the peers.
func (l *Learner) awaitPeers(ctx context.Context) {
	l.mu.Lock()
	deadline := l.leftPeers.Add(2 * Discovery)
	l.mu.Unlock()
	l.awaitHello(ctx, deadline)
}

// AwaitSuccessor returns when a peer is discovered, or should have been. One whose link has just come up is ready before
// its first hello, and may even appear during the failover, so the move is prepared without it.
func (l *Learner) AwaitSuccessor(ctx context.Context) {
	s := l.currentSession()

	if s == nil || !s.state().Alone {
		return
	}
	if s.isDerived() && !l.awaitStream(ctx) {
		return
	}

	s.expectMove()
	l.awaitHello(ctx, time.Now().Add(MoveLead))
	s.expectMove()
}

func (l *Learner) awaitHello(ctx context.Context, deadline time.Time) {
	for time.Now().Before(deadline) && l.State().Alone {
		if !sleep(ctx, Discovery/20) {
			return
		}
	}
}

func sleep(ctx context.Context, d time.Duration) (whole bool) {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// moveState has the times of a planned move. Both deadlines are leases, so a move that is abandoned needs no cleanup.
// session.mu guards it.
type moveState struct {
	// This director announces one from since until announceUntil.
	since, announceUntil time.Time
	// assistUntil also covers those that peers announce.
	assistUntil time.Time
	begun       chan struct{}
}

func (s *session) expectMove() (left time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	state := &s.move
	begins := time.Now().After(state.announceUntil)
	state.announceUntil = time.Now().Add(moveLease)
	if begins {
		state.since = time.Now()
		s.announceMove()
	}
	return max(0, MoveLead-time.Since(state.since))
}

// announceMove notifies all directors while this one expects a move. The caller must hold s.mu.
func (s *session) announceMove() {
	if time.Now().Before(s.move.announceUntil) {
		_ = s.network.Send(control{kind: plannedMove, from: s.id}.encode(s.syncID)) // the next tick repeats it
		s.noteMove()
	}
}

// noteMove starts or extends this director's assistance with a move. The caller must hold s.mu.
func (s *session) noteMove() { s.assistFor(Discovery) }

// assistFor never shortens the assistance. The caller must hold s.mu.
func (s *session) assistFor(d time.Duration) {
	if time.Until(s.move.assistUntil) < d {
		s.move.assistUntil = time.Now().Add(d)
	}
	goroutine.Wake(s.move.begun)
}

func (s *session) isAssisting() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Before(s.move.assistUntil)
}

// assist covers each planned move, until the context is done.
func (s *session) assist(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.move.begun:
		}
		if s.isAssisting() {
			s.assistOnce(ctx)
		}
	}
}

func (s *session) assistOnce(ctx context.Context) {
	var reporting sync.WaitGroup
	defer reporting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reporting.Go(func() { s.reportOpenings(ctx) })

	for warned := false; ; {
		if err := s.network.DropStrays(s.Remote(), s.strayPeriod()); err != nil && !warned {
			warned = true
			s.Log.Warn("cannot suppress resets; a failover may break a connection that opens at the same moment", "error", err)
		}
		if !sleep(ctx, renewSilence) || !s.isAssisting() {
			return
		}
	}
}
