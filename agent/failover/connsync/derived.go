package connsync

import (
	"cmp"
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the Learner's side of derived sync. Nobody has asked for it, so it must never make a move wait for long, or fail.

// maxLearningWait is how long a failover waits for a peer that learns. It is below the time after which a failover is rejected.
const maxLearningWait = 10 * time.Second

// derivedGroup stands for the relay among the groups.
func derivedGroup() group {
	master, _ := ipvs.LoopbackDaemons()
	return groupOf(master)
}

// Derived describes derived sync for the status. It is zero if no service needs that.
type Derived struct {
	Needed, Offered bool
	// HasPartners means that other directors are known, and Partners has those whose connections arrive.
	HasPartners bool
	Partners    []string
	// Obstacle is why this director cannot take part. Stopped means that it has, and that no configuration has ended that.
	Obstacle      string
	Stopped       bool
	Interruptions []Interruption
}

// SetServices takes some virtual servers of a new running state, or all without names.
func (l *Learner) SetServices(d spec.Desired, changed ...string) {
	l.follow(l.services.set(d, changed...))
}

// SetInstances is SetServices after a change of the VRRP instances.
func (l *Learner) SetInstances(d spec.Desired) { l.follow(l.services.setInstances(d)) }

// follow takes the servers that derived sync has begun to cover.
func (l *Learner) follow(gained []serverKey) {
	if s := l.currentSession(); s != nil && s.isDerived() && len(gained) > 0 {
		s.schedule(func(r *restores) {
			mark(r.returned, gained...)
			r.reseed = true
		})
	}
	l.selectGroup()
}

// NeedsDaemons reports whether the kernel's daemons should run for derived sync.
func (l *Learner) NeedsDaemons() bool {
	needed, obstacle := l.services.need()
	return needed && obstacle == "" && len(l.Partners.Known()) > 0
}

// Trigger signals that the partners or the result of Daemons may have changed, or that a partner may have become reachable. It
// does not block.
func (l *Learner) Trigger() {
	l.selectGroup()
	l.links.prompt()
}

// Stream returns this director's messages from now on, for a partner. The error is ErrNotOffered.
func (l *Learner) Stream() (*Stream, error) {
	s := l.currentSession()
	if s == nil || !s.isDerived() {
		return nil, ErrNotOffered
	}

	// The reader may have just started, and cannot fetch connections until this director reads its requests.
	l.links.prompt()
	return s.relay.outbox.newStream(), nil
}

// Derived returns the current state.
func (l *Learner) Derived() Derived {
	needed, excluded := l.services.need()
	if !needed {
		return Derived{}
	}

	l.mu.Lock()
	offered, failure, daemonsRan := l.session != nil, l.failure, l.daemonsRan
	l.mu.Unlock()

	_, obstacle := l.Daemons()
	d := Derived{Needed: true, HasPartners: len(l.Partners.Known()) > 0, Obstacle: cmp.Or(excluded, obstacle)}
	if d.Obstacle == "" && failure != nil {
		d.Obstacle = failure.Error()
	}

	d.Stopped = d.Obstacle != "" && daemonsRan && l.links.haveWorked()
	if offered {
		d.Offered, d.Partners, d.Interruptions = true, l.links.open(), l.links.interruptions()
	}
	return d
}

func (l *Learner) openRelay() (*relay, error) {
	daemons, err := l.OpenLoopback()
	if err != nil {
		return nil, err
	}
	return &relay{daemons: daemons, syncID: derivedGroup().syncID, services: l.services, outbox: newOutbox(outboxSize), links: l.links}, nil
}

// awaitStream reports whether a partner's stream is open, or opens at a prompt.
func (l *Learner) awaitStream(ctx context.Context) bool {
	const attemptTime = 500 * time.Millisecond

	l.links.prompt()
	for deadline := time.Now().Add(attemptTime); len(l.links.open()) == 0; {
		if time.Now().After(deadline) || !sleep(ctx, attemptTime/20) {
			return false
		}
	}
	return true
}
