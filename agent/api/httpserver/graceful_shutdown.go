package httpserver

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// borrowedListener is a listener whose Close only stops accepting. The socket stays open and queues connections for the next
// server on it.
type borrowedListener struct {
	net.Listener
	deadline func(time.Time) error
	closed   *atomic.Bool
}

func newBorrowedListener(l net.Listener) (borrowedListener, error) {
	d, ok := l.(interface{ SetDeadline(time.Time) error }) // TCP and unix listeners have it
	if !ok {
		return borrowedListener{}, fmt.Errorf("a %T has no deadline", l)
	}
	return borrowedListener{l, d.SetDeadline, new(atomic.Bool)}, d.SetDeadline(time.Time{})
}

// Accept returns net.ErrClosed after Close.
func (l borrowedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil && l.closed.Load() {
		return nil, net.ErrClosed
	}
	return conn, err
}

// Close makes Accept return.
func (l borrowedListener) Close() error {
	l.closed.Store(true)
	return l.deadline(time.Unix(1, 0))
}

// pendingRequests tracks the connections with a request in flight, and new ones that are about to send one.
type pendingRequests struct {
	mu    sync.Mutex
	conns map[net.Conn]connection
}

type connection struct {
	state http.ConnState
	since time.Time
}

func newPendingRequests() *pendingRequests { return &pendingRequests{conns: map[net.Conn]connection{}} }

// connState implements http.Server.ConnState.
func (p *pendingRequests) connState(conn net.Conn, state http.ConnState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if state == http.StateNew || state == http.StateActive {
		p.conns[conn] = connection{state, time.Now()}
		return
	}
	delete(p.conns, conn)
}

const (
	// newConnectionGrace is how long a new connection without a request counts as pending.
	newConnectionGrace = time.Second
	// pendingPoll is how often wait checks the connections.
	pendingPoll = 2 * time.Millisecond
)

// wait returns when no request is pending, or when ctx is canceled.
func (p *pendingRequests) wait(ctx context.Context) {
	for p.anyLeft() {
		if !goroutine.Sleep(ctx, pendingPoll) {
			return
		}
	}
}

func (p *pendingRequests) anyLeft() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		if c.state == http.StateActive || time.Since(c.since) < newConnectionGrace {
			return true
		}
	}
	return false
}
