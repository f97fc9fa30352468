package probe

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// resolutionTime exceeds the 3 s after which Linux gives up on ARP or neighbor discovery, here or on a router.
const resolutionTime = 3500 * time.Millisecond

// LateErrors remembers the ICMP errors that arrive after a UDP probe has taken silence for a success. That is the only sign of a
// server that is switched off. It belongs to one series, and its zero value is ready to use.
//
// It watches one socket at a time. That bounds the open files, and makes each error that of a separate address resolution.
type LateErrors struct {
	mu       sync.Mutex
	watching bool
	// inARow counts the watched datagrams that did not arrive, and last is the latest one's error.
	inARow int
	last   error
	// refused is the error of the last datagram, if that arrived within its round.
	refused error
	// isOnLink is set if this host was resolving the server's address, and so generates the late errors itself.
	isOnLink bool
	// turn is when the next datagram may be sent, or zero if none is reserved.
	turn time.Time
}

// awaitsTurn reports whether a round must send nothing, because its silence would prove nothing: see Retries.
func (l *LateErrors) awaitsTurn(retries *Retries, server netip.Addr) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	isLimited := l.refused != nil || l.inARow > 0 && !l.isOnLink
	if retries == nil || !isLimited || server.IsLoopback() {
		return false
	}

	if l.turn.IsZero() {
		// The router that reports a dead host is not known, so all such hosts take turns.
		var sender netip.Addr
		if errors.Is(l.refused, syscall.ECONNREFUSED) {
			sender = server
		}
		l.turn = retries.reserve(sender)
	}
	if time.Now().Before(l.turn) {
		return true
	}

	l.turn = time.Time{}
	return false
}

// standing returns the result of a round that sends nothing.
func (l *LateErrors) standing() error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.refused == nil && l.inARow > 1 {
		return l.last
	}
	return l.refused
}

// judgeSilence returns the result of a probe that got neither a response nor an error in time. It takes over the connection.
func (l *LateErrors) judgeSilence(conn net.Conn) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	// One failed resolution may be packet loss, so it takes a second one, or one that is overdue now.
	l.refused, l.isOnLink = nil, awaitsResolution(conn)
	failsAgain := l.inARow == 1 && l.isOnLink

	if l.watching {
		_ = conn.Close() // nothing is left to read
	} else {
		l.watching = true
		time.AfterFunc(resolutionTime, func() { l.collect(conn) })
	}

	if l.inARow > 1 || failsAgain {
		return l.last
	}
	return nil
}

func (l *LateErrors) collect(conn net.Conn) {
	errno := querySocket(conn, func(fd int) (int, error) { return unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR) })
	_ = conn.Close() // nothing is left to read

	l.mu.Lock()
	defer l.mu.Unlock()

	l.watching = false
	if errno == 0 {
		l.inARow = 0
		return
	}
	l.inARow++
	l.last = syscall.Errno(errno)
}

// noteResult records a response, or the error of a round.
func (l *LateErrors) noteResult(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.refused = nil
	if errno, isICMP := errors.AsType[syscall.Errno](err); isICMP {
		l.refused = errno
	}
	if err == nil {
		l.inARow = 0
	}
}

// awaitsResolution reports whether the datagram has not left this host yet (udp(7), SIOCOUTQ).
func awaitsResolution(conn net.Conn) bool {
	return querySocket(conn, func(fd int) (int, error) { return unix.IoctlGetInt(fd, unix.SIOCOUTQ) }) > 0
}

// querySocket returns 0 if the value cannot be read, which is no evidence against a server.
func querySocket(conn net.Conn, query func(fd int) (int, error)) (value int) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0
	}

	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { value, _ = query(int(fd)) })
	}
	return value
}
