package httpapi

import (
	order "container/list"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// evictionGrace is how long a new connection is protected from eviction before its first request, and how long a
// connection waits for a free slot. It lets a burst of clients be served without dropping any.
const evictionGrace = 2 * time.Second

// connections limits the connections of a listener. At the limit, a new connection evicts the oldest one that has sent no
// request, or else the one that has been idle longest, so idle clients cannot lock out others. A connection with a request
// in flight is never closed.
type connections struct {
	limit *atomic.Int64 // 0 means no limit
	log   *slog.Logger
	// changed is signaled when a connection closes or becomes idle.
	changed chan struct{}

	mu sync.Mutex
	// unused has the connections without any request, idle those between two requests; the oldest is first. All others
	// are busy.
	unused, idle order.List
	all          map[net.Conn]*listPosition
}

// listPosition is the place of a connection in one of the lists. A busy one is in none.
type listPosition struct {
	list    *order.List
	element *order.Element
	since   time.Time
}

func newConnections(limit *atomic.Int64, log *slog.Logger) *connections {
	return &connections{limit: limit, log: log, changed: make(chan struct{}, 1), all: map[net.Conn]*listPosition{}}
}

// connState implements http.Server.ConnState. For a new connection it is called before the next one is accepted, so that
// others wait in the socket meanwhile.
func (c *connections) connState(conn net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch state {
	case http.StateNew:
		if !c.awaitSlot() {
			c.log.Warn("rejected a connection: the limit is reached, and every connection has a request in progress", "limit", c.limit.Load())
			closeSocket(conn)
			return
		}
		c.all[conn] = &listPosition{}
		c.move(conn, &c.unused)
	case http.StateActive:
		c.move(conn, nil)
	case http.StateIdle:
		c.move(conn, &c.idle)
		goroutine.Wake(c.changed)
	case http.StateClosed, http.StateHijacked:
		c.move(conn, nil)
		delete(c.all, conn)
		goroutine.Wake(c.changed)
	}
}

// awaitSlot waits briefly for a free slot, and reports whether there is one. The caller holds the lock, which is released
// while waiting.
func (c *connections) awaitSlot() bool {
	timeout := time.NewTimer(evictionGrace)
	defer timeout.Stop()
	for waiting := true; ; {
		if limit := int(c.limit.Load()); limit == 0 || len(c.all) < limit || c.evictOldest() {
			return true
		}
		if !waiting {
			return false
		}
		c.mu.Unlock()
		select {
		case <-c.changed:
		case <-timeout.C:
			waiting = false
		}
		c.mu.Lock()
	}
}

// move moves a connection to the end of a list, or out of all for nil.
func (c *connections) move(conn net.Conn, in *order.List) {
	p := c.all[conn]
	if p == nil {
		return // already evicted
	}
	if p.list != nil {
		p.list.Remove(p.element)
	}
	if p.list = in; in != nil {
		p.element, p.since = in.PushBack(conn), time.Now()
	}
}

// evictOldest closes the connection that has been unused or idle for longest, and reports whether there was one. A new one
// gets some time for its first request.
func (c *connections) evictOldest() bool {
	for _, from := range []*order.List{&c.unused, &c.idle} {
		if first := from.Front(); first != nil {
			conn, _ := first.Value.(net.Conn)
			if from == &c.unused && time.Since(c.all[conn].since) < evictionGrace {
				continue
			}
			c.move(conn, nil)
			delete(c.all, conn)
			closeSocket(conn)
			c.log.Warn("closed an idle connection to make room for another", "source",
				conn.RemoteAddr().String(), "limit", c.limit.Load())
			return true
		}
	}
	return false
}

// closeSocket closes a connection without a TLS close_notify, which a client that does not read would block.
func closeSocket(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	_ = conn.Close() // the connection is given up whether or not this fails
}
