package site

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// maxMessage is more than any request or response, each of which is one packet.
const maxMessage = 256

// dialer opens the sockets of all clients on one thread. Host.DialContext starts a thread for each, which is slow in a guest, and
// cannot choose the source.
type dialer chan func()

func startDialer(ctx context.Context, h *lab.Host) (dialer, <-chan error) {
	d, ended := make(dialer), make(chan error, 1)
	go func() {
		ended <- h.Do(func() error {
			for {
				select {
				case task := <-d:
					task()
				case <-ctx.Done():
					return nil
				}
			}
		})
	}()
	return d, ended
}

// dial returns a socket of that type whose connection is in progress. Its first write waits for the handshake.
func (d dialer) dial(ctx context.Context, socketType int, from, to netip.AddrPort) (_ socket, err error) {
	family := unix.AF_INET6
	if to.Addr().Is4() {
		family = unix.AF_INET
	}

	fd, opened := -1, make(chan struct{})
	open := func() {
		defer close(opened)
		fd, err = unix.Socket(family, socketType|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	}
	select {
	case d <- open:
		<-opened
	case <-ctx.Done():
		return socket{}, context.Cause(ctx)
	}
	if err != nil {
		return socket{}, err
	}

	err = errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Bind(fd, sockaddr(from)))
	if err == nil {
		err = unix.Connect(fd, sockaddr(to))
	}
	if err != nil && !errors.Is(err, unix.EINPROGRESS) {
		return socket{}, errors.Join(err, unix.Close(fd))
	}
	return socket{os.NewFile(uintptr(fd), to.String())}, nil
}

func sockaddr(a netip.AddrPort) unix.Sockaddr {
	if a.Addr().Is4() {
		return &unix.SockaddrInet4{Addr: a.Addr().As4(), Port: int(a.Port())}
	}
	return &unix.SockaddrInet6{Addr: a.Addr().As16(), Port: int(a.Port())}
}

// socket is a client's end of a connection.
type socket struct{ *os.File }

// exchange sends a request, and returns the next message.
func (s socket) exchange(request string) (string, error) {
	if _, err := s.WriteString(request); err != nil {
		return "", err
	}
	return s.receive()
}

func (s socket) receive() (string, error) {
	message := make([]byte, maxMessage)
	n, err := s.Read(message)
	return string(message[:n]), err
}

// hasRepeated reports whether TCP has sent a packet twice.
func (s socket) hasRepeated() (repeated bool) {
	s.control(func(fd int) {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		repeated = err == nil && info.Total_retrans > 0
	})
	return repeated
}

// resetOnClose frees the source port even if the server does not respond.
func (s socket) resetOnClose() {
	s.control(func(fd int) { _ = unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}) })
}

// control does nothing on a closed socket.
func (s socket) control(f func(fd int)) {
	if raw, err := s.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { f(int(fd)) })
	}
}

// serverOf returns the name in a successful response, or "".
func serverOf(response string) string {
	if head, name, _ := strings.Cut(response, "\r\n\r\n"); strings.Contains(head, " 200 ") {
		return name
	}
	return ""
}
