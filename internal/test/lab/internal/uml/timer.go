package uml

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"syscall"
	"time"
)

const extraTickInterval = time.Minute

// keepTicking sends the kernel an extra timer interrupt now and then. On rare occasions the kernel loses one, and then
// spins in its idle loop with a stopped clock until the next arrives.
func keepTicking(kernel *os.Process, exited <-chan struct{}) {
	for {
		select {
		case <-exited:
			return
		case <-time.After(extraTickInterval):
		}
		if handlesAlarm(kernel.Pid) { // early in a boot, the signal would kill it
			_ = kernel.Signal(syscall.SIGALRM) // it may have just exited
		}
	}
}

var caughtSignals = regexp.MustCompile(`(?m)^SigCgt:\s*([0-9a-f]+)$`)

func handlesAlarm(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // a process that has exited handles nothing
	found := caughtSignals.FindSubmatch(status)
	if found == nil {
		return false
	}
	mask, err := strconv.ParseUint(string(found[1]), 16, 64)
	return err == nil && mask&(1<<(syscall.SIGALRM-1)) != 0
}
