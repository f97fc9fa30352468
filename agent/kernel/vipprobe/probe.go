// Package vipprobe sends a real server a packet for a VIP the way IPVS would, and waits for the response.
//
// It bypasses the director's IPVS and input firewall, and stores nothing in the kernel. It knows neither health nor the
// director's role. Health checks, `doctor` and the witness use it. See docs/decisions/health-checks.md.
package vipprobe

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// attempts is how often a request is sent before the deadline.
	attempts = 3
	// maxResendInterval applies to long timeouts.
	maxResendInterval = time.Second
)

// Prober probes VIPs. The zero value is ready for use, and opens no socket until then.
type Prober struct{ ipv4, ipv6 packetSocket }

// Request describes a TCP handshake, or an echo request if To has no port.
type Request struct {
	Server netip.Addr
	// To is the destination of the packet: the VIP, or with NAT the server.
	To     netip.AddrPort
	Tunnel spec.TunnelOptions
	// Client is the source of the packet with NAT, where the route back depends on it. The packet may then cross routers.
	Client netip.Addr
	// Virtual lists other VIPs. They are not used as the source, because the server may have them too.
	Virtual map[netip.Addr]bool

	// iface is the Interface of a Visit.
	iface string
}

// Result is the server's response, and the path that the request took.
type Result struct {
	Answered, Refused bool
	// SegmentSize is the maximum segment size that the server advertised, or 0.
	SegmentSize int
	// Router is the next hop, unless the server is on an attached network.
	Router netip.Addr

	route route
}

// Probe returns nil if the server responds on the VIP, and a spec.VIPError if it rejects the probe or does not respond
// before the context is done. It also returns nil if the server is this host, which gets the VIP with the active role, or
// if there is no route to it, which the agent reports separately. Any other error is a problem of this host.
func (p *Prober) Probe(ctx context.Context, server netip.Addr, path spec.VIPPath) error {
	result, err := p.Send(ctx, Request{Server: server, To: netip.AddrPortFrom(path.VIP, path.Port), Tunnel: path.Tunnel})
	switch {
	case errors.Is(err, errNotForwarded):
		return nil
	case err != nil:
		return err
	case result.Refused || !result.Answered:
		return spec.VIPError{Path: path, Refused: result.Refused}
	}
	return nil
}

// Send repeats a request until the server responds or the context is done. Silence is not an error.
func (p *Prober) Send(ctx context.Context, req Request) (result Result, err error) {
	result.route, err = routeTo(req)
	if err != nil {
		return result, err
	}
	if result.route.nextHop != req.Server {
		result.Router = result.route.nextHop
	}

	socket := p.socketFor(req.To.Addr())
	out, err := openSender(ctx, result.route, req, socket)
	if err != nil {
		return result, err
	}
	defer out.close()

	source := result.route.source
	hops := byte(echoHops)
	r := request{from: netip.AddrPortFrom(source, 0), to: req.To}
	if r.isHandshake() {
		port, release, err := reservePort(source, unix.SOCK_STREAM)
		if err != nil {
			return result, err
		}
		defer release()
		r.from = netip.AddrPortFrom(source, port)
		hops = handshakeHops
	}
	if addressedDirectly := req.To.Addr() == req.Server; addressedDirectly || req.Client.IsValid() {
		hops = routedHops
	}

	got, err := socket.roundTrip(ctx, out, r, hops, false)
	result.Answered = got.to.to == r.to
	result.Refused = result.Answered && got.refused
	result.SegmentSize = got.segmentSize
	return result, err
}

func (p *Prober) socketFor(a netip.Addr) *packetSocket {
	if a.Is6() {
		return &p.ipv6
	}
	return &p.ipv4
}

// roundTrip makes one request, and resets it if it is a handshake. balanced means that it may pass through another host's
// IPVS.
func (s *packetSocket) roundTrip(ctx context.Context, out sender, r request, hops byte, balanced bool) (got response, _ error) {
	responses, done, err := s.expect(&r)
	if err != nil {
		return response{}, err
	}
	defer done()

	if balanced {
		defer func() {
			for _, packet := range r.release(got, hops) {
				_ = out.send(packet) // the entry also expires by itself
			}
		}()
	}
	if r.isHandshake() { // also after silence: the response may have been lost
		defer func() { _ = out.send(r.reset(hops)) }()
	}

	return exchange(ctx, out, r.packet(hops), responses)
}

// exchange repeats a packet until it gets a response. It returns the zero value if the context is done first.
func exchange(ctx context.Context, out sender, packet []byte, responses <-chan response) (response, error) {
	interval := maxResendInterval
	if deadline, ok := ctx.Deadline(); ok {
		interval = min(interval, max(time.Millisecond, time.Until(deadline)/attempts))
	}
	resend := time.NewTicker(interval)
	defer resend.Stop()

	for {
		if err := out.send(packet); err != nil {
			return response{}, err
		}
		select {
		case r := <-responses:
			return r, nil
		case <-ctx.Done():
			if len(responses) == 0 { // after a stall, both may be ready
				return response{}, nil
			}
		case <-resend.C:
		}
	}
}

// reservePort binds a port, so that no connection of this host uses it until release is called.
func reservePort(source netip.Addr, kind int) (port uint16, release func(), err error) {
	fd, err := unix.Socket(domainOf(source), kind|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, nil, err
	}
	release = func() { _ = unix.Close(fd) }

	var bound unix.Sockaddr
	// The source may be in a VRF, where this socket cannot bind it.
	if err = unix.Bind(fd, sockaddr(unspecified(source), 0)); err == nil {
		bound, err = unix.Getsockname(fd)
	}

	switch a := bound.(type) {
	case *unix.SockaddrInet4:
		return uint16(a.Port), release, nil
	case *unix.SockaddrInet6:
		return uint16(a.Port), release, nil
	}
	release()
	return 0, nil, err
}

// Close closes the sockets. It is called after the last Probe.
func (p *Prober) Close() {
	p.ipv4.closeIfIdle()
	p.ipv6.closeIfIdle()
}
