package realtime

import (
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// goClock starts at the kernel's reading and advances with package time.
type goClock struct {
	start  time.Time
	uptime time.Duration
}

// NewGoClock returns a Clock that follows package time, and therefore testing/synctest.
func NewGoClock() Clock { return goClock{time.Now(), rawsys.BootTime()} }

func (c goClock) Now() time.Duration { return c.uptime + time.Since(c.start) }

// Timers is the Scheduler whose threads are ordinary goroutines that wait on timers and channels. It cannot watch file
// descriptors, so the network must call Notify.
type Timers struct {
	Clock

	mu           sync.Mutex
	waiters      []*timerWaiter
	stalledUntil time.Duration
}

// NewWaiter implements Scheduler.
func (t *Timers) NewWaiter() (Waiter, error) {
	w := &timerWaiter{timers: t, wakeup: make(chan struct{}, 1), arrival: make(chan struct{}, 1), timer: time.NewTimer(0)}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waiters = append(t.waiters, w)
	return w, nil
}

// Notify reports that a datagram waits on some source.
func (t *Timers) Notify() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range t.waiters {
		signal(w.arrival)
	}
}

// Stall keeps all waits from ending for d.
func (t *Timers) Stall(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stalledUntil = max(t.stalledUntil, t.Now()+d)
}

func (t *Timers) remainingStall() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stalledUntil - t.Now()
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

type timerWaiter struct {
	timers          *Timers
	wakeup, arrival chan struct{}
	timer           *time.Timer
}

func (*timerWaiter) Run(_ uint32, _ func(error), work func() error) error { return work() }

func (w *timerWaiter) Wake() { signal(w.wakeup) }

// Sleep sends nothing. It returns when a datagram is due.
func (w *timerWaiter) Sleep(r *rawsys.Repeater, until time.Duration) error {
	for i := range r.Datagrams {
		until = min(until, r.Datagrams[i].Next)
	}

	timeout := Forever
	if until != rawsys.Never {
		timeout = max(until-w.timers.Now(), 0)
	}
	_, err := w.Poll(nil, timeout)
	return err
}

func (w *timerWaiter) Poll(sources []Source, timeout time.Duration) (woken bool, err error) {
	var arrival <-chan struct{}
	if len(sources) > 0 {
		arrival = w.arrival
	}
	if timeout == Forever {
		w.timer.Stop()
	} else {
		w.timer.Reset(timeout)
	}

	select {
	case <-w.wakeup:
		woken = true
		// The command may add a source whose datagrams were reported before it was polled.
		signal(w.arrival)
	case <-arrival:
	case <-w.timer.C:
	}

	for d := w.timers.remainingStall(); d > 0; d = w.timers.remainingStall() {
		time.Sleep(d)
	}
	return woken, nil
}

func (*timerWaiter) Readable(int) bool { return true }

func (w *timerWaiter) Close() error {
	w.timers.mu.Lock()
	defer w.timers.mu.Unlock()
	w.timers.waiters = slices.DeleteFunc(w.timers.waiters, func(o *timerWaiter) bool { return o == w })
	return nil
}
