package httpserver

import (
	order "container/list"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// evictionGrace is how long a new connection is protected from eviction before its first request, and how long a
// connection waits for a free slot. It lets a burst of clients be served without dropping any.
const evictionGrace = 2 * time.Second

// guaranteedConnectionShare is the fraction of the limit that each credential can keep busy without losing a connection.
const guaranteedConnectionShare = 8

// connections limits the connections of a listener. At the limit, a new connection evicts the oldest one that has sent no
// request, or else the one that has been idle longest, so idle clients cannot lock out others. If all are busy, it evicts
// one of the credential that has the most.
//
// A connection starts unused, and then alternates between busy and idle until it is closed or evicted. It is in all for
// that whole time, and in at most one list. mu guards the map, the lists and every listPosition.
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

	// account is that of a busy connection's latest authenticated request.
	account quota.Account
	// isWriting is set if a caller with the scope write has sent a change since the connection was last idle.
	isWriting bool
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
		limit := int(c.limit.Load())
		hasRoom := limit == 0 || len(c.all) < limit
		if hasRoom || c.evictOldest() || c.evictBusy(limit) {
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

	*p = listPosition{list: in, since: time.Now()}
	if in != nil {
		p.element = in.PushBack(conn)
	}
}

// connectionKey is the context key of a request's trackedConnection.
type connectionKey struct{}

type trackedConnection struct {
	set  *connections
	conn net.Conn
}

// connContext implements http.Server.ConnContext.
func (c *connections) connContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(withPeer(ctx, conn), connectionKey{}, trackedConnection{c, conn})
}

// AttributeConnection records who keeps the connection of a request busy. isWriting protects the connection from eviction.
func AttributeConnection(r *http.Request, account quota.Account, isWriting bool) {
	tracked, ok := r.Context().Value(connectionKey{}).(trackedConnection)
	if !ok {
		return
	}

	tracked.set.mu.Lock()
	defer tracked.set.mu.Unlock()
	if p := tracked.set.all[tracked.conn]; p != nil {
		p.account = account
		if !p.isWriting {
			p.isWriting = isWriting
		}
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

			c.evict(conn)
			c.log.Warn("closed an idle connection to make room for another", "source",
				conn.RemoteAddr().String(), "limit", c.limit.Load())
			return true
		}
	}
	return false
}

// evictBusy closes the longest-running request of the account with the most busy connections, if that has more than its
// share. It reports whether there was one. Requests without a credential count as one account.
func (c *connections) evictBusy(limit int) bool {
	busy, oldest := map[quota.Account]int{}, map[quota.Account]net.Conn{}
	for conn, p := range c.all {
		if p.list != nil || p.isWriting {
			continue
		}
		busy[p.account]++
		if time.Since(p.since) < evictionGrace {
			continue
		}
		if other := oldest[p.account]; other == nil || p.since.Before(c.all[other].since) {
			oldest[p.account] = conn
		}
	}

	var victim net.Conn
	most := max(1, limit/guaranteedConnectionShare)
	for account, conn := range oldest {
		if busy[account] > most {
			victim, most = conn, busy[account]
		}
	}
	if victim == nil {
		return false
	}

	c.evict(victim)
	c.log.Warn("closed a busy connection to make room for another: its credential has more than its share",
		"source", victim.RemoteAddr().String(), "limit", limit)
	return true
}

func (c *connections) evict(conn net.Conn) {
	c.move(conn, nil)
	delete(c.all, conn)
	closeSocket(conn)
}

// closeSocket closes a connection without a TLS close_notify, which a client that does not read would block.
func closeSocket(conn net.Conn) {
	_ = withoutTLS(conn).Close() // the connection is given up whether or not this fails
}

func withoutTLS(conn net.Conn) net.Conn {
	if secure, ok := conn.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return conn
}
