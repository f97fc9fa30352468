package vipprobe

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Handshakes connects to an endpoint on another host as a client would, until a handshake fails. It uses one source port, so
// that each handshake replaces the previous one in a connection table. None is completed.
func (p *Prober) Handshakes(ctx context.Context, to netip.AddrPort, count int, virtual map[netip.Addr]bool) (result spec.Handshakes) {
	req := Request{Server: to.Addr(), To: to, Virtual: virtual}
	socket := p.socketFor(to.Addr())
	r, err := routeTo(req)
	if errors.Is(err, errNotForwarded) {
		return spec.Unusable("it has the address itself, or no route to it")
	}
	if err != nil {
		return spec.Unusable(err.Error())
	}

	port, release, err := reservePort(r.source)
	if err != nil {
		return spec.Unusable(err.Error())
	}
	defer release()

	result.Client = netip.AddrPortFrom(r.source, port)
	for began := time.Now(); result.Answered < count && time.Since(began) < spec.HandshakeTimeout; result.Answered++ {
		switch got, err := socket.handshake(ctx, r, request{from: result.Client, to: to}); {
		case errors.Is(err, unix.EHOSTUNREACH), err == nil && got == response{}:
			result.Outcome = spec.HandshakeSilent
			return result
		case err != nil:
			return spec.Unusable(err.Error())
		case got.refused:
			result.Outcome = spec.HandshakeRefused
			return result
		case got.to.to != to:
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
