package bgp

import (
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/session"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Server is a BGP speaker. It connects to its peers and does not listen, so port 179 stays free. It learns no routes.
type Server struct {
	log     *slog.Logger
	changed func()
	network Network

	// setting serializes changes, and guards the fields below it.
	setting  longlock.Mutex
	routerID netip.Addr
	// peers are those of the last Set, by address.
	peers map[string]spec.BGPPeer
	// succeeds means that routers may still have the routes of the previous process.
	succeeds bool

	// Writing these requires both locks.
	mu        sync.Mutex
	names     map[string]spec.BGPPeer
	neighbors map[netip.Addr]*neighbor
}

// NewServer returns a speaker without peers. It calls changed when the state of a session changes.
func NewServer(log *slog.Logger, changed func()) *Server {
	return NewServerOn(&hostNetwork{}, log, changed)
}

// NewServerOn is NewServer for a network other than this host's.
func NewServerOn(network Network, log *slog.Logger, changed func()) *Server {
	return &Server{network: network, log: log, changed: changed, succeeds: true, neighbors: map[netip.Addr]*neighbor{}}
}

// Set starts, restarts and closes sessions, and updates their routes. Peers reports the outcome.
func (s *Server) Set(w Wanted) error {
	s.setting.Lock()
	defer s.setting.Unlock()

	s.mu.Lock()
	s.names = w.Peers
	s.mu.Unlock()

	// All sessions share the BGP identifier, so a new one restarts them.
	w = w.byAddress()
	if s.needsIdentifier(w.Peers) {
		s.remove(s.neighbors, false)
		s.routerID = s.identifier(w.Peers)
	}

	obsolete := maps.Clone(s.neighbors)
	for _, v := range w.Peers {
		if n := s.neighbors[v.Router()]; n != nil && n.config.Peer.SameSession(v) {
			n.setRoutes(w.routesFor(v))
			delete(obsolete, v.Router())
		}
	}
	s.remove(obsolete, false)

	for _, v := range w.Peers {
		if s.neighbors[v.Router()] == nil {
			s.add(v, w.routesFor(v))
		}
	}

	s.peers = w.Peers

	// Only the first sessions can continue those of the previous process.
	if len(w.Peers) > 0 {
		s.succeeds = false
	}
	return nil
}

// Peers returns the sessions.
func (s *Server) Peers() map[string]Session {
	s.mu.Lock()
	defer s.mu.Unlock()

	all := map[string]Session{}
	for name, v := range s.names {
		all[name] = Session{Begins: true}
		if n := s.neighbors[v.Router()]; n != nil {
			all[name] = n.status()
		}
	}
	return all
}

// Stop closes all sessions.
func (s *Server) Stop(graceful bool) {
	s.setting.Lock()
	defer s.setting.Unlock()

	if len(s.neighbors) > 0 {
		s.remove(s.neighbors, graceful)
		s.succeeds = graceful
	}
}

// needsIdentifier reports whether the BGP identifier has to be chosen, for the first session or because it changes.
func (s *Server) needsIdentifier(peers map[string]spec.BGPPeer) bool {
	if len(peers) == 0 {
		return false
	}
	return len(s.neighbors) == 0 || s.changesRouterID(peers)
}

// changesRouterID reports whether the speaker must restart with another BGP identifier. Deleting the peer that
// configured the identifier is no reason to reset the other sessions.
func (s *Server) changesRouterID(peers map[string]spec.BGPPeer) bool {
	for name, v := range peers {
		if v.RouterID.IsValid() || s.peers[name].RouterID.IsValid() {
			return s.identifier(peers) != s.routerID
		}
	}
	return false
}

func (s *Server) add(v spec.BGPPeer, routes session.Routes) {
	hostname, _ := os.Hostname() // it is optional
	config := session.Config{Peer: v, ID: s.routerID, Hostname: hostname, Restarting: s.succeeds, Log: s.log}
	n := startNeighbor(config, routes, s.network, s.changed)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.neighbors[v.Router()] = n
}

// remove stops neighbors concurrently, so that an unresponsive router does not delay the others.
func (s *Server) remove(neighbors map[netip.Addr]*neighbor, graceful bool) {
	var stopping sync.WaitGroup
	s.mu.Lock()
	for router, n := range neighbors {
		delete(s.neighbors, router)
		stopping.Go(func() { n.stop(graceful) })
	}
	s.mu.Unlock()

	stopping.Wait()
}
