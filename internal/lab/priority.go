package lab

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab/internal/proctree"
)

// GoFirst has this process, and all that it has started and will start, go before the machine's other work, such as
// compilers. It is for machines that have to answer each other within a moment, as real ones do, which share no processor.
// It takes root.
func GoFirst() error {
	first := &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 1}
	raised := map[int]bool{}
	// A thread hands its priority on to those that it creates, also while the others get theirs.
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
			if err := unix.SchedSetAttr(id, first, 0); err != nil && !errors.Is(err, unix.ESRCH) { // it has ended
				return fmt.Errorf("go before other processes: %w", os.NewSyscallError("sched_setattr", err))
			}
			raised[id] = true
		}
	}
	return nil
}

// threadsOf returns the threads of a process and of all that come from it.
func threadsOf(pid int) (threads []int, err error) {
	processes, err := proctree.Descendants(pid)
	for _, p := range processes {
		tasks, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", p)) // it may have ended
		for _, t := range tasks {
			if id, err := strconv.Atoi(t.Name()); err == nil {
				threads = append(threads, id)
			}
		}
	}
	return threads, err
}
