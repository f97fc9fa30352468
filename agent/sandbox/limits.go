package sandbox

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Limits are the resource limits of programs.
type Limits struct {
	// CPUTime is the processor time of each process, in whole seconds, at least one.
	CPUTime spec.Duration `json:"cpu_time"`
	// Memory is the size of each process's own data in bytes. Reserved address space does not count, because runtimes
	// such as those of Java and Go reserve much more than they use.
	Memory uint64 `json:"memory"`
	// Processes is the number of processes and threads of all programs together, because the kernel counts them by user
	// (setrlimit(2), RLIMIT_NPROC).
	Processes uint64 `json:"processes"`
}

// Limits that cannot be configured.
const (
	// maxFile is the maximum size of a file in bytes: enough for a log, and less than a disk.
	maxFile = 1 << 30
	// maxDescriptors is the usual limit of services.
	maxDescriptors = 1024
	// maxProcesses is the most that Linux can have (PID_MAX_LIMIT).
	maxProcesses = 1 << 22
)

// Marks identify the run and the supervisor that a process belongs to. A process cannot lose its mark by changing its
// session, group, parent or environment.
//
// The marks are resource limits, which children inherit: one that Linux ignores since 2.4 (setrlimit(2)), and one for
// real-time threads, which programs cannot have. A program inherits the soft limits from the supervisor, because it can no
// longer be limited if it immediately switches users. applyLimits adds the hard ones.
const (
	runMark        = unix.RLIMIT_LOCKS
	supervisorMark = unix.RLIMIT_RTTIME
	firstMark      = 1 << 31 // real limits are lower; with 32 bits, 1<<32 and above mean no limit
	marks          = 1 << 30
)

// rlimit is a resource limit of a process.
type rlimit struct {
	resource int
	unix.Rlimit
}

// bothLimits sets the soft and the hard limit.
func bothLimits(resource int, n uint64) rlimit { return rlimit{resource, unix.Rlimit{Cur: n, Max: n}} }

// limitSupervisor limits what this process does not need. Its children inherit the limits.
func limitSupervisor() error {
	return errors.Join(
		lowerLimit(0, bothLimits(unix.RLIMIT_FSIZE, maxFile)),
		lowerLimit(0, bothLimits(unix.RLIMIT_CORE, 0)),
	)
}

// rlimits returns the limits of each process of a run, in addition to those of limitSupervisor.
func (l Limits) rlimits(run uint64) []rlimit {
	seconds := uint64(l.CPUTime.Std() / time.Second)
	return []rlimit{
		// The soft limit comes first, because the hard limit sends SIGKILL, whose cause would be unknown.
		{unix.RLIMIT_CPU, unix.Rlimit{Cur: seconds, Max: seconds + 1}},
		bothLimits(unix.RLIMIT_DATA, l.Memory),
		bothLimits(unix.RLIMIT_NPROC, l.Processes),
		bothLimits(unix.RLIMIT_NOFILE, maxDescriptors),
		bothLimits(supervisorMark, firstMark+uint64(os.Getpid())%marks),
		bothLimits(runMark, firstMark+run%marks), // the last one: a process with this mark has all other limits
	}
}

// markChildren gives this process the soft limit by which its next children are recognized. Its hard limit stays, so that it
// can be changed for the next run.
func markChildren(mark int, of uint64) error {
	var limit unix.Rlimit
	err := unix.Prlimit(0, mark, nil, &limit)
	if err == nil {
		limit.Cur = min(firstMark+of%marks, limit.Max)
		err = unix.Prlimit(0, mark, &limit, nil)
	}
	if err != nil {
		return fmt.Errorf("mark the programs: %w", err)
	}
	return nil
}

// withProcessLimit calls start with a lower soft limit on processes, which the started program inherits. A fork bomb
// would outrun applyLimits. This process cannot keep the limit, because it needs new threads while a bomb runs.
//
// A program also starts if its user has reached the limit, because it may not need to fork. Then the limit is doubled
// until start succeeds.
func withProcessLimit(processes uint64, start func() error) error {
	var own unix.Rlimit
	if err := unix.Prlimit(0, unix.RLIMIT_NPROC, nil, &own); err != nil {
		return fmt.Errorf("read the limit on processes: %w", err)
	}
	defer func() { _ = unix.Prlimit(0, unix.RLIMIT_NPROC, &own, nil) }() // within the hard limit, so it cannot fail

	for limit := max(processes, 1); ; limit *= 2 {
		if err := unix.Prlimit(0, unix.RLIMIT_NPROC, &unix.Rlimit{Cur: min(limit, own.Cur), Max: own.Max}, nil); err != nil {
			return fmt.Errorf("limit the program's processes: %w", err)
		}

		err := start()
		canRaise := limit < min(own.Cur, maxProcesses)
		if !errors.Is(err, unix.EAGAIN) || !canRaise {
			return err
		}
	}
}

