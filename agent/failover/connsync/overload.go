package connsync

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// Every buffer between two kernels is bounded, and drops messages when it is full. The kernel never reports an idle
// connection again, so a director stays behind until it has recovered them from a cache.
const (
	// maxLag is as long as the kernel may delay a record itself.
	maxLag = 3 * time.Second
	// calmPeriod is how long no stage must have been overloaded before a recovery adds to the work.
	calmPeriod = 5 * time.Second
)

// stages is a set of the steps by which a connection gets from one kernel to another.
type stages uint8

const (
	// capturing is the agent's reading of its own kernel's records.
	capturing stages = 1 << iota
	// sendingPorts is its sending of their source ports.
	sendingPorts
	// receiving is its reading of the peers' records and source ports.
	receiving
	// backupDaemon is the kernel's reading of the peers' records.
	backupDaemon
)

// Load describes the sockets through which sync messages pass.
type Load struct {
	// Sent and Received are the agent's sockets for those kinds of Arrival, and Daemon is that of the kernel's backup daemon.
	Sent, Received, Daemon SocketLoad
}

// SocketLoad is the state of a socket's receive buffer.
type SocketLoad struct {
	// Queued is the memory of the unread messages in bytes, and Dropped counts the messages that have not fit.
	Queued, Dropped uint64
}

// isOverloaded compares a socket with its previous reading. A backlog in only one of them is a burst.
func (l SocketLoad) isOverloaded(before SocketLoad) bool {
	return l.Dropped > before.Dropped || min(l.Queued, before.Queued) > receiveBuffer/4
}

// overload tracks what a director may have missed. An overloaded stage is in missed until a recovery begins, and then in
// recovering until that ends. session.mu guards it.
type overload struct {
	missed, recovering stages
	// recoverAt is the earliest time for the next recovery.
	recoverAt time.Time

	// load is the last reading, and messages counts those that were handled since.
	load     Load
	messages int
}

func (o *overload) behind() stages { return o.missed | o.recovering }

func (o *overload) mayRecover() bool { return o.missed != 0 && time.Now().After(o.recoverAt) }

func (o *overload) postponeRecovery(by time.Duration) {
	if time.Until(o.recoverAt) < by {
		o.recoverAt = time.Now().Add(by)
	}
}

// fallBehind notes that some stages are overloaded now. The caller must hold s.mu.
func (s *session) fallBehind(overloaded stages) {
	if overloaded == 0 {
		return
	}

	if s.overload.behind() == 0 {
		s.Log.Warn("connection sync is behind; a failover would break some open connections")
		s.Changed()
	}
	s.overload.missed |= overloaded
	s.overload.postponeRecovery(calmPeriod)
}

// watchOverload runs with each hello. The caller must hold s.mu.
func (s *session) watchOverload() {
	s.fallBehind(s.overloadedSockets() | s.translations.waiting.overdue() | s.translations.copying.overdue())

	// The peers cannot tell that source ports are missing. The records themselves reach them without this agent.
	if s.overload.behind()&(capturing|sendingPorts) != 0 && s.Sources() != nil {
		_ = s.network.Send(control{kind: portsMissing, from: s.id}.encode(s.syncID)) // the next tick repeats it
	}

	if s.overload.mayRecover() {
		goroutine.Wake(s.due)
	}
}

// overloadedSockets returns the stages whose sockets are overloaded. The caller must hold s.mu.
func (s *session) overloadedSockets() (overloaded stages) {
	// A few messages fill no buffer, so an idle director rarely pays for a reading.
	o := &s.overload
	if o.messages < window {
		return 0
	}

	load, err := s.network.Load()
	if err != nil {
		return 0 // the next reading includes these drops
	}

	if load.Sent.isOverloaded(o.load.Sent) {
		overloaded |= capturing
	}
	if load.Received.isOverloaded(o.load.Received) {
		overloaded |= receiving
	}
	if load.Daemon.isOverloaded(o.load.Daemon) {
		overloaded |= backupDaemon
	}

	o.load, o.messages = load, 0
	return overloaded
}

// recoverIfCalm makes up for what was missed during an overload that has ended.
func (s *session) recoverIfCalm(ctx context.Context) {
	missed, peers := s.beginRecovery()
	if missed == 0 {
		return
	}

	var err error
	if missed&backupDaemon != 0 {
		err = s.feedReceived(ctx)
	}

	// For sendingPorts alone, it is the peers that fetch.
	for _, id := range peers {
		var failure error
		switch {
		case missed&receiving != 0:
			_, failure = s.fetch(ctx, id)
		case missed&capturing != 0:
			// The kernel has these connections, in a newer state than the peer.
			failure = s.transfer(ctx, id, func(fetched) error { return nil })
		}
		err = errors.Join(err, failure)
	}

	s.endRecovery(err)
}

func (s *session) beginRecovery() (missed stages, peers []peerID) {
	s.mu.Lock()
	defer s.mu.Unlock()

	o := &s.overload
	if !o.mayRecover() {
		return 0, nil
	}
	o.missed, o.recovering = 0, o.missed
	s.cache.beginLearning()

	// A silent peer may only be overloaded, so it counts until it is forgotten. If it returns after that, it is a new one.
	return o.recovering, slices.Collect(maps.Keys(s.peers))
}

func (s *session) endRecovery(err error) {
	defer s.Changed()
	s.mu.Lock()
	defer s.mu.Unlock()

	o := &s.overload
	if err != nil {
		s.Log.Warn("connection sync could not catch up; trying again", "error", err)
		o.missed |= o.recovering
	} else if o.missed == 0 && len(s.peers) > 0 {
		s.Log.Info("connection sync has caught up")
	}

	o.recovering = 0
	o.postponeRecovery(retryInterval)
}

// feedReceived gives the kernel all open connections that the agent has received from other kernels.
func (s *session) feedReceived(ctx context.Context) error {
	for next := uint32(0); next != endOfCache; {
		var keys map[key]struct{}
		s.mu.Lock()
		keys, next = s.cache.receivedKeys(next)
		records := s.cache.replayOwn(keys, s.now())
		s.mu.Unlock()

		if err := s.feed(ctx, records); err != nil {
			return err
		}
	}

	return s.feedCorrections(ctx)
}
