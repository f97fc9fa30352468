package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// socket has the socket options of a check.
type socket struct {
	source string // an address or an interface, or "" for the kernel's choice
	mark   int64  // the firewall mark, or 0 for none
}

// dialer returns the function that connects for a check.
func (n Network) dialer(how socket) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		// Keep-alive probes are useless for such short connections.
		d := &net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: false}, KeepAlive: -1}
		if how != (socket{}) {
			d.LocalAddr = how.local(network)
			d.Control = how.control
		}

		dial := (*net.Dialer).DialContext
		if n.Dial != nil {
			dial = n.Dial
		}

		notes := notesOf(ctx)
		notes.dials.Add(1)
		defer notes.dials.Add(-1)

		conn, err := dial(d, ctx, network, address)
		return conn, n.dialError(ctx, how, err)
	}
}

// dialError resolves an ambiguous EADDRNOTAVAIL from a net.Dialer, and returns other errors unchanged.
func (n Network) dialError(ctx context.Context, s socket, err error) error {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok || !errors.Is(err, unix.EADDRNOTAVAIL) {
		return err
	}

	if call, ok := errors.AsType[*os.SyscallError](err); ok && call.Syscall == "bind" {
		return setupError{"the source " + s.source, err}
	}
	if to, ok := op.Addr.(*net.TCPAddr); ok {
		return addressNotAvailable(ctx, n.dialer(s), to.AddrPort())
	}
	return err
}

// local returns the source address, or nil for the kernel's choice.
func (s socket) local(network string) net.Addr {
	source, err := netip.ParseAddr(s.source)
	if err != nil {
		return nil
	}

	switch from := netip.AddrPortFrom(source, 0); {
	case strings.HasPrefix(network, "tcp"):
		return net.TCPAddrFromAddrPort(from)
	case strings.HasPrefix(network, "udp"):
		return net.UDPAddrFromAddrPort(from)
	}
	return &net.IPAddr{IP: source.AsSlice(), Zone: source.Zone()}
}

// control sets the socket options before the socket is bound.
func (s socket) control(network, _ string, raw syscall.RawConn) error {
	var failed error
	err := raw.Control(func(fd uintptr) { failed = s.prepare(int(fd), network) })
	return errors.Join(err, failed)
}

func (s socket) prepare(fd int, network string) error {
	if s.mark != 0 {
		if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_MARK, int(s.mark)); err != nil {
			return setupError{fmt.Sprintf("the firewall mark %d", s.mark), err}
		}
	}

	_, parseErr := netip.ParseAddr(s.source)
	isAddress := parseErr == nil
	switch {
	case s.source == "":
	case !isAddress:
		if err := unix.BindToDevice(fd, s.source); err != nil {
			return setupError{"the source " + s.source, err}
		}
	case strings.HasPrefix(network, "tcp"):
		// The kernel then chooses the port when the destination is known, so that checks of many servers can share one.
		return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1)
	}
	return nil
}

// setupError is the error of a socket option. It is a problem on this host, not on the server.
type setupError struct {
	what string
	err  error
}

func (e setupError) Unwrap() error { return e.err }

func (e setupError) Error() string {
	errno, _ := errors.AsType[syscall.Errno](e.err)
	switch errno {
	case unix.ENODEV:
		return e.what + " is not an interface of this director"
	case unix.EADDRNOTAVAIL:
		return e.what + " is not an address of this director"
	case unix.EPERM:
		return e.what + " needs CAP_NET_ADMIN, which the agent does not have"
	}
	return fmt.Sprintf("%s cannot be used: %v", e.what, errno)
}

// dialUntil returns a dialer whose connections are closed when ctx is done, even those that are made later. A library may
// complete a connection in the background after it was canceled, and would keep it.
func dialUntil(ctx context.Context, dial dialFunc) dialFunc {
	return func(dialing context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(dialing, network, address)
		if err == nil {
			context.AfterFunc(ctx, func() { _ = conn.Close() }) // usually it is closed already
		}
		return conn, err
	}
}

// endWithContext makes reads and writes fail when ctx is done. undo cancels that.
func endWithContext(ctx context.Context, conn net.Conn) (undo func() bool) {
	return context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
}

// setOption sets a socket option of a connection.
func setOption(conn net.Conn, level, option, value int) error {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return nil // not a socket of the kernel
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}

	var failed error
	err = raw.Control(func(fd uintptr) { failed = unix.SetsockoptInt(int(fd), level, option, value) })
	if err != nil {
		return err
	}
	return failed
}
