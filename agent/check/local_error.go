package check

import (
	"errors"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
)

// localError marks the failure of a probe as local when its error number does not show that.
type localError struct{ error }

var errNoFreePort = localError{errors.New("no free local port")}

// isLocal reports whether a probe failed because the director ran out of ports, file descriptors, memory or processes.
// Such a result says nothing about the server. Mistakes in the configuration, such as a wrong source address or a missing
// script, are not local errors, and neither is a missing route.
func isLocal(err error) bool {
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
// director has no source address for the destination. Connecting a UDP socket, which sends nothing, tells them apart.
func (s socket) addressNotAvailable(to netip.AddrPort) error {
	if _, err := netip.ParseAddr(s.source); err == nil || to.Addr().Unmap().Is4() {
		return errNoFreePort
	}
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := s.prepare(fd, "udp"); err != nil {
		return err
	}
	if err := unix.Connect(fd, sockaddr(to)); err != nil {
		return err
	}
	return errNoFreePort
}
