package probe

import (
	"net"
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
}

// judgeSilence returns the result of a probe that got neither a response nor an error in time. It takes over the connection.
func (l *LateErrors) judgeSilence(conn net.Conn) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	// One failed resolution may be packet loss, so it takes a second one, or one that is overdue now.
	failsAgain := l.inARow == 1 && awaitsResolution(conn)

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

// noteResponse records that the server is up.
func (l *LateErrors) noteResponse() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inARow = 0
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
