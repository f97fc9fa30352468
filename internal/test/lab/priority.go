package lab

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/proctree"
)

// GoFirst raises the scheduling priority of this process and all its current and future descendants above other work, such
// as compilers. It lets VMs that share CPUs respond to each other as promptly as real hosts. It requires root.
//
// A real-time policy would do the opposite: its time slice is 100 ms, so a few busy VMs stall the others until BFD expires.
func GoFirst() error {
	first := &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL, Nice: -20}
	raised := map[int]bool{}
	// New threads inherit their creator's priority, which may not be raised yet, so repeat until there are no new ones.
	for before := -1; before < len(raised); {
		before = len(raised)
		threads, err := threadsOf(os.Getpid())
		if err != nil {
			return fmt.Errorf("go before other processes: %w", err)
		}
		for _, id := range threads {
			if raised[id] {
				continue
			}
			if err := unix.SchedSetAttr(id, first, 0); err != nil && !errors.Is(err, unix.ESRCH) { // the thread has exited
				return fmt.Errorf("go before other processes: %w", os.NewSyscallError("sched_setattr", err))
			}
			raised[id] = true
		}
	}
	return nil
}

// threadsOf returns the threads of a process and its descendants.
func threadsOf(pid int) (threads []int, err error) {
	processes, err := proctree.Descendants(pid)
	for _, p := range processes {
		tasks, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", p)) // it may have exited
		for _, t := range tasks {
			if id, err := strconv.Atoi(t.Name()); err == nil {
				threads = append(threads, id)
			}
		}
	}
	return threads, err
}
