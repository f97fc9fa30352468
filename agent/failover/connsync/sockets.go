package connsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// receiveBuffer holds the messages of a burst of connections while the agent is busy.
const receiveBuffer = 4 << 20

// sockets is the network of a real interface.
type sockets struct {
	group
	index int
	// member has joined the group, and sends to the other hosts. feeder reaches only this host.
	member, feeder *os.File
	memberInode    uint64
	feederPort     int
	// feeding is set during Feed. At other times, a message from feederPort is from another host.
	feeding atomic.Bool
	// tap sees what the kernel's master daemon sends, which no UDP socket does, and what the firewall will drop.
	tap      *os.File
	tapDrops atomic.Uint64
}

func openSockets(g group) (Network, error) {
	iface, err := net.InterfaceByName(g.iface)
	if err != nil {
		return nil, err
	}

	s := &sockets{group: g, index: iface.Index}
	var errs [3]error
	s.member, errs[0] = openSocket(familyOf(g.address), unix.SOCK_DGRAM, s.join)
	s.feeder, errs[1] = openSocket(familyOf(g.address), unix.SOCK_DGRAM, s.prepareFeeder)
	s.tap, errs[2] = openSocket(unix.AF_PACKET, unix.SOCK_DGRAM, s.prepareTap)
	if err := cmp.Or(errs[:]...); err != nil {
		_ = s.Close() // some are not open
		return nil, fmt.Errorf("open a socket for connection sync: %w", err)
	}

	go loadXFRM()
	return s, nil
}

func openSocket(family, kind int, prepare func(fd int) error) (*os.File, error) {
	return openSocketFor(family, kind, 0, prepare)
}

func openSocketFor(family, kind, protocol int, prepare func(fd int) error) (*os.File, error) {
	fd, err := unix.Socket(family, kind|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
	if err != nil {
		return nil, err
	}

	// A process in a user namespace cannot force the size.
	if unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBuffer) != nil {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, receiveBuffer)
	}

	if err := prepare(fd); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), "connection sync"), nil
}

func (s *sockets) Close() error {
	return errors.Join(s.member.Close(), s.feeder.Close(), s.tap.Close())
}

func familyOf(address netip.Addr) int {
	if address.Is6() {
		return unix.AF_INET6
	}
	return unix.AF_INET
}

func (s *sockets) sockaddr() unix.Sockaddr {
	if s.address.Is6() {
		return &unix.SockaddrInet6{Addr: s.address.As16(), Port: s.port, ZoneId: uint32(s.index)}
	}
	return &unix.SockaddrInet4{Addr: s.address.As4(), Port: s.port}
}

func portOf(a unix.Sockaddr) int {
	switch a := a.(type) {
	case *unix.SockaddrInet4:
		return a.Port
	case *unix.SockaddrInet6:
		return a.Port
	}
	return 0
}

// sendWith sets how far a socket's multicast goes, and whether this host gets it.
func (s *sockets) sendWith(fd, ttl, loop int) error {
	level, ttlOption, loopOption := unix.IPPROTO_IP, unix.IP_MULTICAST_TTL, unix.IP_MULTICAST_LOOP
	if s.address.Is6() {
		level, ttlOption, loopOption = unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, unix.IPV6_MULTICAST_LOOP
	}

	return errors.Join(
		unix.BindToDevice(fd, s.iface),
		unix.SetsockoptInt(fd, level, ttlOption, ttl),
		unix.SetsockoptInt(fd, level, loopOption, loop),
	)
}

// join binds to the group's address, as the kernel's daemon does, so that no unicast gets in.
func (s *sockets) join(fd int) error {
	var file unix.Stat_t
	err := errors.Join(
		unix.Fstat(fd, &file),
		s.sendWith(fd, s.ttl, 0),
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.Bind(fd, s.sockaddr()),
	)
	if err != nil {
		return err
	}
	s.memberInode = file.Ino

	if s.address.Is6() {
		membership := &unix.IPv6Mreq{Multiaddr: s.address.As16(), Interface: uint32(s.index)}
		return unix.SetsockoptIPv6Mreq(fd, unix.IPPROTO_IPV6, unix.IPV6_JOIN_GROUP, membership)
	}
	membership := &unix.IPMreqn{Multiaddr: s.address.As4(), Ifindex: int32(s.index)}
	return unix.SetsockoptIPMreqn(fd, unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP, membership)
}

