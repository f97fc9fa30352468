package probe

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// firstEphemeral is the lowest port that Linux may choose for a connection (ip_local_port_range), as long as
// ip_unprivileged_port_start has its default.
const firstEphemeral = 1024

// Connector checks whether servers accept TCP connections. There may be thousands of such checks a second. For each,
// net.Dialer would need a goroutine, a timer and a dozen system calls. A Connector has one goroutine for all, needs
// four or five system calls for each, and handles results together.
type Connector struct {
	epoll int
	// wakeup is an eventfd that Wake writes to.
	wakeup *os.File
	events []unix.EpollEvent // buffer for Wait

	mu sync.Mutex
	// attempts are the pending connections by number. Unlike descriptors, numbers are never reused: an event may belong
	// to a connection that was closed already.
	attempts map[uint64]attempt
	// last is the number of the latest attempt. 0 is reserved for wakeup.
	last uint64
}

// attempt is a pending connection.
type attempt struct {
	fd   int
	to   netip.AddrPort
	done func(at time.Time, err error)
}

// NewConnector returns a Connector that has to be closed.
func NewConnector() (*Connector, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create an epoll instance for health checks: %w", err)
	}
	eventfd, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create an eventfd for health checks: %w", err), unix.Close(epoll))
	}

	c := &Connector{
		epoll:    epoll,
		wakeup:   os.NewFile(uintptr(eventfd), "eventfd"),
		events:   make([]unix.EpollEvent, 256),
		attempts: map[uint64]attempt{},
	}
	if err := c.watch(eventfd, unix.EPOLLIN, 0); err != nil {
		return nil, errors.Join(fmt.Errorf("watch an eventfd for health checks: %w", err), c.Close())
	}
	return c, nil
}

// Close is called after the last Start and Wait.
func (c *Connector) Close() error { return errors.Join(c.wakeup.Close(), unix.Close(c.epoll)) }

// Start implements check.Starter for checks that are only a TCP connection.
func (c *Connector) Start(check ServerCheck, onResult func(at time.Time, err error)) (end func(cause error), ok bool) {
	if !check.onlyConnects() {
		return nil, false
	}

	to := probeAddress(check.Server.Address, check.TCP.Address, check.TCP.Port)
	return c.connect(to, socket{source: check.Source, mark: check.FirewallMark}, onResult), true
}

// Wake implements check.Starter.
func (c *Connector) Wake() {
	// An eventfd takes any nonzero number, so the byte order does not matter.
	_, _ = c.wakeup.Write([]byte{1, 0, 0, 0, 0, 0, 0, 0})
}

// maxEpollWait is how long a thread may block in epoll_wait. After 10 ms Go's monitor thread (sysmon) takes away the
// thread's processor, and keeps running for that. For longer waits, park uses Go's poller, which takes several system
// calls.
const maxEpollWait = 8 * time.Millisecond

// Wait implements check.Starter.
func (c *Connector) Wait(d time.Duration) error {
	if d > maxEpollWait && c.Idle() {
		return c.park(d)
	}

	for {
		n, err := unix.EpollWait(c.epoll, c.events, milliseconds(d))
		switch {
		case errors.Is(err, unix.EINTR):
			return nil
		case err != nil:
			return fmt.Errorf("wait for connections of health checks: %w", err)
		}

		now := time.Now()
		for _, event := range c.events[:n] {
			c.finish(event, now)
		}

		// If the buffer was full, more results may be ready. They are collected without waiting.
		if n < len(c.events) {
			return nil
		}
		d = 0
	}
}

// Idle reports whether no connection is pending.
func (c *Connector) Idle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.attempts) == 0
}

// park waits only for Wake, through Go's poller.
func (c *Connector) park(d time.Duration) error {
	err := c.wakeup.SetReadDeadline(time.Now().Add(d))
	if err == nil {
		_, err = c.wakeup.Read(make([]byte, 8))
	}
	if err != nil && !IsExpired(err) {
		return fmt.Errorf("wait for health checks that are due: %w", err)
	}
	return nil
}

// milliseconds rounds down, so that Wait returns early rather than late, but never to 0.
func milliseconds(d time.Duration) int {
	if d <= 0 {
		return 0
	}
	return int(max(1, d.Milliseconds()))
}

// finish handles the end of an attempt.
func (c *Connector) finish(event unix.EpollEvent, now time.Time) {
	a, waiting := c.remove(number(event))
	if !waiting {
		return
	}

	err := a.result(event.Events)
	_ = unix.Close(a.fd) // a close error does not affect the result
	a.done(now, err)
}

