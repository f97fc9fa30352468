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

// clock measures only the time during which the host kept up with its work. It stops while the CPUs are saturated or the
// guest is descheduled, so a rule's deadline needs no margin for a slow host.
//
// It is driven by a SCHED_IDLE thread, which wakes only after all other runnable work is done.
type clock struct{ now, lost atomic.Int64 }

const clockTick = 10 * time.Millisecond

// run advances the clock until ctx is canceled.
func (c *clock) run(ctx context.Context) error {
	runtime.LockOSThread() // never unlocked, so no other goroutine runs at idle priority
	idle := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_IDLE, Flags: unix.SCHED_FLAG_RESET_ON_FORK}
	if err := unix.SchedSetAttr(0, &idle, 0); err != nil {
		return fmt.Errorf("begin the clock: %w", os.NewSyscallError("sched_setattr", err))
	}
	for last := time.Now(); ctx.Err() == nil; {
		// time.Sleep would wait on another thread.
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

// Now returns the time since the clock started, excluding stalls.
func (c *clock) Now() time.Duration { return time.Duration(c.now.Load()) }

// Lost returns the total duration of stalls.
func (c *clock) Lost() time.Duration { return time.Duration(c.lost.Load()) }

// Sleep waits until the clock has advanced by d, or ctx is canceled.
func (c *clock) Sleep(ctx context.Context, d time.Duration) {
	for until := c.Now() + d; c.Now() < until && ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-time.After(until - c.Now()): // the clock never runs faster than real time
		}
	}
}

// WithTimeout returns a context that is canceled when the clock has advanced by d.
func (c *clock) WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		c.Sleep(ctx, d)
		cancel(fmt.Errorf("it took longer than %s", d))
	}()
	return ctx, func() { cancel(nil) }
}
