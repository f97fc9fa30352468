package main

import (
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

// ambientCapabilities returns the capabilities that the service manager gave the agent. The next agent needs them after
// an upgrade.
func ambientCapabilities() []uintptr {
	var given []uintptr
	for c := uintptr(0); c <= unix.CAP_LAST_CAP; c++ {
		set, err := unix.PrctlRetInt(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_IS_SET, c, 0, 0)
		if err == nil && set == 1 {
			given = append(given, c)
		}
	}
	return given
}

// dropAmbientCapabilities keeps programs from inheriting the agent's capabilities, even if they run as another user.
// The agent keeps its own. It applies to all threads, because any of them may start a program.
func dropAmbientCapabilities() error {
	_, _, errno := syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0, 0)
	switch {
	case errors.Is(errno, syscall.ENOTSUP): // built with cgo, as in tests: only the C library could do it
		return nil
	case errno != 0:
		return fmt.Errorf("prevent child processes from inheriting capabilities: %w", errno)
	}
	return nil
}