// connect starts to connect. onResult is called once, by Wait or on another goroutine: with the result of the attempt, or
// with the cause given to end.
func (c *Connector) connect(to netip.AddrPort, how socket, onResult func(at time.Time, err error)) (end func(cause error)) {
	fd, err := dial(to, how)
	if err != nil {
		go onResult(time.Now(), err)
		return func(error) {}
	}

	c.mu.Lock()
	c.last++
	id := c.last
	c.attempts[id] = attempt{fd: fd, to: to, done: onResult}
	c.mu.Unlock()

	end = func(cause error) {
		if a, waiting := c.remove(id); waiting {
			_ = unix.Close(a.fd)
			go a.done(time.Now(), cause)
		}
	}
	if err := c.watch(fd, unix.EPOLLOUT, id); err != nil {
		end(err)
	}
	return end
}

// watch requests one event for each change of a descriptor.
func (c *Connector) watch(fd int, what uint32, id uint64) error {
	event := unix.EpollEvent{Events: what | unix.EPOLLET}
	setNumber(&event, id)
	return unix.EpollCtl(c.epoll, unix.EPOLL_CTL_ADD, fd, &event)
}

// remove returns an attempt to the first caller, who has to close the socket.
func (c *Connector) remove(id uint64) (_ attempt, waiting bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a, waiting := c.attempts[id]
	delete(c.attempts, id)
	return a, waiting
}

// number returns the attempt's number in an event (epoll_data_t).
func number(event unix.EpollEvent) uint64 {
	return uint64(uint32(event.Fd)) | uint64(uint32(event.Pad))<<32
}

func setNumber(event *unix.EpollEvent, id uint64) { event.Fd, event.Pad = int32(id), int32(id>>32) }

// dial returns a socket that is connecting.
func dial(to netip.AddrPort, how socket) (fd int, err error) {
	family := unix.AF_INET
	if to.Addr().Is6() {
		family = unix.AF_INET6
	}

	fd, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return -1, err
	}

	if err := how.connect(fd, to); err != nil {
		_ = unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

// connect starts to connect a non-blocking socket.
func (s socket) connect(fd int, to netip.AddrPort) error {
	if err := s.prepare(fd, "tcp"); err != nil {
		return err
	}

	if source, err := netip.ParseAddr(s.source); err == nil {
		if err := unix.Bind(fd, sockaddr(netip.AddrPortFrom(source, 0))); err != nil {
			return setupError{"the source " + s.source, err}
		}
	}

	switch err := unix.Connect(fd, sockaddr(to)); err {
	case nil, unix.EINPROGRESS, unix.EINTR:
		return nil
	case unix.EADDRNOTAVAIL:
		return addressNotAvailable(context.Background(), Network{}.dialer(s), to)
	default:
		return err
	}
}

// sockaddr converts an address. Addresses of real servers and checks have no zone.
func sockaddr(a netip.AddrPort) unix.Sockaddr {
	if a.Addr().Is6() {
		return &unix.SockaddrInet6{Port: int(a.Port()), Addr: a.Addr().As16()}
	}
	return &unix.SockaddrInet4{Port: int(a.Port()), Addr: a.Addr().As4()}
}

// result returns the result of a connection from its events.
func (a attempt) result(events uint32) error {
	if events&(unix.EPOLLERR|unix.EPOLLHUP) == 0 {
		return a.checkSelfConnect()
	}

	errno, err := unix.GetsockoptInt(a.fd, unix.SOL_SOCKET, unix.SO_ERROR)
	if err == nil && errno != 0 {
		err = syscall.Errno(errno)
	}
	return err
}

// checkSelfConnect reports a connection to itself as refused. If nothing listens on a local port, the kernel may choose
// that port as the source of the connection, which then connects to itself (simultaneous open, RFC 9293 §3.5).
func (a attempt) checkSelfConnect() error {
	if a.to.Port() < firstEphemeral {
		return nil
	}

	// unix.Getsockname would make another system call, for the protocol.
	local, err := syscall.Getsockname(a.fd)
	if err == nil && addrPort(local) == a.to {
		err = unix.ECONNREFUSED
	}
	return err
}

func addrPort(a syscall.Sockaddr) netip.AddrPort {
	switch a := a.(type) {
	case *syscall.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port))
	case *syscall.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr), uint16(a.Port))
	}
	return netip.AddrPort{}
}
