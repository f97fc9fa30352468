// Package vipprobe sends a real server a packet for a VIP the way IPVS would, and waits for the response.
//
// It bypasses the director's IPVS and input firewall, and stores nothing in the kernel. It knows neither health nor the
// director's role. See docs/decisions/health-checks.md.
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

// Probe returns nil if the server responds on the VIP, and a spec.VIPError if it refuses or is silent until the context
// ends. It also returns nil if the server is this host, which gets the VIP with the active role, or if there is no route
// to it, which the agent reports separately. Any other error is a problem of this host.
func (p *Prober) Probe(ctx context.Context, server netip.Addr, path spec.VIPPath) error {
	route, err := routeTo(server, path.VIP)
	if errors.Is(err, errNotForwarded) {
		return nil
	} else if err != nil {
		return err
	}
	socket := &p.ipv4
	if path.VIP.Is6() {
		socket = &p.ipv6
	}
	out, err := openSender(ctx, route, path.Tunnel, socket)
	if err != nil {
		return err
	}
	defer out.close()

	r := request{from: netip.AddrPortFrom(route.source, 0), to: netip.AddrPortFrom(path.VIP, path.Port)}
	if r.isHandshake() {
		port, release, err := reservePort(route.source)
		if err != nil {
			return err
		}
		defer release()
		r.from = netip.AddrPortFrom(route.source, port)
	}
	responses, done, err := socket.expect(&r)
	if err != nil {
		return err
	}
	defer done()
	if r.isHandshake() { // also after silence: the response may have been lost
		defer func() { _ = out.send(r.reset()) }()
	}
	return exchange(ctx, out, r.packet(), responses, path)
}

// exchange repeats a packet until it gets a response or the context ends.
func exchange(ctx context.Context, out sender, packet []byte, responses <-chan response, path spec.VIPPath) error {
	interval := maxResendInterval
	if deadline, ok := ctx.Deadline(); ok {
		interval = min(interval, max(time.Millisecond, time.Until(deadline)/attempts))
	}
	resend := time.NewTicker(interval)
	defer resend.Stop()
	for {
		if err := out.send(packet); err != nil {
			return err
		}
		select {
		case r := <-responses:
			if r.refused {
				return spec.VIPError{Path: path, Refused: true}
			}
			return nil
		case <-ctx.Done():
			if len(responses) == 0 { // after a stall, both may be ready
				return spec.VIPError{Path: path}
			}
		case <-resend.C:
		}
	}
}

// reservePort binds a TCP port, so that no connection of this host uses it until release is called.
func reservePort(source netip.Addr) (port uint16, release func(), err error) {
	fd, err := unix.Socket(domainOf(source), unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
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
		return uint16(a.Port), release, nil // #nosec G115 -- a port
	case *unix.SockaddrInet6:
		return uint16(a.Port), release, nil // #nosec G115 -- a port
	}
	release()
	return 0, nil, err
}

// Close closes the sockets. It is called after the last Probe.
func (p *Prober) Close() {
	p.ipv4.closeIfIdle()
	p.ipv6.closeIfIdle()
}
