//go:build failpoints

package failpoint

import (
	"os"
	"syscall"
)

// Reach kills the process immediately, without cleanup, if a test has activated p.
func Reach(p Point) {
	wanted, err := os.ReadFile(os.Getenv(Variable))
	if err != nil || Point(wanted) != p {
		return
	}
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	select {} // block until the signal arrives
}
