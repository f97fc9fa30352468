package rawsys

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Program is what Start executes.
type Program struct {
	// Path is the executable. Arguments begin with the name under which it runs.
	Path                   string
	Arguments, Environment []string
	// Files become its descriptors, from 0.
	Files  []*os.File
	Limits []Limit
}

// Limit is a resource limit (setrlimit(2)).
type Limit struct {
	Resource int
	unix.Rlimit
}

// Start starts a program whose limits hold from its first instruction, which os.StartProcess cannot do.
//
// The program runs in the root directory and in a session of its own, with the default action for every signal. The kernel
// kills it when the calling thread exits (PR_SET_PDEATHSIG), so the caller must be locked to a thread that outlives it.
func Start(p Program) (*os.Process, error) {
	failures, report, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer func() { _ = failures.Close() }()

	pid, err := forkProgram(p, report)
	_ = report.Close()
	if err != nil {
		return nil, &os.PathError{Op: "fork", Path: p.Path, Err: err}
	}
	process, _ := os.FindProcess(pid) // it always succeeds on Linux

	// A successful exec closes the pipe, so there is nothing to read.
	var errno uint32
	err = binary.Read(failures, binary.NativeEndian, &errno)
	switch {
	case errors.Is(err, io.EOF):
		return process, nil
	case err == nil:
		err = unix.Errno(errno)
	}
	_ = process.Kill()
	_, _ = process.Wait()
	return nil, &os.PathError{Op: "exec", Path: p.Path, Err: err}
}

// child has all that the child needs between fork and exec, where it cannot allocate.
type child struct {
	path                   *byte
	arguments, environment **byte
	// files and report are above the program's descriptors, so that setting up one overwrites no other.
	files  []int
	report int
	limits []Limit
	parent uintptr
}

// forkProgram forks a child that executes the program, or else writes the error number to report.
func forkProgram(p Program, report *os.File) (pid int, err error) {
	path, errPath := syscall.BytePtrFromString(p.Path)
	arguments, errArguments := syscall.SlicePtrFromStrings(p.Arguments)
	environment, errEnvironment := syscall.SlicePtrFromStrings(p.Environment)
	if err := cmp.Or(errPath, errArguments, errEnvironment); err != nil {
		return 0, err
	}
	c := &child{path: path, arguments: &arguments[0], environment: &environment[0], limits: p.Limits, parent: uintptr(os.Getpid())}

	var copies []int
	defer func() {
		for _, fd := range copies {
			_ = unix.Close(fd)
		}
	}()
	for _, file := range append([]*os.File{report}, p.Files...) {
		fd, err := unix.FcntlInt(file.Fd(), unix.F_DUPFD_CLOEXEC, len(p.Files))
		if err != nil {
			return 0, err
		}
		copies = append(copies, fd)
	}
	c.report, c.files = copies[0], copies[1:]

	// The child inherits the blocked signals, so that it cannot enter a handler of the runtime.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var all, before unix.Sigset_t
	for i := range all.Val {
		all.Val[i] = ^all.Val[i]
	}
	if err := unix.PthreadSigmask(unix.SIG_SETMASK, &all, &before); err != nil {
		return 0, err
	}
	defer func() { _ = unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil) }()

	if pid = c.fork(); pid < 0 {
		return 0, unix.Errno(-pid)
	}
	return pid, nil
}

// The child has only one thread and may share the parent's memory, so it must not enter the runtime. The functions below
// therefore neither allocate, grow the stack nor write outside it, and they call only each other and syscall.RawSyscall6.
// They are small because the linker limits the stack of nosplit calls, which an unoptimized build would exceed.

// fork returns the result of clone, and only in the parent. The child may overwrite this frame, so it must not be the caller's.
//
//go:noinline
//go:nosplit
//go:norace
func (c *child) fork() int {
	if result := clone(); result != 0 {
		return result
	}
	c.exit(c.run())
	return 0
}

// run sets up this process and executes the program. It returns only if that fails.
//
//go:nosplit
//go:norace
func (c *child) run() unix.Errno {
	if errno := c.detach(); errno != 0 {
		return errno
	}
	if errno := c.setFilesAndLimits(); errno != 0 {
		return errno
	}
	if errno := resetSignals(); errno != 0 {
		return errno
	}
	return c.exec()
}

var rootDirectory = [...]byte{'/', 0}

// detach leaves the parent's session and directory, but makes sure that this process does not outlive it.
//
//go:nosplit
//go:norace
func (c *child) detach() (errno unix.Errno) {
	if _, _, errno = syscall.RawSyscall6(unix.SYS_SETSID, 0, 0, 0, 0, 0, 0); errno != 0 {
		return errno
	}
	if _, _, errno = syscall.RawSyscall6(unix.SYS_CHDIR, uintptr(unsafe.Pointer(&rootDirectory)), 0, 0, 0, 0, 0); errno != 0 {
		return errno
	}

	if _, _, errno = syscall.RawSyscall6(unix.SYS_PRCTL, unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0, 0); errno != 0 {
		return errno
	}
	if parent, _, _ := syscall.RawSyscall6(unix.SYS_GETPPID, 0, 0, 0, 0, 0, 0); parent != c.parent {
		return unix.ESRCH // it died too early for the signal
	}
	return 0
}

//go:nosplit
//go:norace
func (c *child) setFilesAndLimits() (errno unix.Errno) {
	for to, from := range c.files {
		if _, _, errno = syscall.RawSyscall6(unix.SYS_DUP3, uintptr(from), uintptr(to), 0, 0, 0, 0); errno != 0 {
			return errno
		}
	}

	for _, limit := range c.limits {
		_, _, errno = syscall.RawSyscall6(unix.SYS_PRLIMIT64, 0, uintptr(limit.Resource), uintptr(unsafe.Pointer(&limit.Rlimit)), 0, 0, 0)
		if errno != 0 {
			return errno
		}
	}
	return 0
}

// zeros is an empty signal set, and also a struct sigaction with SIG_DFL, whatever the order of its fields.
var zeros [4]uint64

// resetSignals removes the runtime's handlers, and then unblocks all signals.
//
//go:nosplit
//go:norace
func resetSignals() unix.Errno {
	const lastSignal = 64
	const setSize = lastSignal / 8
	for signal := uintptr(1); signal <= lastSignal; signal++ {
		// This fails only for SIGKILL and SIGSTOP, which have no handler.
		_, _, _ = syscall.RawSyscall6(unix.SYS_RT_SIGACTION, signal, uintptr(unsafe.Pointer(&zeros)), 0, setSize, 0, 0)
	}

	_, _, errno := syscall.RawSyscall6(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, uintptr(unsafe.Pointer(&zeros)), 0, setSize, 0, 0)
	return errno
}

//go:nosplit
//go:norace
func (c *child) exec() unix.Errno {
	_, _, errno := syscall.RawSyscall6(unix.SYS_EXECVE, uintptr(unsafe.Pointer(c.path)),
		uintptr(unsafe.Pointer(c.arguments)), uintptr(unsafe.Pointer(c.environment)), 0, 0, 0)
	return errno
}

// exit reports why the program did not start, and never returns.
//
//go:nosplit
//go:norace
func (c *child) exit(why unix.Errno) {
	errno := uint32(why)
	_, _, _ = syscall.RawSyscall6(unix.SYS_WRITE, uintptr(c.report), uintptr(unsafe.Pointer(&errno)), unsafe.Sizeof(errno), 0, 0, 0)
	for {
		_, _, _ = syscall.RawSyscall6(unix.SYS_EXIT_GROUP, 1, 0, 0, 0, 0, 0)
	}
}
