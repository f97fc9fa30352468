package sandbox

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
)

// children returns the children of a thread. That includes zombies. procfs does not read this file.
func children(thread string) []int {
	text, _ := os.ReadFile(thread + "/children")
	var children []int
	for field := range strings.FieldsSeq(string(text)) {
		if pid, err := strconv.Atoi(field); err == nil {
			children = append(children, pid)
		}
	}
	return children
}

// killTimeout bounds how long a run waits for killed processes. The kernel cannot kill a process that waits for a broken
// disk. Later runs try again.
const killTimeout = 2 * time.Second

// killLeftovers kills what remains of a run. Its leader has exited, but is not yet reaped.
func (s *supervisorProcess) killLeftovers(run uint64) {
	polls := backoff.Doubling{First: 200 * time.Microsecond, Max: 10 * time.Millisecond}
	deadline := time.Now().Add(killTimeout)
	for pause := polls.First; time.Now().Before(deadline); pause = polls.After(pause) {
		found := 0
		s.runJob(func() { found = s.killOrphans(run) })
		if found == 0 {
			return
		}
		time.Sleep(pause)
	}
}

// leftovers returns the names of the processes that a run left running, and of those among them that may be daemons.
// Its leader has exited, but is not yet reaped.
func (s *supervisorProcess) leftovers(run uint64) (left, daemons []string) {
	for _, pid := range s.orphans() {
		if of, known := readMark(pid, runMark); !known || of != run%marks {
			continue
		}

		p, err := procfs.NewProc(pid)
		if err != nil {
			continue
		}
		stat, err := p.Stat()
		if err != nil || stat.State == "Z" {
			continue
		}

		name := strings.ToValidUTF8(stat.Comm, "?") // the kernel may truncate it inside a character
		if !slices.Contains(left, name) {
			left = append(left, name)
		}
		if !slices.Contains(daemons, name) && mayBeDaemon(pid, name) {
			daemons = append(daemons, name)
		}
	}
	return left, daemons
}

// mayBeDaemon is false for what correct scripts leave behind: a watchdog's timer, and the tail of a pipeline.
func mayBeDaemon(pid int, name string) bool {
	input, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/0", pid))
	isExiting := err != nil && !hasArguments(pid)
	return name != "sleep" && !strings.HasPrefix(input, "pipe:") && !isExiting
}

// hasArguments is false once a process has released its memory, which it does before it closes its files.
func hasArguments(pid int) bool {
	arguments, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return len(arguments) > 0
}

// killOrphans kills the orphans of this run and of completed ones, and returns how many it has found. Their children
// become orphans next.
func (s *supervisorProcess) killOrphans(run uint64) (found int) {
	for _, pid := range s.orphans() {
		of, known := readMark(pid, runMark)
		belongsToOtherRun := known && of != run%marks
		if belongsToOtherRun && s.isRunning(of) {
			continue
		}

		found++
		_ = unix.Kill(pid, unix.SIGKILL) // it may be dead already
		_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil)
	}
	return found
}

// orphans returns processes whose parents have died. As a subreaper (PR_SET_CHILD_SUBREAPER), this process becomes
// their new parent, even if they have left their session.
//
// It is only called in jobs. So no leader is started meanwhile, and no child's id can be reused, because only jobs wait
// for children.
func (s *supervisorProcess) orphans() []int {
	children := append(children("/proc/self/task/"+strconv.Itoa(os.Getpid())), children("/proc/thread-self")...)
	return slices.DeleteFunc(children, func(pid int) bool {
		_, isLeader := s.leaders[pid]
		return isLeader
	})
}

func (s *supervisorProcess) isRunning(run uint64) bool {
	for _, of := range s.leaders {
		if of%marks == run {
			return true
		}
	}
	return false
}

// killStrays kills the processes left by a supervisor that was killed. It ignores processes whose marks it may not read, and
// those in other PID namespaces: they belong to another agent's supervisor.
func killStrays() {
	here, err := os.Readlink("/proc/self/ns/pid")
	if err != nil {
		return
	}

	for deadline := time.Now().Add(killTimeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		found := false
		processes, _ := procfs.AllProcs()
		for _, p := range processes {
			if isStray(p.PID, here) && unix.Kill(p.PID, unix.SIGKILL) == nil {
				found = true
			}
		}
		if !found {
			return
		}
	}
}

// isStray reports whether a process is in the given PID namespace, and has the mark of a supervisor that no longer runs.
func isStray(pid int, namespace string) bool {
	supervisor, known := readMark(pid, supervisorMark)
	if !known {
		return false
	}

	// procfs.Proc.Namespaces would fail for a process that has unshared its children's PID namespace.
	own, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid))
	if err != nil || own != namespace {
		return false
	}

	// This supervisor has started nothing yet, so a mark with its PID is from an earlier one.
	return int(supervisor) == os.Getpid() || unix.Kill(int(supervisor), 0) == unix.ESRCH
}
