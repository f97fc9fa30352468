package sim

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// dropped is why a packet gets no response, which makes the client retransmit it.
type dropped string

func (d dropped) Error() string { return "timeout: " + string(d) }

func isDropped(err error) bool {
	_, is := errors.AsType[dropped](err)
	return is
}

// connection implements model.Connection. Its packets follow ARP or the routers, and the tables of the director that
// they reach.
type connection struct {
	world  *world
	key    memsync.Key
	server string
	// via is where a witness sends its packets, or nil.
	via *director
	// accepted receives the connection if a server responds to a SYN that a paused director has held.
	accepted chan *connection

	// acceptor is the host whose own program has accepted the connection, or nil.
	acceptor *host
	// notedBy is the forwarding rule that has the connection in its set, or nil.
	notedBy *forwarding
	reset   atomic.Bool
}

func (w *world) Connect(port uint16, endpoints ...netip.AddrPort) (model.Connection, error) {
	return w.connectFrom(netip.AddrPortFrom(model.HostAddress(1), port), endpoints...)
}

func (w *world) ConnectAsStranger(port uint16, endpoints ...netip.AddrPort) (model.Connection, error) {
	return w.connectFrom(netip.AddrPortFrom(edit.Stranger, port), endpoints...)
}

func (w *world) connectFrom(from netip.AddrPort, endpoints ...netip.AddrPort) (_ model.Connection, err error) {
	accepted := make(chan *connection, 1)
	for wait := time.Second; wait <= 2*time.Second; wait *= 2 {
		var silent []netip.AddrPort
		for _, endpoint := range endpoints {
			c := &connection{world: w, key: memsync.Key{Protocol: spec.TCP, Client: from, Virtual: endpoint}, accepted: accepted}
			var failure error
			if c.server, failure = c.send(syn); failure == nil {
				return c, nil
			}
			if err = errors.Join(err, failure); isDropped(failure) {
				silent = append(silent, endpoint)
			}
		}
		if endpoints = silent; silent == nil {
			break
		}

		select {
		case c := <-accepted:
			return c, nil
		case <-time.After(wait):
		}
	}
	return nil, err
}

// Listen implements model.MoveSite.
func (*world) Listen(open model.Connection) error {
	if c, ok := open.(*connection); ok && c.reset.Load() {
		return fmt.Errorf("%s has aborted the connection: %w", c.server, syscall.ECONNRESET)
	}
	return nil
}

func (c *connection) Request() (err error) {
	for attempt := range 5 {
		if err := c.world.Listen(c); err != nil {
			return err
		}

		var server string
		if server, err = c.send(data); err == nil && server != c.server {
			err = fmt.Errorf("%s does not know the connection: %w", server, syscall.ECONNRESET)
		}
		if !isDropped(err) {
			break
		}
		time.Sleep(200 * time.Millisecond << attempt)
	}
	return err
}

func (c *connection) Peers() (netip.AddrPort, string) { return c.key.Virtual, c.server }

// Close also closes the socket of a director that the FIN does not reach, as the timeout of its program would.
func (c *connection) Close() {
	if !c.reset.Load() {
		_, _ = c.send(fin)
	}
	if c.acceptor != nil {
		c.acceptor.sockets.remove(c)
	}
}

// send returns the name of the host that responds to a packet.
func (c *connection) send(kind segment) (string, error) {
	w, vip := c.world, c.key.Virtual.Addr()
	w.forwarding.Lock()
	defer w.forwarding.Unlock()

	last, err := c.lastHop(cmp.Or(c.via, w.nextHop(c.key)), kind)
	if err != nil {
		return "", err
	}

	h := last.reach()
	switch {
	case h == nil:
		return "", dropped(vip.String() + " leads to no running director")
	case h.director.paused.Load():
		return "", h.director.enqueue(c, kind)
	case !h.director.exchangesOn(lan):
		return "", dropped("the link of " + h.director.name + " works in only one direction")
	case c.via == nil && h.director.has(edit.LosesRouter):
		return "", dropped(h.director.name + " does not reach the clients' router")
	case !h.IsLocal(vip) && anycastVIPs.Contains(vip) && kind == syn:
		return "", fmt.Errorf("%s lacks %s: %w", h.director.name, vip, syscall.ENETUNREACH)
	case !h.IsLocal(vip), h.links.drops(c.key.Protocol, c.key.Virtual):
		return "", dropped(h.director.name + " does not accept " + vip.String())
	case kind == syn && h.director.has(edit.VIPBlocked):
		return "", dropped(h.director.name + " blocks " + vip.String())
	case h.filter.Load().drops(c):
		return "", dropped(h.director.name + " does not allow " + c.key.Client.Addr().String())
	}
	p, err := h.kernel.balance(c.key, kind)
	switch {
	case err != nil && kind != syn: // an established connection ignores ICMP errors
		return "", dropped(err.Error())
	case err != nil:
		return "", err
	case !p.Server.IsValid():
		return h.director.name, h.receive(c, kind)
	}
	server := model.ServerName(p.Server.Addr())
	switch err = h.deliver(p); {
	case c.via != nil:
		p.State = memsync.Reset
	case kind == fin:
		p.State = memsync.Closed
	case kind == syn && err != nil:
		p.State = memsync.Handshake
	default:
		p.State = memsync.Established
	}
	if h.kernel.connections.Forward(p.Conn); err == nil && server == model.StandbyServer {
		err = errors.New("the standby server responded")
	}
	return server, err
}

// receive is the director's own TCP.
func (h *host) receive(c *connection, kind segment) error {
	switch d, to := h.director, c.key.Virtual; {
	case kind != syn && h.kernel.connections.DropsStrays(to):
		return dropped(d.name + " drops unknown connections")
	case h.world.layout.Topology.ServesLocally():
		return h.serve(c, kind)
	case kind == syn:
		return fmt.Errorf("%s has no service %s: %w", d.name, to, syscall.ECONNREFUSED)
	default:
		return fmt.Errorf("%s does not know the connection: %w", d.name, syscall.ECONNRESET)
	}
}

// requestProxy requests a path from the director's own web server.
func (d *director) requestProxy(path string) error {
	switch {
	case d.has(edit.ProxyDies):
		return fmt.Errorf("the proxy on %s is down: %w", d.name, syscall.ECONNREFUSED)
	case d.stalls.Load():
		return dropped("the proxy on " + d.name + " stalls")
	case d.has(edit.ProxySick) && path != "/":
		return fmt.Errorf("the proxy on %s responds with status 502", d.name)
	}
	return nil
}
