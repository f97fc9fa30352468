package vipprobe

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Visit describes a probe of another host, as a client would make it.
type Visit struct {
	To netip.AddrPort
	// Interface restricts the route, if it is set. That reaches a link-local address, and one that is also on lo.
	Interface string
	// Handshakes is the length of a series. With UDP, there is one Query instead.
	Handshakes int
	UDP        bool
	Query      []byte
	// Refuses reports whether the beginning of a response to Query denies service. It may be nil.
	Refuses func(response []byte) bool
	// Virtual is that of Request.
	Virtual map[netip.Addr]bool
}

// Handshakes makes a visit over TCP, on any interface.
func (p *Prober) Handshakes(ctx context.Context, to netip.AddrPort, count int, virtual map[netip.Addr]bool) spec.Handshakes {
	return p.Visit(ctx, Visit{To: to, Handshakes: count, Virtual: virtual})
}

// Visit probes an endpoint.
func (p *Prober) Visit(ctx context.Context, v Visit) spec.Handshakes {
	r, err := routeTo(Request{Server: v.To.Addr(), To: v.To, Virtual: v.Virtual, iface: v.Interface})
	if errors.Is(err, errNotForwarded) {
		return spec.Unusable("it has the address itself, or no route to it")
	}
	if err != nil {
		return spec.Unusable(err.Error())
	}

	kind := unix.SOCK_STREAM
	if v.UDP {
		kind = unix.SOCK_DGRAM
	}
	port, release, err := reservePort(r.source, kind)
	if err != nil {
		return spec.Unusable(err.Error())
	}
	defer release()

	req := request{from: netip.AddrPortFrom(r.source, port), to: v.To}
	if v.UDP {
		ctx, cancel := context.WithTimeout(ctx, spec.HandshakeTimeout)
		defer cancel()
		return req.query(ctx, r, spec.TunnelOptions{}, req.datagram(v.Query, routedHops), v.Refuses)
	}
	return p.socketFor(v.To.Addr()).series(ctx, r, req, v.Handshakes)
}

// series makes handshakes until one fails. It uses one source port, so that each handshake replaces the previous one in a
// connection table. None is completed.
func (s *packetSocket) series(ctx context.Context, via route, r request, count int) spec.Handshakes {
	result := spec.Handshakes{Client: r.from}
	for began := time.Now(); result.Answered < count && time.Since(began) < spec.HandshakeTimeout; result.Answered++ {
		switch got, err := s.handshake(ctx, via, r); {
		case errors.Is(err, unix.EHOSTUNREACH), err == nil && got == response{}:
			result.Outcome = spec.HandshakeSilent
			return result
		case err != nil:
			return spec.Unusable(err.Error())
		case got.refused:
			result.Outcome = spec.HandshakeRefused
			return result
		case got.to.to != r.to:
			result.OneWay = true
		}
	}

	result.Outcome = spec.HandshakeAnswered
	return result
}

func (s *packetSocket) handshake(ctx context.Context, via route, r request) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, spec.HandshakeTimeout)
	defer cancel()
	out, err := openSender(ctx, via, Request{}, s)
	if err != nil {
		return response{}, err
	}
	defer out.close()
	return s.roundTrip(ctx, out, r, routedHops, true)
}
