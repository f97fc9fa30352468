package bench

import (
	"runtime"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// BareThread is a real-time thread that only sleeps in a loop. Its wakeup latency is the baseline for any program on the host.
type BareThread struct {
	interval int64
	stop     atomic.Bool
	ended    chan struct{}
	worst    int64
}

// StartBareThread starts the thread.
func StartBareThread(interval time.Duration) *BareThread {
	b := &BareThread{interval: int64(interval), ended: make(chan struct{})}
	go func() {
		defer close(b.ended)
		runtime.LockOSThread() // never unlocked, so the real-time thread exits
		UseRealtimePriority()
		b.run()
	}()
	return b
}

// Stop stops the thread, and returns its maximum wakeup latency.
func (b *BareThread) Stop() time.Duration {
	b.stop.Store(true)
	<-b.ended
	return time.Duration(b.worst)
}

//go:linkname entersyscall runtime.entersyscall
func entersyscall()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// run appears to the Go scheduler as a single system call, so the thread never waits for other goroutines. Package vrrp
// sends adverts in the same way.
//
//go:nosplit
//go:norace
func (b *BareThread) run() {
	entersyscall()
	var now unix.Timespec
	_, _, _ = unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(&now)), 0)
	for next := now.Sec*1e9 + now.Nsec + b.interval; !b.stop.Load(); {
		at := unix.Timespec{Sec: next / 1e9, Nsec: next % 1e9}
		_, _, _ = unix.RawSyscall6(unix.SYS_CLOCK_NANOSLEEP, unix.CLOCK_MONOTONIC, unix.TIMER_ABSTIME, uintptr(unsafe.Pointer(&at)), 0, 0, 0)
		_, _, _ = unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(&now)), 0)
		b.worst = max(b.worst, now.Sec*1e9+now.Nsec-next)
		next = max(next, now.Sec*1e9+now.Nsec) + b.interval
	}
	exitsyscall()
}

// SleepUntil sleeps without notifying Go's scheduler, which might make the thread wait for a processor afterwards. A garbage
// collection that stops the world waits for the sleep instead, which is short.
func SleepUntil(monotonic int64) {
	at := unix.NsecToTimespec(monotonic)
	for {
		_, _, errno := unix.RawSyscall6(unix.SYS_CLOCK_NANOSLEEP, unix.CLOCK_MONOTONIC, unix.TIMER_ABSTIME,
			uintptr(unsafe.Pointer(&at)), 0, 0, 0)
		if errno != unix.EINTR {
			return
		}
	}
}
