package simnet

import (
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"
)

var errReset = os.NewSyscallError("read", syscall.ECONNRESET)

// waiter is the blocking part of a socket. The network's lock guards all sockets.
type waiter struct {
	network  *Network
	changed  chan struct{}
	deadline time.Time
	closed   bool
}

func (w *waiter) wake() {
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
}

// failure returns why the socket cannot wait any longer.
func (w *waiter) failure() error {
	switch {
	case w.closed:
		return net.ErrClosed
	case !w.deadline.IsZero() && !time.Now().Before(w.deadline):
		return os.ErrDeadlineExceeded
	}
	return nil
}

// wait releases the lock until the next change, the deadline, or until, which may be zero.
func (w *waiter) wait(until time.Time) {
	if until.IsZero() || !w.deadline.IsZero() && w.deadline.Before(until) {
		until = w.deadline
	}
	var expired <-chan time.Time
	if !until.IsZero() {
		timer := time.NewTimer(time.Until(until))
		defer timer.Stop()
		expired = timer.C
	}
	if w.changed == nil {
		w.changed = make(chan struct{})
	}
	changed := w.changed
	w.network.mu.Unlock()
	defer w.network.mu.Lock()
	select {
	case <-changed:
	case <-expired:
	}
}

func (w *waiter) SetDeadline(t time.Time) error {
	w.network.mu.Lock()
	defer w.network.mu.Unlock()
	w.deadline = t
	w.wake()
	return nil
}

type listener struct {
	waiter
	address netip.AddrPort
	backlog []*conn
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.address) }

func (l *listener) Accept() (net.Conn, error) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	for ; ; l.wait(time.Time{}) {
		if err := l.failure(); err != nil {
			return nil, opError("accept", l.address, err)
		}
		if len(l.backlog) > 0 {
			c := l.backlog[0]
			l.backlog = l.backlog[1:]
			return c, nil
		}
	}
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if !l.closed {
		l.release()
	}
	return nil
}

func (l *listener) release() {
	for _, c := range l.backlog {
		c.send(segment{err: errReset})
		c.release()
	}
	delete(l.network.listeners, l.address)
	l.closed = true
	l.wake()
}

// segment is data or the end of a stream.
type segment struct {
	data []byte
	err  error
	// due is the time of arrival, or of the next attempt if the segment was dropped.
	due     time.Time
	dropped bool
}

// conn is one end of a connection. Its buffers have no limit, so writes never block.
type conn struct {
	waiter
	address  netip.AddrPort
	peer     *conn
	incoming []segment
}

func (c *conn) LocalAddr() net.Addr               { return net.TCPAddrFromAddrPort(c.address) }
func (c *conn) RemoteAddr() net.Addr              { return c.peer.LocalAddr() }
func (c *conn) SetReadDeadline(t time.Time) error { return c.SetDeadline(t) }
func (*conn) SetWriteDeadline(time.Time) error    { return nil }

func (c *conn) Read(p []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for c.failure() == nil {
		if len(c.incoming) == 0 {
			c.wait(time.Time{})
			continue
		}
		switch s := &c.incoming[0]; {
		case time.Now().Before(s.due):
			c.wait(s.due)
		case s.dropped:
			c.peer.transmit(s)
		case s.err != nil:
			return 0, s.err
		default:
			n := copy(p, s.data)
			if s.data = s.data[n:]; len(s.data) == 0 {
				c.incoming = c.incoming[1:]
			}
			return n, nil
		}
	}
	return 0, opError("read", c.peer.address, c.failure())
}

func (c *conn) Write(p []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return 0, opError("write", c.peer.address, net.ErrClosed)
	}
	c.send(segment{data: slices.Clone(p)})
	return len(p), nil
}

func (c *conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if !c.closed {
		c.send(segment{err: io.EOF})
		c.release()
	}
	return nil
}

func (c *conn) send(s segment) {
	c.transmit(&s)
	c.peer.incoming = append(c.peer.incoming, s)
	c.peer.wake()
}

func (c *conn) transmit(s *segment) {
	delay, ok := c.network.route(c.address.Addr(), c.peer.address.Addr())
	if s.dropped = !ok; s.dropped {
		delay = retransmission
	}
	s.due = time.Now().Add(delay)
}

func (c *conn) discardDropped() {
	if i := slices.IndexFunc(c.incoming, func(s segment) bool { return s.dropped }); i >= 0 {
		c.incoming = c.incoming[:i]
	}
}

func (c *conn) release() {
	delete(c.network.conns, c)
	c.closed = true
	c.wake()
}