// reserveThreads leaves the Go runtime with idle threads. Creating one can fail during withProcessLimit, which is fatal.
func reserveThreads() {
	const threads = 6 // one runs goroutines, and the others may be in system calls
	runtime.GOMAXPROCS(1)

	var locked, done sync.WaitGroup
	locked.Add(threads)
	for range threads {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
}

// applyLimits limits a program that was just started, and its children so far. Later ones inherit the limits.
//
// The hard limits cannot be set before the program starts: Go runs nothing between fork and exec, and a launcher would take
// more time than most scripts. So a process that is being forked or orphaned at that moment can be missed. The next call
// limits it, as a member of the run that it started in.
func (s *supervisorProcess) applyLimits(l Limits, run uint64, leader int) error {
	limited := map[int]bool{}
	for more := true; more; {
		more = false
		for _, pid := range descendants(append(s.orphans(), leader)...) {
			mark, err := readLimit(pid, runMark)
			if err != nil || isMark(mark.Max) || limited[pid] {
				continue
			}
			limited[pid] = true
			more = true

			of := run
			if isMark(mark.Cur) {
				of = mark.Cur - firstMark
			}
			for _, limit := range l.rlimits(of) {
				if err := lowerLimit(pid, limit); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// lowerLimit sets a limit of a process, unless it has a lower one. It ignores a process that has exited, or that has
// switched users under a grant.
func lowerLimit(pid int, limit rlimit) error {
	var had unix.Rlimit
	err := unix.Prlimit(pid, limit.resource, nil, &had)
	if err == nil {
		limit.Max = min(limit.Max, had.Max)
		limit.Cur = min(limit.Cur, limit.Max)
		err = unix.Prlimit(pid, limit.resource, &limit.Rlimit, nil)
	}

	isGone := errors.Is(err, unix.ESRCH)
	hasSwitchedUser := errors.Is(err, unix.EPERM) && pid != 0
	if err != nil && !isGone && !hasSwitchedUser {
		return fmt.Errorf("set the program's resource limits: %w", err)
	}
	return nil
}

// readMark returns the mark of a process. ok is false if it has none.
func readMark(pid, mark int) (of uint64, ok bool) {
	limit, err := readLimit(pid, mark)
	switch {
	case err != nil:
		return 0, false
	case isMark(limit.Max):
		return limit.Max - firstMark, true
	case isMark(limit.Cur):
		return limit.Cur - firstMark, true
	default:
		return 0, false
	}
}

func isMark(limit uint64) bool { return limit >= firstMark && limit < firstMark+marks }

// readLimit returns a limit of a process, even if it has switched users.
func readLimit(pid, resource int) (unix.Rlimit, error) {
	var limit unix.Rlimit
	err := unix.Prlimit(pid, resource, nil, &limit)
	if errors.Is(err, unix.EPERM) {
		return readOthersLimit(pid, limitNames[resource])
	}
	return limit, err
}

// limitNames are the names in /proc/PID/limits, which all users may read.
var limitNames = map[int]string{runMark: "Max file locks", supervisorMark: "Max realtime timeout"}

// readOthersLimit returns a limit of a process of another user. procfs omits the hard limits.
func readOthersLimit(pid int, name string) (limit unix.Rlimit, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid))
	if err != nil {
		return limit, err
	}
	for line := range strings.Lines(string(text)) {
		if values, found := strings.CutPrefix(line, name); found {
			if fields := strings.Fields(values); len(fields) > 1 {
				return unix.Rlimit{Cur: parseLimit(fields[0]), Max: parseLimit(fields[1])}, nil
			}
		}
	}
	return limit, fmt.Errorf("process %d has no limit %q", pid, name)
}

func parseLimit(text string) uint64 {
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		return n
	}
	return unix.RLIM_INFINITY // "unlimited"
}
