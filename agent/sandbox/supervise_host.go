package sandbox

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	systemd "github.com/coreos/go-systemd/v22/daemon"
	"golang.org/x/sys/unix"
)

// hostSockets begins the names of the abstract sockets on which agents wait for their transient units.
const hostSockets = "@lvs-agent/hook/"

// socketPrefix begins the names of one agent's sockets.
func socketPrefix(uid, pid int) string { return fmt.Sprintf("%s%d/%d/", hostSockets, uid, pid) }

// isHostSupervisor reports whether these are the arguments from unitCommand.
func isHostSupervisor(arguments []string) bool {
	return len(arguments) == 3 && arguments[1] == SupervisorArgument && strings.HasPrefix(arguments[2], hostSockets)
}

// superviseOnHost is the main process of a transient unit. It runs one hook, and kills it if the agent closes the connection
// or dies. It is the installed binary, which may be of another version than the running agent.
func superviseOnHost(socket string) error {
	agent, err := dialAgent(socket)
	if err != nil {
		return fmt.Errorf("connect to the agent: %w", err)
	}
	defer func() { _ = agent.Close() }()
	_, _ = systemd.SdNotify(true, systemd.SdNotifyReady) // the hook must not inherit NOTIFY_SOCKET

	var r request
	if err := json.UnmarshalDecode(jsontext.NewDecoder(agent), &r); err != nil {
		return fmt.Errorf("read the agent's request: %w", err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, agent)
		cancel()
	}()

	s := &supervisorProcess{jobs: make(chan func())}
	s.responses.Writer = agent
	go s.runJobs()
	s.reply(s.runOnHost(ctx, r))
	return nil
}

// dialAgent connects only to the process that the socket's name identifies. Once the agent has stopped waiting, any user can
// listen on that name.
func dialAgent(socket string) (*net.UnixConn, error) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return nil, err
	}

	peer, err := peerOf(conn)
	if err == nil && !strings.HasPrefix(socket, socketPrefix(int(peer.Uid), int(peer.Pid))) {
		err = fmt.Errorf("another process listens on %s", socket)
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func peerOf(conn *net.UnixConn) (peer *unix.Ucred, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	errControl := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	return peer, errors.Join(errControl, err)
}

// runOnHost runs a hook without limits. Its other processes are killed only if ctx is canceled before it exits.
func (s *supervisorProcess) runOnHost(ctx context.Context, r request) response {
	out, err := newOutputPipe()
	if err != nil {
		return r.unstarted(err)
	}
	defer out.close()

	var cmd *exec.Cmd
	s.runJob(func() {
		err = r.orWithShell(func(r request) error {
			cmd = r.hostCommand(ctx, out.writer)
			return cmd.Start()
		})
	})
	if err != nil {
		return r.unstarted(err)
	}

	err = cmd.Wait()
	if err != nil && ctx.Err() != nil {
		s.killLeftovers(r.Run)
	}

	if isStillOpen := out.finish(); isStillOpen {
		discardRest(out.reader)
	}

	a := r.ended(err, &out.output)
	if a.Exit != nil {
		a.Exit.Remedy = "" // it is about limits
	}
	return a
}

// hostCommand prepares one attempt to start a hook in the environment of this process.
func (r request) hostCommand(ctx context.Context, out *os.File) *exec.Cmd {
	cmd := exec.CommandContext(ctx, r.File, r.Line[1:]...)
	cmd.Args[0] = r.Line[0]
	cmd.Dir = "/"
	cmd.Env = slices.Concat([]string{searchPath}, os.Environ(), r.Environment)
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: unix.SIGKILL}
	return cmd
}

// discardRest leaves a reader for as long as a daemon keeps the hook's output open. Without one, the daemon's next write would
// kill it with SIGPIPE. This process does not stay itself, because it would keep an old binary in use.
func discardRest(pipe *os.File) {
	cat := exec.Command("/bin/cat")
	cat.Stdin = pipe
	if err := cat.Start(); err != nil {
		fmt.Fprintln(os.Stderr, "lvs-agent: keep the hook's output open:", err)
	}
}
