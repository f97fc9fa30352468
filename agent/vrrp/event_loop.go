package vrrp

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// eventLoop is the thread that runs the state machines of all instances and sends their adverts.
//
// It waits in a single system call. Go's timers and network poller run on any thread of the runtime, without real-time
// priority, and would be late under load. It never waits for a lock that another goroutine holds, and never logs,
// writes to disk or changes addresses.
//
// Its state belongs to that thread. Other goroutines change it only through Post.
type eventLoop struct {
	*realtime.Thread
	logQueue
	reconciler *addressReconciler
	lateness   *realtime.Histogram

	ports         []*port
	routers       []*virtualRouter
	groups        syncGroups
	groupMachines []*election.Machine // scratch space for election.DecideGroup
	stopping      bool
	// waiters counts the goroutines that wait to post a release of addresses, or the first adverts of a virtual MAC.
	waiters sync.WaitGroup
	// While suspended is set, the state machines receive no events, and the adverts of active instances are repeated. See
	// Engine.Suspend.
	suspended bool
	// failure is the error that stopped the thread.
	failure error
	// batchPauseNs is the result of batchPause, in nanoseconds.
	batchPauseNs atomic.Int64
	now          time.Duration // time at the beginning of this iteration
	adverts      []routerAdvert
	moreToRead   bool // do not block before the next read
	standing     standingAdverts
	out          []byte
}

func newEventLoop(s realtime.Scheduler, reconciler *addressReconciler, logs logQueue, late *realtime.Histogram) (*eventLoop, error) {
	c, err := realtime.NewThread(s)
	if err != nil {
		return nil, err
	}

	return &eventLoop{
		Thread: c, logQueue: logs, reconciler: reconciler, lateness: late,
		groups: syncGroups{}, out: make([]byte, 0, 2048),
	}, nil
}

// run occupies its thread until stop has been called and all instances have released their addresses. It calls onDenied if
// the kernel does not grant real-time priority.
func (l *eventLoop) run(onDenied func(error)) error {
	return l.Run(realtime.SenderPriority, onDenied, l.serve)
}

func (l *eventLoop) serve() error {
	for !l.finished() {
		if err := l.wait(); err != nil {
			return err
		}
		l.runOnce()
		l.RunPosted()
	}
	return l.failure
}

// runOnce handles received adverts first and timers second. A thread that was delayed may find the advert that moves a
// deadline that has passed.
func (l *eventLoop) runOnce() {
	l.now = l.Now()
	if l.suspended {
		for _, r := range l.routers {
			r.repeatAdvert(l)
		}
		return
	}

	l.handleAdverts()

	// If an advert was due, those that are almost due share its wakeup.
	sent := l.fireTimers(0)
	if sent {
		l.fireTimers(earlyAdvertShare)
	}
}

// handleAdverts passes the received adverts to the state machines.
func (l *eventLoop) handleAdverts() {
	l.adverts = l.adverts[:0]
	l.moreToRead = false
	for _, p := range l.ports {
		again := false
		l.adverts, again = p.collectAdverts(l.logQueue, l.now, l.adverts)
		l.moreToRead = l.moreToRead || again
	}

	for _, m := range l.adverts {
		m.to.reception.noteReceived(m.advert)
		m.to.step(l, m.advert.at, m.advert.Advert)
	}
}

// earlyAdvertShare is the fraction of its interval by which an advert may leave early, together with one that is due. So
// the thread wakes at most 16 times in an interval, whatever the number of virtual routers. An early advert does no harm,
// and does not change when the next one is due.
const earlyAdvertShare = 16

// fireTimers steps the routers whose deadline has passed. With share > 0 it steps the active ones whose deadline is within
// that fraction of their interval. It reports whether an advert was sent.
func (l *eventLoop) fireTimers(share time.Duration) (sent bool) {
	for _, r := range l.routers {
		deadline, pending := r.deadline(l.now)
		if !pending {
			continue
		}

		now := l.now
		if share > 0 && r.machine.State() == spec.InstanceActive {
			earlyLimit := now + r.machine.Parameters().Interval/share
			now = max(now, min(deadline, earlyLimit))
		}
		if deadline > now {
			continue
		}

		before := r.sent.Load()
		r.step(l, now, election.Timer{})
		if r.sent.Load() != before {
			l.lateness.Observe(max(l.Now()-deadline, 0))
			sent = true
		}
	}
	return sent
}

// wait blocks until there is a deadline, an advert or a command. Meanwhile it sends the adverts of active instances in
// steady state.
func (l *eventLoop) wait() error {
	err := l.Sleep(&l.standing.Repeater, l.prepareSleep())
	l.standing.finish(l.lateness)
	if err != nil {
		return fmt.Errorf("wait for adverts: %w", err)
	}
	return nil
}

// prepareSleep prepares the adverts that are sent in the next sleep, and returns the sleep's deadline.
func (l *eventLoop) prepareSleep() (until time.Duration) {
	l.standing.truncate(0)
	until = rawsys.Never

	if l.suspended {
		for _, r := range l.routers {
			if !r.repeater.done {
				until = min(until, r.repeater.nextAdvert)
			}
		}
		return until
	}

	alignPhases(l.routers, l.now)
	for _, r := range l.routers {
		if deadline, pending := r.deadline(l.now); pending {
			until = min(until, l.standing.schedule(r, deadline, l.now))
		}
	}

	if l.moreToRead {
		return 0
	}
	return until
}

// batchPause is how long the receiver pauses between reads during a burst. Any thread may call it.
func (l *eventLoop) batchPause() time.Duration { return time.Duration(l.batchPauseNs.Load()) }

// updateBatchPause recomputes the pause after a change of the routers or their intervals.
func (l *eventLoop) updateBatchPause() {
	pause := maxBatchPause
	for _, r := range l.routers {
		pause = min(pause, r.machine.Parameters().Interval/batchPauseShare)
	}
	l.batchPauseNs.Store(int64(pause))
}

// stop shuts down every virtual router, after which run returns. It is called on the thread.
func (l *eventLoop) stop() {
	l.stopping = true
	for _, r := range l.routers {
		r.fault = ""
		r.step(l, l.Now(), election.GracefulShutdown{})
	}
}

// stopSilently stops a suspended thread without sending anything. It is called on the thread.
func (l *eventLoop) stopSilently() { l.stopping = true }

// finished reports whether the thread may exit. After stop, it keeps running until each router has left the election and
// released its addresses.
func (l *eventLoop) finished() bool {
	switch {
	case !l.stopping:
		return false
	case l.suspended:
		return true
	}

	return !slices.ContainsFunc(l.routers, func(r *virtualRouter) bool {
		_, pending := r.machine.Deadline()
		return pending || r.pendingRelease != nil || r.machine.State() != spec.InstanceInitialize
	})
}

// removeRouter is called on the thread.
func (l *eventLoop) removeRouter(r *virtualRouter) {
	r.moveListener(r.port, nil, nil, election.Parameters{})
	r.moveListener(r.virtualPort, nil, nil, election.Parameters{})
	l.groups.move(r, "")
	l.routers = slices.DeleteFunc(l.routers, func(o *virtualRouter) bool { return o == r })
	l.updateBatchPause()
}

// removePort is called on the thread. The port's routers get another one later, or none.
func (l *eventLoop) removePort(p *port) {
	l.ports = slices.DeleteFunc(l.ports, func(o *port) bool { return o == p })
	for _, r := range p.routers {
		if r.virtualPort == p {
			r.virtualPort = nil
		} else {
			r.port = nil
		}
	}
}
