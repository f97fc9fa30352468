// Package membgp simulates BGP routers and the network to them. A bgp.Server runs on it unchanged, also under
// testing/synctest. The routers speak BGP and behave like a passive BIRD. BFD is modeled by its timers, without packets.
package membgp

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/simnet"
)

const (
	latency = 100 * time.Microsecond
	portBGP = 179
)

// Network connects directors and routers. Set its fields before use.
type Network struct {
	Routers []*Router
	// Reachable reports whether a packet gets from one named host or router to another now. It must be false for a host
	// without power, and must not call this package.
	Reachable func(from, to string) bool
}

// find returns nil if no router has the address.
func (n *Network) find(address netip.Addr) (*Router, Peering) {
	for _, r := range n.Routers {
		if p, found := r.Peerings[address.WithZone("")]; found {
			return r, p
		}
	}
	return nil, Peering{}
}

// Close closes all sessions and waits for the routers' goroutines. Stop the speakers first.
func (n *Network) Close() {
	for _, r := range n.Routers {
		r.Restart()
		r.sessions.Wait()
	}
}

// Process is the bgp.Network of one run of an agent.
type Process struct {
	network   *Network
	host      string
	addresses func() []netip.Addr
	killed    atomic.Bool

	mu    sync.Mutex
	conns map[*conn]bool
	bfd   map[netip.Addr]*bfdSession
}

// Start returns a new process on a host. addresses returns the host's current addresses, the primary ones first.
func (n *Network) Start(host string, addresses func() []netip.Addr) *Process {
	return &Process{network: n, host: host, addresses: addresses, conns: map[*conn]bool{}, bfd: map[netip.Addr]*bfdSession{}}
}

// Kill silences the process for good. The routers get a reset as soon as its host can reach them.
func (p *Process) Kill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.killed.Store(true)
	for c := range p.conns {
		c.link.Reset(c.source)
	}
}

// SourceFor implements bgp.Network.
func (p *Process) SourceFor(router netip.Addr) netip.Addr {
	for _, a := range p.addresses() {
		if a.Is4() == router.Is4() && a.IsLinkLocalUnicast() == router.IsLinkLocalUnicast() {
			return a
		}
	}
	return netip.Addr{}
}

// path is the way between a process and a peer.
type path struct {
	process *Process
	router  *Router // nil if no router has the address
	peering Peering
	endpoints
}

func (p *Process) pathTo(v spec.BGPPeer) path {
	router, peering := p.network.find(v.Address)
	source := v.SourceAddress
	if !source.IsValid() {
		source = p.SourceFor(v.Address)
	}
	return path{p, router, peering, endpoints{source, v.Address}}
}

func (p path) hasSource() bool { return slices.Contains(p.process.addresses(), p.source) }

func (p path) sends() bool {
	return p.router != nil && p.hasSource() && p.process.network.Reachable(p.process.host, p.router.Name)
}

func (p path) receives() bool {
	return p.router != nil && p.hasSource() && p.process.network.Reachable(p.router.Name, p.process.host)
}

func (p path) route(from, _ netip.Addr) (time.Duration, bool) {
	if from == p.source {
		return latency, p.sends()
	}
	return latency, p.receives()
}

// Dial implements bgp.Network.
func (p *Process) Dial(ctx context.Context, v spec.BGPPeer) (bgp.Conn, error) {
	path := p.pathTo(v)
	switch {
	case !path.source.IsValid():
		return nil, syscall.ENETUNREACH
	case !path.hasSource():
		return nil, syscall.EADDRNOTAVAIL
	case path.router != nil && (string(v.Password) != path.peering.Password || v.TTLSecurity && !path.peering.TTLSecurity):
		<-ctx.Done() // a kernel drops the segments
		return nil, ctx.Err()
	}
	c, address := &conn{path: path, link: &simnet.Network{Route: path.route}}, netip.AddrPortFrom(v.Address, portBGP)
	listener, err := c.link.Listen(address)
	if err != nil {
		return nil, err
	}
	if c.Conn, err = c.link.Dial(ctx, path.source, address); err != nil {
		return nil, err
	}
	far, err := listener.Accept()
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.killed.Load() {
		return nil, net.ErrClosed
	}
	p.conns[c] = true
	path.router.sessions.Go(func() { path.router.serve(far, path) })
	return c, nil
}

// conn is the director's end of a connection. Each has a link of its own.
type conn struct {
	net.Conn
	path
	link *simnet.Network
}

func (c *conn) Acknowledged() bool { return c.sends() && c.receives() }

func (c *conn) Close() error {
	c.process.mu.Lock()
	delete(c.process.conns, c)
	c.process.mu.Unlock()
	return c.Conn.Close()
}
