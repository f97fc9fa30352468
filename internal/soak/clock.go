package soak

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// clock measures how long the machine has had for what was to be done. It stands still while there is more to do than
// there are processors, or the machine itself gets none. So a rule says how long something may take, and needs no
// allowance for a slow machine.
//
// It knows from a thread that has a processor only when nobody else wants it (SCHED_IDLE): once that has slept and
// woken, all that was due has been done.
type clock struct{ now, lost atomic.Int64 }

const clockTick = 10 * time.Millisecond

// run has the clock go until the context ends.
func (c *clock) run(ctx context.Context) error {
	runtime.LockOSThread() // and never unlocked: nobody else is to have this thread
	idle := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_IDLE, Flags: unix.SCHED_FLAG_RESET_ON_FORK}
	if err := unix.SchedSetAttr(0, &idle, 0); err != nil {
		return fmt.Errorf("begin the clock: %w", os.NewSyscallError("sched_setattr", err))
	}
	for last := time.Now(); ctx.Err() == nil; {
		// Not time.Sleep, which is another thread's work.
		tick := unix.NsecToTimespec(int64(clockTick))
		if err := unix.Nanosleep(&tick, nil); err != nil && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("begin the clock: %w", os.NewSyscallError("nanosleep", err))
		}
		now := time.Now()
		passed := now.Sub(last)
		counted := min(passed, 2*clockTick)
		c.now.Add(int64(counted))
		c.lost.Add(int64(passed - counted))
		last = now
	}
	return nil
}

// Now returns the time that the machine has had since the clock began.
func (c *clock) Now() time.Duration { return time.Duration(c.now.Load()) }

// Lost returns the time for which the machine was held up.
func (c *clock) Lost() time.Duration { return time.Duration(c.lost.Load()) }

// Sleep returns when the machine has had so much time, or the context has ended.
func (c *clock) Sleep(ctx context.Context, d time.Duration) {
	for until := c.Now() + d; c.Now() < until && ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-time.After(until - c.Now()): // it is never ahead of the time
		}
	}
}

// WithTimeout returns a context that ends when the machine has had so much time.
func (c *clock) WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		c.Sleep(ctx, d)
		cancel(fmt.Errorf("it took longer than %s", d))
	}()
	return ctx, func() { cancel(nil) }
}
