package realtime

import (
	"fmt"
	"runtime"

	"golang.org/x/sys/unix"
)

// Any real-time priority is above ordinary load. Low ones leave room for more important threads. The event loop comes
// before the receiver, which a flood of adverts keeps busy.
const (
	watchdogPriority = 6
	SenderPriority   = 5
	ReceiverPriority = 4
)

// inRealtime runs work on a dedicated thread with a real-time priority. If the kernel does not grant it, onDenied is called
// and work runs anyway.
func inRealtime(priority uint32, onDenied func(error), work func() error) error {
	return withPriority(priority, func(denied error) error {
		switch {
		case denied != nil:
			onDenied(denied)
		case needsWatchdog():
			// Without one, as under a lower RLIMIT_RTPRIO, the kernel's throttling remains.
			if stop, err := startWatchdog(priority); err == nil {
				defer stop()
			}
		}
		return work()
	})
}

// withPriority locks work to a thread with a real-time priority, or passes it why that was denied.
//
// Afterward the thread gets its former priority back and goes to the Go runtime. It must not exit: the kernel would send
// PR_SET_PDEATHSIG to children that were started from this thread.
func withPriority(priority uint32, work func(denied error) error) error {
	runtime.LockOSThread()
	former, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		former = &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}
	}

	defer func() {
		if unix.SchedSetAttr(0, former, 0) == nil {
			runtime.UnlockOSThread()
		}
	}()

	if err := setPolicy(0, unix.SCHED_RR, priority); err != nil {
		return work(fmt.Errorf("set SCHED_RR: %w", err))
	}
	return work(nil)
}

// setPolicy changes a thread, which is the calling one for 0, but not the threads that it creates. A real-time policy needs
// CAP_SYS_NICE or RLIMIT_RTPRIO.
func setPolicy(thread int, policy, priority uint32) error {
	attr := unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: policy, Flags: unix.SCHED_FLAG_RESET_ON_FORK, Priority: priority}
	return unix.SchedSetAttr(thread, &attr, 0)
}
