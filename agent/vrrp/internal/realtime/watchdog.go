package realtime

import (
	"errors"
	"math/bits"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// In a few places, the Go runtime spins until another thread has finished a step. If a real-time thread has preempted that one on the
// only CPU, the whole host stands still until the kernel throttles it, which takes 950 ms and may repeat. So a watchdog with a higher
// priority lets the others run. Its timer counts the thread's CPU time, and therefore causes no wakeups while the thread sleeps.

const (
	// A thread spins if it uses cpuPeriod of CPU time within spinWindow. It then has normal priority for demotion.
	cpuPeriod, spinWindow = 25 * time.Millisecond, 40 * time.Millisecond
	demotion              = 15 * time.Millisecond

	// cpuSignal is a real-time signal that neither the Go runtime nor a C library uses.
	cpuSignal = unix.Signal(40)
)

// watchdog keeps one real-time thread from starving the others.
type watchdog struct {
	thread   int
	priority uint32
	isOver   atomic.Bool
}

// startWatchdog watches the calling thread, which has a real-time priority, until stop has returned.
func startWatchdog(priority uint32) (stop func(), _ error) {
	w := &watchdog{thread: unix.Gettid(), priority: priority}

	started, ended := make(chan int), make(chan error, 1)
	go func() {
		ended <- withPriority(watchdogPriority, func(denied error) error {
			if denied != nil {
				return denied
			}
			return w.run(started)
		})
	}()

	var own int
	select {
	case own = <-started:
	case err := <-ended:
		return nil, err
	}

	end := func() {
		w.isOver.Store(true)
		_ = unix.Tgkill(unix.Getpid(), own, cpuSignal) // it fails only if the watchdog has ended
		<-ended
	}

	stopTimer, err := rawsys.SignalOnCPUTime(own, cpuSignal, cpuPeriod)
	if err != nil {
		end()
		return nil, err
	}
	return func() { stopTimer(); end() }, nil
}

// run reports the ID of its thread once that waits for the signal.
func (w *watchdog) run(started chan<- int) error {
	var signals, former unix.Sigset_t
	const bit = int(cpuSignal) - 1
	signals.Val[bit/bits.UintSize] = 1 << (bit % bits.UintSize)

	if err := unix.PthreadSigmask(unix.SIG_BLOCK, &signals, &former); err != nil {
		return err
	}
	defer func() { _ = unix.PthreadSigmask(unix.SIG_SETMASK, &former, nil) }() // Go ignores a signal that is still pending

	fd, err := unix.Signalfd(-1, &signals, unix.SFD_CLOEXEC)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	started <- unix.Gettid()

	info := make([]byte, signalInfoSize)
	for last := time.Duration(0); !w.isOver.Load(); last = rawsys.BootTime() {
		if _, err := unix.Read(fd, info); err != nil && !errors.Is(err, unix.EINTR) {
			return err
		}
		if rawsys.BootTime()-last < spinWindow && !w.isOver.Load() {
			w.demote()
		}
	}
	return nil
}

// signalInfoSize is that of struct signalfd_siginfo.
const signalInfoSize = 128

// demote sleeps in the kernel, because Go's timers need an ordinary thread. Both changes succeed like the thread's own request.
func (w *watchdog) demote() {
	_ = setPolicy(w.thread, unix.SCHED_NORMAL, 0)

	pause := unix.NsecToTimespec(int64(demotion))
	_ = unix.Nanosleep(&pause, nil) // a signal only shortens it

	_ = setPolicy(w.thread, unix.SCHED_RR, w.priority)
}

// needsWatchdog is false if the preempted thread can move to another CPU.
func needsWatchdog() bool { return runtime.NumCPU() == 1 }
