package probe

import (
	"context"
	"errors"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
)

// localError marks the failure of a probe as local when its error number does not show that.
type localError struct{ error }

var errNoFreePort = localError{errors.New("no free local port")}

// IsLocal reports whether a probe failed because the director ran out of ports, file descriptors, memory or processes. Such
// a result does not reflect the server's health. Mistakes in the configuration, such as a wrong source address or a missing
// script, are not local errors, and neither is a missing route.
func IsLocal(err error) bool {
	if err == nil {
		return false
	}
	if _, marked := errors.AsType[localError](err); marked || errors.Is(err, sandbox.ErrSupervisorLost) {
		return true
	}

	switch errno, _ := errors.AsType[syscall.Errno](err); errno {
	case unix.EMFILE, unix.ENFILE, unix.ENOMEM, unix.ENOBUFS,
		unix.EAGAIN,     // fork: no process slot; connect: no free UDP port
		unix.EADDRINUSE, // bind: no free port
		unix.ENOSPC:     // epoll_ctl: no free watch
		return true
	}
	return false
}

// addressNotAvailable explains EADDRNOTAVAIL from a TCP connect. It means that no port is free or, with IPv6, that the
// director has no source address for the destination. Connecting a UDP socket, which sends nothing, distinguishes the two.
func addressNotAvailable(ctx context.Context, dial dialFunc, to netip.AddrPort) error {
	if to.Addr().Unmap().Is4() {
		return errNoFreePort
	}

	conn, err := dial(ctx, "udp", to.String())
	switch {
	case err == nil:
		_ = conn.Close()
	case errors.Is(err, unix.EADDRNOTAVAIL):
		return unix.EADDRNOTAVAIL
	}
	return errNoFreePort
}