func (s *sockets) prepareFeeder(fd int) error {
	anyPort := unix.Sockaddr(&unix.SockaddrInet4{})
	if s.address.Is6() {
		anyPort = &unix.SockaddrInet6{}
	}
	if err := errors.Join(s.sendWith(fd, 0, 1), unix.Bind(fd, anyPort), dropEverything(fd)); err != nil {
		return err
	}

	own, err := unix.Getsockname(fd)
	s.feederPort = portOf(own)
	return err
}

// Listen implements Network.
func (s *sockets) Listen(ctx context.Context, handle func([]byte, Arrival)) error {
	readers, ctx := errgroup.WithContext(ctx)
	readers.Go(func() error {
		return receive(ctx, s.member, func(message []byte, from rawsys.Origin) {
			fromOwnFeeder := from.Port == s.feederPort && s.feeding.Load()
			if !fromOwnFeeder {
				handle(message, Received)
			}
		})
	})
	readers.Go(func() error { return s.listenOnTap(ctx, handle) })
	return readers.Wait()
}

// receive reads datagrams until the context is done.
func receive(ctx context.Context, f *os.File, handle func([]byte, rawsys.Origin)) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}

	stop := context.AfterFunc(ctx, func() { _ = f.SetReadDeadline(time.Now()) })
	defer stop()

	buffer := make([]byte, 1<<16)
	var failure error
	readOne := func(fd uintptr) (done bool) {
		n, from, err := rawsys.ReceiveFrom(int(fd), buffer)
		switch {
		case err == nil:
			handle(buffer[:n], from)
		case errors.Is(err, unix.EAGAIN):
			return false
		case !isTransient(err):
			failure = err
		}
		return true
	}

	for failure == nil && err == nil {
		err = raw.Read(readOne)
	}
	return cmp.Or(ctx.Err(), failure, err)
}

// receiveAll is like receive, and also reads the datagrams that are queued when the context is done.
func receiveAll(ctx context.Context, f *os.File, handle func([]byte, rawsys.Origin)) error {
	return errors.Join(receive(ctx, f, handle), drain(f, handle))
}

// drain makes a socket accept no more datagrams, and reads those in its queue.
func drain(f *os.File, handle func([]byte, rawsys.Origin)) (failure error) {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}

	err = raw.Control(func(fd uintptr) {
		failure = dropEverything(int(fd))
		for buffer := make([]byte, 1<<16); failure == nil; {
			if n, from, err := rawsys.ReceiveFrom(int(fd), buffer); err == nil {
				handle(buffer[:n], from)
			} else if !isTransient(err) {
				failure = err
			}
		}
	})

	if errors.Is(failure, unix.EAGAIN) {
		return nil
	}
	return cmp.Or(err, failure)
}

// isTransient reports whether a socket works again after an error, at the latest when its link is up.
func isTransient(err error) bool { return errors.Is(err, unix.EINTR) || errors.Is(err, unix.ENETDOWN) }

// Send implements Network.
func (s *sockets) Send(message []byte) error {
	err := s.sendFrom(s.member, message)
	if err == nil {
		return nil
	}

	if iface, gone := net.InterfaceByName(s.iface); gone != nil || iface.Index != s.index {
		return errInterfaceGone
	}
	return err
}

// sendFrom never waits: a message that does not fit into the socket's buffer is lost.
func (s *sockets) sendFrom(f *os.File, message []byte) (failure error) {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	err = raw.Control(func(fd uintptr) { failure = unix.Sendto(int(fd), message, 0, s.sockaddr()) })
	return cmp.Or(err, failure)
}
