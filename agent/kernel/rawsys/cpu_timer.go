package rawsys

import (
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// sigevent is the kernel's struct with SIGEV_THREAD_ID.
type sigevent struct {
	_                      uintptr
	signal, notify, thread int32
	_                      [52 - unsafe.Sizeof(uintptr(0))]byte
}

const sigevThreadID = 4

// SignalOnCPUTime sends a thread of this process a signal each time that the calling thread has used a period of CPU time, until stop
// is called. The caller must be locked to its thread.
func SignalOnCPUTime(thread int, signal unix.Signal, period time.Duration) (stop func(), _ error) {
	var id int32
	event := sigevent{signal: int32(signal), notify: sigevThreadID, thread: int32(thread)}
	_, _, errno := unix.Syscall(unix.SYS_TIMER_CREATE, unix.CLOCK_THREAD_CPUTIME_ID, uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&id)))
	if errno != 0 {
		return nil, os.NewSyscallError("timer_create", errno)
	}
	stop = func() { _, _, _ = unix.Syscall(unix.SYS_TIMER_DELETE, uintptr(id), 0, 0) } // it fails only for an unknown ID

	each := unix.NsecToTimespec(int64(period))
	times := unix.ItimerSpec{Interval: each, Value: each}
	if _, _, errno := unix.Syscall6(unix.SYS_TIMER_SETTIME, uintptr(id), 0, uintptr(unsafe.Pointer(&times)), 0, 0, 0); errno != 0 {
		stop()
		return nil, os.NewSyscallError("timer_settime", errno)
	}
	return stop, nil
}
