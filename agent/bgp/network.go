package bgp

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Network is how a Server reaches routers.
type Network interface {
	// Dial connects to a router with the source address, password and TTL of the peer.
	Dial(ctx context.Context, v spec.BGPPeer) (Conn, error)
	// SourceFor returns the default source address for a router, or the zero value without a route. It sends nothing.
	SourceFor(router netip.Addr) netip.Addr
	// StartBFD starts a BFD session, or resumes that of the previous process. It calls lost when the session fails.
	StartBFD(v spec.BGPPeer, resume bool, lost func()) error
	// BFDUp reports whether the BFD session with a router is up.
	BFDUp(router netip.Addr) bool
	// StopBFD stops the BFD session, if there is one. With a silence above 0, the router keeps it up for that long.
	StopBFD(router netip.Addr, silence time.Duration)
}

// Conn is a connection to a router. Its addresses are of type *net.TCPAddr.
type Conn interface {
	net.Conn
	// Acknowledged reports whether the router's TCP has acknowledged everything that was written.
	Acknowledged() bool
}

func dial(ctx context.Context, network Network, v spec.BGPPeer) (Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return network.Dial(ctx, v)
}

// localAddress returns the director's address in a connection, without a zone.
func localAddress(conn Conn) netip.Addr {
	local, _ := conn.LocalAddr().(*net.TCPAddr)
	return local.AddrPort().Addr().Unmap().WithZone("")
}
