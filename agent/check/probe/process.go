package probe

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RunningProcesses keeps a process check passing for as long as they run.
type RunningProcesses struct {
	wanted    spec.Processes
	processes []process
}

// HasAny reports whether any process is known.
func (r RunningProcesses) HasAny() bool { return len(r.processes) > 0 }

// Equal reports whether both have the same processes.
func (r RunningProcesses) Equal(other RunningProcesses) bool {
	return slices.Equal(r.processes, other.processes)
}

// process identifies a process. Its start time distinguishes it from a later one with the same PID.
type process struct {
	proc  procfs.Proc
	start uint64 // in clock ticks after the boot
}

// findProcesses looks for the processes in /proc, as pgrep does. It notes them, or returns why there are not enough.
// It starts no program.
func findProcesses(ctx context.Context, wanted spec.Processes) error {
	found := RunningProcesses{wanted: wanted}
	all, err := procfs.AllProcs()
	if err != nil {
		return fmt.Errorf("look for processes: %w", err)
	}

	var alike string // the command line of a process with the same name
	for _, proc := range all {
		p, matches, isNamesake, err := inspectProcess(proc, wanted)
		if IsLocal(err) {
			return fmt.Errorf("look for processes: %w", err)
		}

		if matches {
			found.processes = append(found.processes, p)
			if len(found.processes) == wanted.Needed() {
				notesOf(ctx).running.Store(&found)
				return nil
			}
		} else if isNamesake {
			alike = fmt.Sprintf("; process %[1]d has another command line: see ps -fp %[1]d", proc.PID)
		}
	}

	if hidden := ProcessesVisible(); hidden != nil {
		return errors.New(hidden[0].Detail)
	}

	// A command line may have a password, so neither is quoted.
	what := wanted.Process
	if len(wanted.Arguments) > 0 {
		what += " with these arguments"
	}
	if n := len(found.processes); n > 0 {
		return downError{fmt.Errorf("%d of %d processes %s are running%s", n, wanted.Needed(), what, alike)}
	}
	return downError{fmt.Errorf("no process %s is running%s", what, alike)}
}

// inspectProcess reports whether a process matches. isNamesake is set if at least its name does. An error
// usually means that the process has exited.
func inspectProcess(proc procfs.Proc, wanted spec.Processes) (p process, matches, isNamesake bool, err error) {
	wantedName := truncateName(path.Base(wanted.Process))

	// Comm is cheaper than Stat and rules out most processes, but it trims white space.
	if name, err := proc.Comm(); err != nil || name != strings.TrimSpace(wantedName) {
		return p, false, false, err
	}

	name, start, alive, err := readStat(proc)
	if !alive || name != wantedName {
		return p, false, false, err
	}

	p = process{proc, start}
	if name == wanted.Process && len(wanted.Arguments) == 0 {
		return p, true, true, nil
	}

	arguments, err := proc.CmdLine()
	// CmdLine drops trailing empty arguments, which must not fail a check that lists them.
	padded := slices.Concat(arguments, make([]string, len(wanted.Arguments)))
	return p, matchesCommandLine(padded, wanted), len(arguments) > 0, err
}

// longestName is the number of bytes that the kernel keeps of a process's name (TASK_COMM_LEN).
const longestName = 15

func truncateName(name string) string { return name[:min(len(name), longestName)] }

// readStat returns the name and start time of a process. alive is false if it has exited, even if it is still a zombie.
func readStat(proc procfs.Proc) (name string, start uint64, alive bool, err error) {
	stat, err := proc.Stat()
	alive = err == nil && !strings.ContainsAny(stat.State, "ZXx")
	return stat.Comm, stat.Starttime, alive, err
}

// matchesCommandLine compares a command line with the wanted one. The command line of a script starts with its
// interpreter.
func matchesCommandLine(line []string, wanted spec.Processes) bool {
	isPath := strings.Contains(wanted.Process, "/")
	isProgram := func(argument string) bool {
		if isPath {
			return argument == wanted.Process
		}
		return argument == wanted.Process || path.Base(argument) == wanted.Process
	}

	// The caller has compared the kernel's name of the process, which has no directory and may be truncated.
	nameSuffices := !isPath && len(wanted.Process) <= longestName
	if !nameSuffices && !slices.ContainsFunc(line[:min(len(line), 2)], isProgram) {
		return false
	}

	for i := range line {
		end := i + len(wanted.Arguments)
		if end <= len(line) && slices.Equal(line[i:end], wanted.Arguments) {
			return true
		}
	}
	return false
}

// StillRunning checks the known processes, which is faster than looking for them again.
func (r RunningProcesses) StillRunning() bool {
	for _, p := range r.processes {
		if now, matches, _, _ := inspectProcess(p.proc, r.wanted); !matches || now != p {
			return false
		}
	}
	return true
}

// Wait returns true when one of the processes exits, and false when the context is done. It calls skipped for each
// process that it cannot watch.
func (r RunningProcesses) Wait(ctx context.Context, skipped func()) bool {
	ended := make(chan struct{}, len(r.processes))
	for _, p := range r.processes {
		file, err := p.open()
		if errors.Is(err, unix.ESRCH) {
			return true
		}
		if err != nil {
			skipped() // kernels before 5.3 have no pidfd: the next round finds out
			continue
		}
		defer func() { _ = file.Close() }() // also stops the goroutine below

		go func() {
			conn, err := file.SyscallConn()
			if err == nil && conn.Read(hasEnded) == nil {
				ended <- struct{}{}
			}
		}()
	}

	select {
	case <-ended:
		return true
	case <-ctx.Done():
		return false
	}
}

// open returns a descriptor that becomes readable when the process exits.
func (p process) open() (*os.File, error) {
	fd, err := unix.PidfdOpen(p.proc.PID, unix.O_NONBLOCK)
	if errors.Is(err, unix.EINVAL) {
		// Before Linux 5.10, pidfd_open accepts no flags.
		fd, err = unix.PidfdOpen(p.proc.PID, 0)
		if err == nil {
			err = unix.SetNonblock(fd, true)
		}
	}
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(fd), "pidfd")

	// The PID may belong to another process by now. A local error does not show that the process has exited.
	_, start, alive, err := readStat(p.proc)
	sameProcess := alive && start == p.start
	if !sameProcess && !IsLocal(err) {
		_ = file.Close()
		return nil, unix.ESRCH
	}
	return file, nil
}

func hasEnded(pidfd uintptr) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, 0)
	return n > 0 && err == nil
}

// ProcessesVisible reports why the agent cannot see processes of other users on this host.
func ProcessesVisible() spec.FieldErrors {
	if container.Inside() && os.Getpid() == 1 {
		return spec.FieldErrors{{Pointer: "/process", Detail: "the agent's container cannot see the host's processes: " +
			"set pid: host in the Compose file or hostPID: true in the pod, or use a probe instead"}}
	}
	if _, err := os.ReadFile("/proc/1/stat"); err == nil {
		return nil
	}
	return spec.FieldErrors{{Pointer: "/process", Detail: "/proc hides the processes of other users from the agent: " +
		"remove ProtectProc= from its service, or hidepid= from the mount options of /proc"}}
}
