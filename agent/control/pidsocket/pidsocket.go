// Package pidsocket connects a command to a running process without a configuration file, a token or a certificate, any of
// which may be broken.
//
// The sockets are abstract and named after the process ID. They have no file mode, so both ends check their peer's
// credentials. The package does not know what they carry.
package pidsocket

import (
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// acceptRetry is the pause after a failed accept, for example when file descriptors run out.
const acceptRetry = 100 * time.Millisecond

// Name distinguishes the sockets of one process.
type Name string

// Address returns the address of a process's socket.
func (n Name) Address(pid int) *net.UnixAddr {
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprintf("@lvs-agent/%d/%s", pid, n)}
}

// Serve calls respond for one connection at a time and closes it, until stop is called. respond must call Authorize.
func (n Name) Serve(respond func(*net.UnixConn)) (stop func(), err error) {
	listener, err := net.ListenUnix("unix", n.Address(os.Getpid()))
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
				respond(conn)
				_ = conn.Close()
			}
		}
	}()
	return func() { _ = listener.Close() }, nil
}

// Dial connects to a process.
func (n Name) Dial(pid int) (*net.UnixConn, error) {
	conn, err := net.DialUnix("unix", nil, n.Address(pid))
	if err != nil {
		return nil, err
	}

	if peer, err := peerOf(conn); err != nil || int(peer.Pid) != pid {
		_ = conn.Close()
		return nil, errors.New("another process holds its socket")
	}
	return conn, nil
}

// Authorize fails unless the peer is root or this process's user.
func Authorize(conn *net.UnixConn) error {
	peer, err := peerOf(conn)
	if err != nil {
		return err
	}
	if peer.Uid != 0 && int(peer.Uid) != os.Geteuid() {
		return errors.New("permission denied: run this as root or as the agent's user")
	}
	return nil
}

func peerOf(conn *net.UnixConn) (peer *unix.Ucred, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	errControl := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	return peer, errors.Join(err, errControl)
}
