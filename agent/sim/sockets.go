package sim

import (
	"fmt"
	"net/netip"
	"sync"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// sockets are the open connections of a host's proxy or database.
type sockets struct {
	mu   sync.Mutex
	open map[*connection]bool
}

func (s *sockets) add(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open[c] = true
}

func (s *sockets) remove(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, c)
}

func (s *sockets) has(c *connection) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open[c]
}

// on returns the connections to the selected addresses.
func (s *sockets) on(selects func(netip.Addr) bool) (all []*connection) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for c := range s.open {
		if selects(c.key.Virtual.Addr()) {
			all = append(all, c)
		}
	}
	return all
}

// serve passes a segment to the director's own proxy or database.
func (h *host) serve(c *connection, kind segment) (err error) {
	switch d := h.director; {
	case kind != syn && !h.sockets.has(c):
		return fmt.Errorf("%s does not know the connection: %w", d.name, syscall.ECONNRESET)
	case kind == syn && d.has(edit.VIPUnbound):
		return fmt.Errorf("nothing on %s listens on %s: %w", d.name, c.key.Virtual, syscall.ECONNREFUSED)
	case h.world.layout.Topology.HasDatabases():
		err = h.world.databases.write(d.name)
	default:
		err = d.requestProxy("/healthz")
	}

	// A witness does not complete its handshakes.
	if kind == syn && err == nil && c.via == nil {
		c.acceptor = h
		h.sockets.add(c)
	}
	return err
}

// abort closes the connections to the selected addresses, and returns their number. A reset is sent once, and only from a
// local address.
func (h *host) abort(selects func(netip.Addr) bool) int {
	reachesClients := !h.off.Load() && h.director.sendsOn(lan) && !h.director.has(edit.LosesRouter)

	all := h.sockets.on(selects)
	for _, c := range all {
		h.sockets.remove(c)
		if reachesClients && h.IsLocal(c.key.Virtual.Addr()) {
			c.reset.Store(true)
		}
	}
	return len(all)
}
