//go:build !(amd64 || arm64) || portable

package rawsys

import (
	"errors"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// Each system call below notifies the scheduler itself, so Repeater.Sleep need not.

func entersyscall()      {}
func entersyscallblock() {}
func exitsyscall()       {}

// BootTime reads CLOCK_BOOTTIME, which never steps and includes the time that the host was suspended.
func BootTime() time.Duration {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // every kernel that Go supports has this clock
	return time.Duration(ts.Nano())
}

func poll(fd int, timeout time.Duration) (readable bool, errno unix.Errno) {
	ts := unix.NsecToTimespec(int64(timeout))
	limit := &ts
	if timeout == Never {
		limit = nil
	}
	n, err := unix.Ppoll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, limit, nil)
	return n > 0, errnoOf(err)
}

func pollLong(fds []unix.PollFd, limit *unix.Timespec) error {
	_, err := unix.Ppoll(fds, limit, nil)
	return err
}

func sendto(d *Datagram) unix.Errno {
	var to unix.Sockaddr
	switch d.to.family {
	case unix.AF_INET:
		to = &d.to.ipv4
	case unix.AF_INET6:
		to = &d.to.ipv6
	case unix.AF_PACKET:
		to = &d.to.link
	}
	return errnoOf(unix.Sendto(d.FD, d.Data, unix.MSG_DONTWAIT, to))
}

func errnoOf(err error) unix.Errno {
	errno, _ := errors.AsType[unix.Errno](err) // system calls return no other errors
	return errno
}

func recordSend(p *Periodic, now time.Duration) {
	p.SentAt.Store(int64(now))
	p.Sent.Add(1)
}

// sockaddr has room for each kind of address, so that setting one does not allocate.
type sockaddr struct {
	family int
	ipv4   unix.SockaddrInet4
	ipv6   unix.SockaddrInet6
	link   unix.SockaddrLinklayer
}

func (s *sockaddr) setIP(to netip.AddrPort, scope int) {
	if to.Addr().Is4() {
		s.family = unix.AF_INET
		s.ipv4 = unix.SockaddrInet4{Port: int(to.Port()), Addr: to.Addr().As4()}
		return
	}
	s.family = unix.AF_INET6
	s.ipv6 = unix.SockaddrInet6{Port: int(to.Port()), Addr: to.Addr().As16(), ZoneId: uint32(scope)}
}

func (s *sockaddr) setInterface(index int) {
	s.family = unix.AF_PACKET
	s.link = unix.SockaddrLinklayer{Ifindex: index}
}

func recvfrom(fd int, buffer []byte) (int, Origin, error) {
	n, address, err := unix.Recvfrom(fd, buffer, 0)
	if err != nil {
		return 0, Origin{}, err
	}

	var from Origin
	switch a := address.(type) {
	case *unix.SockaddrInet4:
		from.Port = a.Port
	case *unix.SockaddrInet6:
		from.Port = a.Port
	case *unix.SockaddrLinklayer:
		from = Origin{Interface: a.Ifindex, HardwareType: a.Hatype, PacketType: a.Pkttype}
	}
	return n, from, nil
}

// receiveCall reads one datagram at a time.
type receiveCall struct{}

func newReceiveCall([][]byte) receiveCall { return receiveCall{} }

func (receiveCall) do(fd int, buffers, received [][]byte) (int, error) {
	n, err := unix.Read(fd, buffers[0])
	if err != nil {
		return 0, err
	}
	received[0] = buffers[0][:n]
	return 1, nil
}
