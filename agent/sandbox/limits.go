package sandbox

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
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
)

// Marks identify the run and the supervisor that a process belongs to. A process cannot lose its mark by changing its
// session, group, parent or environment.
//
// The marks are resource limits, which children inherit: one that Linux ignores since 2.4 (setrlimit(2)), and one for
// real-time threads, which programs cannot have.
const (
	runMark        = unix.RLIMIT_LOCKS
	supervisorMark = unix.RLIMIT_RTTIME
	firstMark      = 1 << 31 // real limits are lower; with 32 bits, 1<<32 and above mean no limit
	marks          = 1 << 30
)

// rlimits returns the limits of each process of a run. None exceeds a hard limit of this process, which it could not raise.
func (l Limits) rlimits(run uint64) ([]rawsys.Limit, error) {
	seconds := uint64(l.CPUTime.Std() / time.Second)
	limits := []rawsys.Limit{
		// The soft limit comes first, because the hard limit sends SIGKILL, whose cause would be unknown.
		{Resource: unix.RLIMIT_CPU, Rlimit: unix.Rlimit{Cur: seconds, Max: seconds + 1}},
		bothLimits(unix.RLIMIT_DATA, l.Memory),
		bothLimits(unix.RLIMIT_NPROC, l.Processes),
		bothLimits(unix.RLIMIT_NOFILE, maxDescriptors),
		bothLimits(unix.RLIMIT_FSIZE, maxFile),
		bothLimits(unix.RLIMIT_CORE, 0),
		bothLimits(supervisorMark, firstMark+uint64(os.Getpid())%marks),
		bothLimits(runMark, firstMark+run%marks),
	}

	for i, limit := range limits {
		own, err := hardLimit(0, limit.Resource)
		if err != nil {
			return nil, fmt.Errorf("read the supervisor's resource limits: %w", err)
		}
		limits[i].Rlimit = unix.Rlimit{Cur: min(limit.Cur, own), Max: min(limit.Max, own)}
	}
	return limits, nil
}

// bothLimits sets the soft and the hard limit.
func bothLimits(resource int, n uint64) rawsys.Limit {
	return rawsys.Limit{Resource: resource, Rlimit: unix.Rlimit{Cur: n, Max: n}}
}

// readMark returns the mark of a process. ok is false if it has none.
func readMark(pid, mark int) (of uint64, ok bool) {
	limit, err := hardLimit(pid, mark)
	if err != nil || limit < firstMark || limit >= firstMark+marks {
		return 0, false
	}
	return limit - firstMark, true
}

// hardLimit returns a hard limit of a process, even if it has switched users.
func hardLimit(pid, resource int) (uint64, error) {
	var limit unix.Rlimit
	err := unix.Prlimit(pid, resource, nil, &limit)
	if errors.Is(err, unix.EPERM) {
		return othersHardLimit(pid, limitNames[resource])
	}
	return limit.Max, err
}

// limitNames are the names in /proc/PID/limits, which all users may read.
var limitNames = map[int]string{runMark: "Max file locks", supervisorMark: "Max realtime timeout"}

// othersHardLimit returns a hard limit of a process of another user. procfs omits the hard limits.
func othersHardLimit(pid int, name string) (uint64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if values, found := strings.CutPrefix(line, name); found {
			if fields := strings.Fields(values); len(fields) > 1 {
				return parseLimit(fields[1]), nil
			}
		}
	}
	return 0, fmt.Errorf("process %d has no limit %q", pid, name)
}

func parseLimit(text string) uint64 {
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		return n
	}
	return unix.RLIM_INFINITY // "unlimited"
}
