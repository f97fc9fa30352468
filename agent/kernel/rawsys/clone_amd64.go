//go:build !portable

package rawsys

import "golang.org/x/sys/unix"

// The arguments of clone.
//
//nolint:unused // the assembly uses them
const (
	cloneCall  = unix.SYS_CLONE
	cloneFlags = unix.CLONE_VM | unix.CLONE_VFORK | int(unix.SIGCHLD)
)

// clone is vfork(2). It returns the child's PID, 0 in the child, or a negative error number. Copying the memory instead would
// double the cost of a short program.
func clone() int
