// Package reloadsocket requests a reload from a running process and returns the result, which a signal cannot do.
//
// The socket is abstract and named after the process ID, so it can be found even when the configuration file is broken.
// Abstract sockets have no file mode, so both ends check their peer's credentials. The package does not know what a
// reload does.
package reloadsocket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/go-json-experiment/json"
	"golang.org/x/sys/unix"
)

const (
	// timeout bounds the wait for a result, and its delivery.
	timeout = 30 * time.Second
	// acceptRetry is the pause after a failed accept, for example when file descriptors run out.
	acceptRetry = 100 * time.Millisecond
)

// ErrNotListening means that the process has not received the request.
var ErrNotListening = errors.New("it does not accept reload requests")

// Result is the outcome of a reload.
type Result struct {
	// Pending are the changed settings that a reload cannot apply.
	Pending []string `json:"pending,omitempty"`
	Error   string   `json:"error,omitempty"`
}

func address(pid int) *net.UnixAddr {
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprintf("@lvs-agent/%d/reload", pid)}
}

// Serve calls reload for each connection from root or this process's user, until stop is called.
func Serve(reload func() Result) (stop func(), err error) {
	listener, err := net.ListenUnix("unix", address(os.Getpid()))
	if err != nil {
		return nil, err
	}

	go func() {
		for {
			switch conn, err := listener.AcceptUnix(); {
			case errors.Is(err, net.ErrClosed):
				return
			case err != nil:
				time.Sleep(acceptRetry)
			default:
				respond(conn, reload)
			}
		}
	}()
	return func() { _ = listener.Close() }, nil
}

func respond(conn *net.UnixConn, reload func() Result) {
	defer func() { _ = conn.Close() }()

	result := Result{Error: "permission denied: run this as root or as the agent's user"}
	if mayReload(conn) {
		result = reload()
	}

	_ = conn.SetDeadline(time.Now().Add(timeout))
	_ = json.MarshalWrite(conn, result) // the client reports a missing result
}

// mayReload reports whether the peer is root or this process's user.
func mayReload(conn *net.UnixConn) bool {
	peer, err := peerOf(conn)
	if err != nil {
		return false
	}
	return peer.Uid == 0 || int(peer.Uid) == os.Geteuid()
}

// Request has a process reload, and waits for the result.
func Request(ctx context.Context, pid int) (result Result, err error) {
	conn, err := net.DialUnix("unix", nil, address(pid))
	if err != nil {
		return result, fmt.Errorf("process %d: %w", pid, ErrNotListening)
	}
	defer func() { _ = conn.Close() }()

	if peer, err := peerOf(conn); err != nil || int(peer.Pid) != pid {
		return result, fmt.Errorf("process %d: %w: another process holds its socket", pid, ErrNotListening)
	}

	_ = conn.SetDeadline(time.Now().Add(timeout))
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	if err := json.UnmarshalRead(conn, &result); err != nil {
		return result, fmt.Errorf("process %d returned no result: %w: see its log", pid, err)
	}
	return result, nil
}

func peerOf(conn *net.UnixConn) (peer *unix.Ucred, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	errControl := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	return peer, errors.Join(err, errControl)
}
