//go:build !amd64 || portable

package rawsys

import (
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// clone is fork(2). It returns the child's PID, 0 in the child, or a negative error number.
//
//go:nosplit
//go:norace
func clone() int {
	first, second := uintptr(unix.SIGCHLD), uintptr(0) // the flags and the stack
	if runtime.GOARCH == "s390x" {
		first, second = second, first // clone(2)
	}

	pid, _, errno := syscall.RawSyscall6(unix.SYS_CLONE, first, second, 0, 0, 0, 0)
	if errno != 0 {
		return -int(errno)
	}
	return int(pid)
}
