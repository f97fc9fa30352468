package realserver

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// UDP has no SYN. The proof is the query of the server's health check, or else an ICMP error for an empty datagram.

const (
	// quietRounds is how many silent rounds in a row prove the empty datagram, and quietRoundsAfterRefusal if it has only been refused
	// so far. Silence is weak evidence: a server whose firewall rejects the director is silent too while it is off the network.
	quietRounds             = 3
	quietRoundsAfterRefusal = 30
	// vipRecheck is how long the result of an empty datagram to the VIP stands. Linux sends a host one ICMP error a second, and the
	// datagrams to the server's own address need those.
	vipRecheck = 30 * time.Second
	// maxQueryTimeout keeps a slow check from delaying the rounds of other servers.
	maxQueryTimeout = 2 * time.Second
)

// datagrams is what the empty datagrams have shown.
type datagrams struct {
	// quiet counts those in a row that a live server has not refused, and hasRefused is set once it has refused one.
	quiet      int
	hasRefused bool

	// While the server's own address refuses them, onVIP is the last outcome on the VIP, and tried is when and how often that was sent.
	onVIP   outcome
	triedAt time.Time
	tries   int

	// lateErrors belongs to the goroutine of a round.
	lateErrors probe.LateErrors
}

// needsVIP reports whether a refusal has to be confirmed on the VIP. Silence there may be the limit on ICMP errors, so it is repeated.
func (d *datagrams) needsVIP() bool {
	return d.onVIP != refused && d.tries < quietRounds || hasElapsed(vipRecheck, d.triedAt)
}

func (w *Watch) sendDatagrams(ctx context.Context, p *plan) (r round) {
	t := &p.target
	if t.query != nil {
		r.outcomes[byQuery], r.reasons[byQuery] = w.query(ctx, t, t.query, min(t.checkTimeout, maxQueryTimeout))
		if r.outcomes[byQuery] == silent && p.respondsSlowly {
			r.outcomes[byQuery] = skipped
		}
		return r
	}

	r.outcomes[byDatagram], r.reasons[byDatagram] = w.sendEmpty(ctx, netip.AddrPortFrom(t.address.Addr(), t.probes.UDPPort), p.lateErrors)
	if r.outcomes[byDatagram] != refused || !t.hasVIP() {
		return r
	}

	// The server may listen only on the VIP.
	onVIP := p.portOnVIP
	if p.confirmsOnVIP {
		r.portOnVIP, _ = w.query(ctx, t, nil, probeTimeout)
		onVIP = r.portOnVIP
	}
	if onVIP != refused && onVIP != skipped {
		r.outcomes[byDatagram] = passed
	}
	return r
}

// sendEmpty goes to the server's own address, from an ordinary socket.
func (w *Watch) sendEmpty(ctx context.Context, to netip.AddrPort, lateErrors *probe.LateErrors) (_ outcome, reason string) {
	ctx, cancel := probe.WithTimeout(ctx, probeTimeout)
	defer cancel()

	check := probe.ServerCheck{Server: spec.ServerKey{Address: to}, UDP: &spec.UDPCheck{}}
	notes := probe.NewNotes(probe.Input{LateErrors: lateErrors}, probe.Findings{})
	err := notes.Run(ctx, func(ctx context.Context) error { return w.config.Network.Server(ctx, check) }).Err
	switch {
	case err == nil:
		return passed, ""
	case errors.Is(err, syscall.ECONNREFUSED):
		return refused, err.Error()
	case errors.Is(err, syscall.EHOSTUNREACH):
		return unreachable, err.Error()
	}
	return skipped, ""
}

// query sends a datagram on the clients' path.
func (w *Watch) query(ctx context.Context, t *target, payload []byte, timeout time.Duration) (_ outcome, reason string) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	path := t.onVIP()
	switch got := w.config.Network.Query(ctx, t.address.Addr(), path, payload); {
	case got.WrongSource.IsValid():
		return fromWrongSource, fmt.Sprintf("it responds from %s instead of the VIP %s, so clients ignore the response", got.WrongSource, path.VIP)
	case got.Outcome == spec.HandshakeAnswered:
		return passed, ""
	case got.Outcome == spec.HandshakeRefused:
		return refused, spec.VIPError{Path: path, Refused: true}.Error()
	case got.Outcome == spec.HandshakeSilent:
		return silent, spec.VIPError{Path: path}.Error()
	}
	return skipped, ""
}

// noteDatagram takes in the empty datagram of a round.
func (s *server) noteDatagram(r round) {
	d, result := &s.datagrams, r.outcomes[byDatagram]
	if result == skipped {
		return
	}

	switch {
	case r.portOnVIP == refused:
		d.onVIP, d.triedAt, d.tries = refused, time.Now(), 0
	case r.portOnVIP != skipped:
		d.onVIP, d.triedAt, d.tries = r.portOnVIP, time.Now(), d.tries+1
	case result == passed && d.onVIP == refused:
		d.onVIP, d.tries = skipped, 0 // its own address accepts them again
	}

	wasThere := s.trust[onOwnAddress] == passes || s.trust[onVIP] == passes || s.trust[byPing] == passes
	isAway := wasThere && r.fails(onOwnAddress)
	d.hasRefused = d.hasRefused || result == refused
	if d.quiet++; result != passed || isAway {
		d.quiet = 0
	}

	needed := quietRounds
	if d.hasRefused {
		needed = quietRoundsAfterRefusal
	}
	if d.quiet >= needed {
		s.trust[byDatagram] = passes
	}
}

// isLearning reports whether the next rounds may prove the empty datagram.
func (s *server) isLearning() bool {
	return s.target.probes.UDPPort != 0 && s.trust[byDatagram] != passes && s.datagrams.quiet > 0
}
