package bgp

import (
	"context"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/session"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Speaker announces routes to routers: see Server and Memory.
type Speaker interface {
	// Set applies the desired peers and routes. It does not interrupt the sessions of unchanged peers.
	Set(Wanted) error
	// Peers returns the state of each session, by the peer's name.
	Peers() map[string]Session
	// Stop closes all sessions. Routers that have negotiated graceful restart keep the routes if graceful is true.
	Stop(graceful bool)
	// probe tests the settings of a peer without giving up the established session.
	probe(ctx context.Context, established, candidate spec.BGPPeer) probeResult
}

// Wanted is the desired state of a Speaker: its peers and routes.
type Wanted struct {
	Peers  map[string]spec.BGPPeer
	Routes map[netip.Addr]Route
}

// Route is the announcement of one address.
type Route struct {
	// Peers are the names of the peers that receive the route.
	Peers       []string
	Communities []uint32
	// LastResort makes routers prefer every other director.
	LastResort bool
}

// Session is the state of a session with a peer.
type Session struct {
	Established bool
	// Begins means that the session is still starting, so there is no Reason yet.
	Begins bool
	// Reason explains why the session is down or degraded.
	Reason string
	// rejected means that the router objects to the settings, so a retry will not help.
	rejected bool
	// confirming means that it is about to count as established, or to get a reason. The router may have the routes already.
	confirming bool
	// unconfirmed means that the router acknowledges nothing on a session that this director considers established.
	unconfirmed bool
}

// byAddress keys peers by address, so that a rename does not affect a session.
func (w Wanted) byAddress() Wanted {
	is := Wanted{Peers: map[string]spec.BGPPeer{}, Routes: map[netip.Addr]Route{}}
	for _, v := range w.Peers {
		is.Peers[v.Router().String()] = v
	}

	for a, r := range w.Routes {
		var peers []string
		for _, name := range r.Peers {
			if v, ok := w.Peers[name]; ok {
				peers = append(peers, v.Router().String())
			}
		}
		slices.Sort(peers)
		r.Peers = slices.Compact(peers)
		is.Routes[a] = r
	}
	return is
}

// routesFor returns the routes that name a peer and are in its address family. w must come from byAddress.
func (w Wanted) routesFor(v spec.BGPPeer) session.Routes {
	routes := session.Routes{}
	name := v.Router().String()
	for vip, r := range w.Routes {
		if vip.Is4() == v.Address.Is4() && slices.Contains(r.Peers, name) {
			routes[vip] = session.Attributes{Communities: r.Communities, LastResort: r.LastResort}
		}
	}
	return routes
}

// Memory is a speaker whose sessions are always established, for the memory data plane.
type Memory struct{ wanted chan Wanted }

// NewMemory returns a speaker without peers.
func NewMemory() *Memory {
	m := &Memory{wanted: make(chan Wanted, 1)}
	m.wanted <- Wanted{}
	return m
}

// Set stores the desired state.
func (m *Memory) Set(w Wanted) error {
	<-m.wanted
	m.wanted <- w
	return nil
}

// Peers returns a session with each peer.
func (m *Memory) Peers() map[string]Session {
	w := <-m.wanted
	m.wanted <- w

	all := map[string]Session{}
	for name := range w.Peers {
		all[name] = Session{Established: true}
	}
	return all
}

// Stop removes the peers.
func (m *Memory) Stop(bool) { _ = m.Set(Wanted{}) }

// probe has no objection to any settings.
func (*Memory) probe(context.Context, spec.BGPPeer, spec.BGPPeer) probeResult { return probeResult{} }
