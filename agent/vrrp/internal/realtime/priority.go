package realtime

import (
	"fmt"
	"runtime"

	"golang.org/x/sys/unix"
)

// Any real-time priority is above ordinary load. Low ones leave room for more important threads. The machine loop comes
// before the receiver, which a flood of adverts keeps busy.
const (
	SenderPriority   = 5
	ReceiverPriority = 4
)

// inRealtime runs work on a thread of its own with a real-time priority. If the kernel does not grant it, refused is
// called and work runs all the same.
//
// Afterwards the thread gets its former priority back and goes to the Go runtime. It must not end: the kernel would
// send PR_SET_PDEATHSIG to children that were started from this thread.
func inRealtime(priority uint32, refused func(error), work func() error) error {
	runtime.LockOSThread()
	former, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		former = &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}
	}
	if err := askForRealtime(priority); err != nil {
		refused(err)
	}
	defer func() {
		if unix.SchedSetAttr(0, former, 0) == nil {
			runtime.UnlockOSThread()
		}
	}()
	return work()
}

// askForRealtime sets SCHED_RR for the calling thread, but not for threads that it creates. It needs CAP_SYS_NICE or
// RLIMIT_RTPRIO.
func askForRealtime(priority uint32) error {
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
