package realtime

import (
	"testing"

	"golang.org/x/sys/unix"
)

// The thread spins until it has lost its priority, as it would until another thread has run.
func TestWatchdogDemotesASpinningThreadForAMoment(t *testing.T) {
	policy := func() uint32 {
		attr, err := unix.SchedGetAttr(0, 0)
		if err != nil {
			t.Fatal(err)
		}
		return attr.Policy
	}

	_ = withPriority(SenderPriority, func(denied error) error {
		stop, err := startWatchdog(SenderPriority)
		if (err == nil) != (denied == nil) {
			t.Fatalf("the thread's priority has the error %v, and the watchdog %v", denied, err)
		}
		if err != nil {
			return nil // this user has no real-time priority
		}
		defer stop()

		for _, next := range []uint32{unix.SCHED_NORMAL, unix.SCHED_RR} {
			for policy() != next {
				var used unix.Timespec
				if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &used); err != nil || used.Sec > 20 {
					t.Fatalf("the thread has not got the policy %d after %d s (%v)", next, used.Sec, err)
				}
			}
		}
		return nil
	})
}
