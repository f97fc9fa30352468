package realtime

import (
	"fmt"
	"runtime"

	"golang.org/x/sys/unix"
)

// Any real-time priority is above ordinary load. Low ones leave room for more important threads. The event loop comes
// before the receiver, which a flood of adverts keeps busy.
const (
	SenderPriority   = 5
	ReceiverPriority = 4
)

// inRealtime runs work on a dedicated thread with a real-time priority. If the kernel does not grant it, onDenied is called
// and work runs anyway.
//
// Afterward the thread gets its former priority back and goes to the Go runtime. It must not exit: the kernel would send
// PR_SET_PDEATHSIG to children that were started from this thread.
func inRealtime(priority uint32, onDenied func(error), work func() error) error {
	runtime.LockOSThread()
	former, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		former = &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}
	}

	if err := requestRealtime(priority); err != nil {
		onDenied(err)
	}
	defer func() {
		if unix.SchedSetAttr(0, former, 0) == nil {
			runtime.UnlockOSThread()
		}
	}()

	return work()
}

// requestRealtime sets SCHED_RR for the calling thread, but not for threads that it creates. It needs CAP_SYS_NICE or
// RLIMIT_RTPRIO.
func requestRealtime(priority uint32) error {
	attr := &unix.SchedAttr{
		Size:     unix.SizeofSchedAttr,
		Policy:   unix.SCHED_RR,
		Flags:    unix.SCHED_FLAG_RESET_ON_FORK,
		Priority: priority,
	}
	if err := unix.SchedSetAttr(0, attr, 0); err != nil {
		return fmt.Errorf("set SCHED_RR: %w", err)
	}
	return nil
}
