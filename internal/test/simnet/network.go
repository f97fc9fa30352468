// Package simnet is a TCP network in memory. It waits only on channels and timers, so it works under testing/synctest.
package simnet

import (
	"context"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// retransmission is how long a dropped segment waits for its next attempt.
const retransmission = time.Second

// unreachableAfter is when a connection attempt gives up, as it does on a LAN when ARP gets no reply.
const unreachableAfter = 3 * time.Second

// Network connects dialers and listeners. The zero value delivers everything immediately.
type Network struct {
	// Route returns how long a segment takes now, or false if it is dropped. It must not call the network.
	Route func(from, to netip.Addr) (delay time.Duration, ok bool)

	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	conns     map[*conn]bool
	dialed    int
}

func (n *Network) route(from, to netip.Addr) (time.Duration, bool) {
	if n.Route == nil {
		return 0, true
	}
	return n.Route(from, to)
}

// Listen opens a port.
func (n *Network) Listen(address netip.AddrPort) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners == nil {
		n.listeners, n.conns = map[netip.AddrPort]*listener{}, map[*conn]bool{}
	}
	if n.listeners[address] != nil {
		return nil, opError("listen", address, os.NewSyscallError("bind", syscall.EADDRINUSE))
	}
	l := &listener{waiter: waiter{network: n}, address: address}
	n.listeners[address] = l
	return l, nil
}

// Dialer returns the DialContext function of a host.
func (n *Network) Dialer(from netip.Addr) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return nil, err
		}
		return n.Dial(ctx, from, to)
	}
}

// Dial opens a connection.
func (n *Network) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	for range unreachableAfter / retransmission {
		out, arrives := n.route(from, to.Addr())
		back, returns := n.route(to.Addr(), from)
		wait := retransmission
		if arrives && returns {
			wait = out + back
		}
		select {
		case <-ctx.Done():
			return nil, opError("dial", to, ctx.Err())
		case <-time.After(wait):
		}
		if arrives && returns {
			return n.connect(from, to)
		}
	}
	return nil, opError("dial", to, os.NewSyscallError("connect", syscall.EHOSTUNREACH))
}

func (n *Network) connect(from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[to]
	if l == nil {
		return nil, opError("dial", to, os.NewSyscallError("connect", syscall.ECONNREFUSED))
	}
	n.dialed++
	near := &conn{waiter: waiter{network: n}, address: netip.AddrPortFrom(from, uint16(32768+n.dialed%28000))}
	near.peer = &conn{waiter: waiter{network: n}, address: to, peer: near}
	n.conns[near], n.conns[near.peer] = true, true
	l.backlog = append(l.backlog, near.peer)
	l.wake()
	return near, nil
}

// Reset closes the connections of a host and discards what it still had to retransmit. Its peers get a reset as soon as
// the host can reach them.
func (n *Network) Reset(host netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if c.peer.address.Addr() == host {
			c.discardDropped()
			c.peer.send(segment{err: errReset})
		}
		if c.address.Addr() == host {
			c.release()
		}
	}
}

// Close closes all listeners and connections.
func (n *Network) Close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range n.listeners {
		l.release()
	}
	for c := range n.conns {
		c.release()
	}
}

func opError(op string, address netip.AddrPort, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: net.TCPAddrFromAddrPort(address), Err: err}
}
