package handover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Program is the program to start.
type Program struct {
	// Path is the file, which may have been replaced since this process was started. Args starts with the program's
	// name.
	Path string
	Args []string
	// Version is the version of the running program.
	Version string
	// Capabilities are the ambient capabilities of this process. The new one needs them if it is not root.
	Capabilities []uintptr
}

// Listener is a listening socket with the name that the new process knows.
type Listener struct {
	Name string
	net.Listener
}

// Successor is the running process's handle on the new one. After Start, the caller passes through the steps with Send
// and Await. It ends with Release if all of them succeed, and with Kill otherwise.
type Successor struct {
	conn    *connection
	process *os.Process
	version string
	exited  <-chan struct{} // closed when the process exits
}

// Start starts a process to take over the state at the given path, and offers it the sockets.
//
// The new process is a sibling of this one (CLONE_PARENT), so its parent is the service manager. systemd does not wait for a
// main process that is not its child: when stopping the service, it would send SIGTERM and SIGKILL together.
func Start(p Program, statePath string, sockets []Listener) (_ *Successor, err error) {
	ours, theirs, err := newConnectionPair()
	if err != nil {
		return nil, err
	}

	// Use raw descriptors: os.File.Fd would make the socket blocking, for this process too.
	files := []uintptr{0, 1, 2, uintptr(theirs)}
	defer func() {
		for _, fd := range files[3:] {
			_ = unix.Close(int(fd))
		}
		if err != nil {
			err = errors.Join(err, ours.conn.Close())
		}
	}()

	names := make([]string, len(sockets))
	for i, s := range sockets {
		fd, err := duplicate(s.Listener)
		if err != nil {
			return nil, fmt.Errorf("pass on the socket %s: %w", s.Name, err)
		}
		files = append(files, uintptr(fd))
		names[i] = s.Name
	}

	pid, err := syscall.ForkExec(p.Path, p.Args, &syscall.ProcAttr{
		Env:   environment(),
		Files: files,
		Sys:   &syscall.SysProcAttr{AmbientCaps: p.Capabilities, Cloneflags: unix.CLONE_PARENT},
	})
	if err != nil {
		return nil, fmt.Errorf("start the new agent, %s: %w", p.Path, err)
	}
	process, err := os.FindProcess(pid)
	if err != nil {
		return nil, errors.Join(err, syscall.Kill(pid, syscall.SIGKILL))
	}

	s := &Successor{conn: ours, process: process, exited: processExited(process)}
	offer := message{Step: Offer, Protocol: Protocol, Version: p.Version, StatePath: statePath, Listeners: names}
	if err := ours.send(offer, nil); err != nil {
		s.Kill()
		return nil, err
	}
	return s, nil
}

// processExited returns a channel that is closed when p exits. p is not a child of this process.
func processExited(p *os.Process) <-chan struct{} {
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		err := p.WithHandle(func(pidfd uintptr) {
			fds := []unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}
			for interrupted := true; interrupted; {
				_, err := unix.Poll(fds, -1)
				interrupted = errors.Is(err, unix.EINTR)
			}
		})

		// Kernels before 5.4 have no pidfd, so the process is polled instead.
		for err != nil && p.Signal(syscall.Signal(0)) == nil {
			time.Sleep(10 * time.Millisecond)
		}
	}()
	return gone
}

// environment removes WATCHDOG_PID, because the service manager's watchdog now expects messages from another process.
func environment() []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "WATCHDOG_PID=") || strings.HasPrefix(v, environmentVariable+"=")
	})
	return append(env, environmentVariable+"=3")
}

// duplicate returns a new descriptor for a listener.
func duplicate(l net.Listener) (fd int, err error) {
	c, ok := l.(syscall.Conn)
	if !ok {
		return -1, fmt.Errorf("a %T has no descriptor", l)
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return -1, err
	}

	controlErr := raw.Control(func(own uintptr) {
		fd, err = unix.FcntlInt(own, unix.F_DUPFD_CLOEXEC, 3)
	})
	if controlErr != nil {
		return -1, controlErr
	}
	return fd, err
}

// PID returns the id of the new process.
func (s *Successor) PID() int { return s.process.Pid }

// Version returns the version of the new process after it has confirmed Prepared.
func (s *Successor) Version() string { return s.version }

// Send sends the state that belongs to a step.
func (s *Successor) Send(step Step, body any) error {
	return s.conn.send(message{Step: step}, body)
}

// Await waits for the new process to confirm a step. It fails if that process rejects the handover or exits, the timeout
// expires, or ctx is canceled.
func (s *Successor) Await(ctx context.Context, step Step, atMost time.Duration) error {
	m, err := s.conn.receive(ctx, time.Now().Add(atMost))
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("the new agent was not %s within %s", step, spec.Duration(atMost))
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
		return s.explainExit(step)
	case err != nil:
		return err
	case m.Step == Refused:
		return fmt.Errorf("the new agent rejected the handover: %s", m.Reason)
	case m.Step != step:
		return fmt.Errorf("the new agent sent %q instead of %q", m.Step, step)
	}

	if m.Version != "" {
		s.version = m.Version
	}
	return nil
}

// goneTimeout bounds the wait for a process that has closed its connection.
const goneTimeout = time.Second

// explainExit returns why the new process has closed its connection.
func (s *Successor) explainExit(step Step) error {
	select {
	case <-s.exited:
		return fmt.Errorf(
			"the new agent exited before it was %s: see its log; a version that cannot take over never reports that it is %[1]s",
			step,
		)
	case <-time.After(goneTimeout):
		return fmt.Errorf("the new agent stopped responding before it was %s", step)
	}
}

// Kill kills the new process and waits for it to exit.
func (s *Successor) Kill() {
	_ = s.process.Kill() // it may already have exited
	<-s.exited
	_ = s.conn.conn.Close()
}

// Release closes the connection after a complete handover.
func (s *Successor) Release() { _ = s.conn.conn.Close() }

func decode(data []byte, v any) error { return spec.DecodeAnswer(bytes.NewReader(data), v) }
