package sandbox

import (
	"context"
	"crypto/rand"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"
)

// ErrNoSystemd is why Grant.HostEnvironment has no effect in a container, or under another service manager.
var ErrNoSystemd = errors.New("the agent is not a systemd service")

// unitTimeout is the longest that a hook waits for systemd before it runs in the sandbox.
const unitTimeout = 10 * time.Second

// checkHostEnvironment reports why a grant cannot have HostEnvironment.
func (g Grant) checkHostEnvironment() error {
	switch {
	case !g.HostEnvironment:
		return nil
	case g.Arguments == nil && len(g.Calls) == 0:
		return errors.New("host_environment requires fixed arguments: set arguments, which may be [], or add allow blocks")
	case !slices.ContainsFunc(g.perCall(), Grant.leavesSandbox):
		return errors.New(`host_environment runs a hook as root with all capabilities: set user = "root", and omit capabilities`)
	}
	return nil
}

// leavesSandbox reports whether the grant of one call runs a hook on the host. A call that is restricted stays restricted.
func (g Grant) leavesSandbox() bool {
	return g.HostEnvironment && g.User == "root" && g.Capabilities == nil
}

// startUnit starts a transient unit that runs one hook, and returns the connection to its supervisor. The unit learns of the
// hook only through that connection. So systemd neither expands nor publishes the hook's arguments and secret, and after an
// error it is certain that the hook will not run there.
func (s *Sandbox) startUnit(ctx context.Context, root rights) (*net.UnixConn, error) {
	if !isSystemdService() {
		return nil, ErrNoSystemd
	}
	binary, err := os.Executable()
	if err == nil {
		binary, err = s.admission.admitGranted(binary, root.as)
	}
	if err != nil {
		return nil, fmt.Errorf("run the agent's binary as root: %w", err)
	}

	id := rand.Text()
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: socketPrefix(os.Geteuid(), os.Getpid()) + id})
	if err != nil {
		return nil, err
	}

	timeout := unitTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2) // the other half is for a run in the sandbox
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errors.New("systemd did not start its unit in time"))
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	context.AfterFunc(ctx, func() { _ = listener.Close() })

	go func() {
		line := unitCommand(id, binary, listener.Addr().String())
		if err := s.request(ctx, request{File: line[0], Line: line, Limits: s.limits}, root); err != nil {
			fail(fmt.Errorf("systemd-run: %w", err))
		}
	}()

	unit, err := acceptRoot(listener)
	if err != nil && ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return unit, err
}

func isSystemdService() bool {
	_, err := os.Stat("/run/systemd/system")            // sd_booted(3)
	isNotifyService := os.Getenv("NOTIFY_SOCKET") != "" // during an in-place upgrade, the parent is the previous agent
	return err == nil && (isNotifyService || os.Getppid() == 1)
}

// unitCommand starts superviseOnHost. It avoids --pipe and --wait, which need a running D-Bus daemon.
func unitCommand(id, binary, socket string) []string {
	return []string{
		"/usr/bin/systemd-run", "--quiet", "--unit=lvs-hook-" + id, "--description=Hook of lvs-agent",
		"--collect",                         // a failed unit would leave systemd degraded
		"--property=Type=notify",            // systemd-run fails if the supervisor cannot connect
		"--property=KillMode=process",       // daemons outlive the hook
		"--property=DefaultDependencies=no", // stop hooks run while the host shuts down
		"--property=UMask=0077",             // files stay private, as under keepalived
		"--", binary, SupervisorArgument, socket,
	}
}

// acceptRoot returns the first connection from root. Every user can connect to an abstract socket.
func acceptRoot(listener *net.UnixListener) (*net.UnixConn, error) {
	for {
		conn, err := listener.AcceptUnix()
		if err != nil {
			return nil, err
		}
		if peer, err := peerOf(conn); err == nil && peer.Uid == 0 {
			return conn, nil
		}
		_ = conn.Close()
	}
}

// runInUnit runs a hook until it exits or ctx is canceled, and closes the connection.
func runInUnit(ctx context.Context, unit *net.UnixConn, r request, with rights) error {
	defer func() { _ = unit.Close() }()
	with.onHost = true

	stop := context.AfterFunc(ctx, func() {
		_ = unit.CloseWrite() // the supervisor kills the hook, and responds with its last line
		_ = unit.SetDeadline(time.Now().Add(endTimeout))
	})
	defer stop()

	if err := json.MarshalWrite(unit, r); err != nil {
		return &StartError{reason: "send the command to its systemd unit: " + err.Error(), cause: err}
	}

	var a response
	if err := json.UnmarshalDecode(jsontext.NewDecoder(unit), &a); err != nil {
		// The hook may have acted, so this is no StartError, which would run it again.
		a.Lost = fmt.Sprintf("its systemd unit reported no result (%v): see journalctl -u 'lvs-hook-*'", err)
	}
	if a.failed() && ctx.Err() != nil {
		return &EndedError{Cause: context.Cause(ctx), Line: a.Line, with: with}
	}
	return a.result(r.File, with)
}
