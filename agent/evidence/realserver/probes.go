package realserver

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// probeTimeout applies to each probe of a round. A request is sent three times within it.
const probeTimeout = time.Second

// Network sends the probes.
type Network interface {
	probe.VIPProber
	// Server runs a udp check.
	Server(context.Context, probe.ServerCheck) error
	// Query sends a datagram to the VIP on a server, until anything responds or the context is done.
	Query(ctx context.Context, server netip.Addr, path spec.VIPPath, payload []byte) spec.Handshakes
	// WatchRefusals reports the refusals in an address's family that reach this director or pass through it, until the context is done.
	WatchRefusals(ctx context.Context, family netip.Addr, report func(from netip.AddrPort, to netip.Addr))

	// LinkOf returns the interface on whose network a host is, or "" if it is behind a router or is this host.
	LinkOf(host netip.Addr) string
	// Solicit reports whether a host replies to ARP or NDP within a time. An error proves nothing.
	Solicit(ctx context.Context, iface string, host netip.Addr, timeout time.Duration) (bool, error)
}

// kind is a probe of a server. The ledger has these numbers.
type kind uint8

const (
	// onVIP and onOwnAddress are a SYN, or a ping where there is no port. Neither completes a handshake.
	onVIP kind = iota
	onOwnAddress
	// byDatagram is an empty datagram to a UDP server without a health check.
	byDatagram
	// byPing goes to the address that clients reach. Its failure is only a hint.
	byPing
	// byQuery is the datagram of a UDP server's health check, on the clients' path.
	byQuery
	kinds
)

// outcome is the result of one probe.
type outcome uint8

const (
	// skipped means that it was not needed, or that the director could not send it.
	skipped outcome = iota
	passed
	refused
	silent
	// unreachable means that the server does not even reply to ARP.
	unreachable
	// fromWrongSource means that a response has come from another address than the VIP. Clients ignore it.
	fromWrongSource
)

// round has the results of a server's probes, by kind.
type round struct {
	began    time.Time
	outcomes [kinds]outcome
	reasons  [kinds]string
	// roundTrip is how long a SYN or a ping took to pass, or 0.
	roundTrip time.Duration
	// ignoresDirector means that the server replies to ARP, but not on its own address.
	ignoresDirector bool
	// portOnVIP is the outcome of a datagram to the VIP, after the server's own address has refused one.
	portOnVIP outcome
}

func (r *round) fails(k kind) bool { return r.outcomes[k] != skipped && r.outcomes[k] != passed }

func (r *round) responded(k kind) bool { return r.outcomes[k] == passed || r.outcomes[k] == refused }

func (r *round) knocked() bool {
	return r.outcomes[onVIP] != skipped || r.outcomes[onOwnAddress] != skipped
}

// fault returns the cause of a probe's failure, if the round shows one that has a remedy of its own.
func (r *round) fault(by kind) spec.ServerFault {
	ignoresVIP := r.outcomes[onVIP] == silent && r.outcomes[byPing] != passed

	switch {
	case r.outcomes[by] == fromWrongSource:
		return spec.FaultWrongSource
	case ignoresVIP && r.responded(onOwnAddress):
		return spec.FaultLacksVIP
	}
	return ""
}

// probe runs the round of a plan.
func (w *Watch) probe(ctx context.Context, p *plan) (r round) {
	t, began := &p.target, time.Now()

	var others sync.WaitGroup
	var datagram round
	if t.probes.UDPPort != 0 || t.query != nil {
		others.Go(func() { datagram = w.sendDatagrams(ctx, p) })
	}

	switch {
	case p.knocks && p.pings:
		r = w.withPing(ctx, t, probeTimeout, func() round { return w.knockOnBoth(ctx, t) })
	case p.knocks:
		r = w.knockOnBoth(ctx, t)
	case p.pings:
		r = w.knock(ctx, t, byPing, t.ping(), probeTimeout)
		if r.fails(byPing) && p.confirmsPing {
			r.add(w.knockOnBoth(ctx, t))
		}
	}

	others.Wait()
	r.add(datagram)
	r.began = began
	return r
}

// add takes the results of the probes that another round has sent.
func (r *round) add(other round) {
	for k, o := range other.outcomes {
		if o != skipped {
			r.outcomes[k], r.reasons[k] = o, other.reasons[k]
		}
	}
	r.ignoresDirector = r.ignoresDirector || other.ignoresDirector
	r.roundTrip, r.portOnVIP = max(r.roundTrip, other.roundTrip), max(r.portOnVIP, other.portOnVIP)
}

// withPing sends a ping during another probe.
func (w *Watch) withPing(ctx context.Context, t *target, timeout time.Duration, other func() round) round {
	pinged := make(chan round, 1)
	go func() { pinged <- w.knock(ctx, t, byPing, t.ping(), timeout) }()

	r := other()
	r.add(<-pinged)
	return r
}

// knockOnBoth probes the VIP, and then the server's own address. A response on the VIP makes that irrelevant.
func (w *Watch) knockOnBoth(ctx context.Context, t *target) (r round) {
	if t.hasVIP() {
		r = w.knock(ctx, t, onVIP, t.onVIP(), probeTimeout)
	}
	if r.outcomes[onVIP] == passed {
		return r
	}

	own := t.probes.Own
	if t.sparesOwnAddress() {
		own.Port = 0
	}

	r.add(w.knock(ctx, t, onOwnAddress, own, probeTimeout))
	r.ignoresDirector = r.outcomes[onOwnAddress] == silent && w.repliesToARP(ctx, t.address.Addr())
	if r.ignoresDirector && own.Port == 0 {
		r.outcomes[onOwnAddress] = skipped // it limits or drops pings
	}

	// A server that fails on both addresses has not merely lost the VIP.
	if r.fails(onVIP) && r.outcomes[onVIP] == r.outcomes[onOwnAddress] {
		r.reasons[onVIP] = r.reasons[onOwnAddress]
	}
	return r
}

func (w *Watch) repliesToARP(ctx context.Context, host netip.Addr) bool {
	const timeout = 200 * time.Millisecond

	iface := w.config.Network.LinkOf(host)
	if iface == "" {
		return false
	}
	replies, _ := w.config.Network.Solicit(ctx, iface, host, timeout) // without a reply, the other probes stand
	return replies
}

// knock sends a SYN or an echo request, and returns a round with only that probe.
func (w *Watch) knock(ctx context.Context, t *target, k kind, path spec.VIPPath, timeout time.Duration) (r round) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	began := time.Now()
	err := w.config.Network.Probe(ctx, t.address.Addr(), path)
	failure, isServers := errors.AsType[spec.VIPError](err)

	switch {
	case err == nil, isServers && failure.Refused && t.udpPort != 0:
		r.outcomes[k], r.roundTrip = passed, time.Since(began)
		return r
	case isServers && failure.Refused:
		r.outcomes[k] = refused
	case isServers:
		r.outcomes[k] = silent
	case errors.Is(err, syscall.EHOSTUNREACH):
		r.outcomes[k] = unreachable
	default:
		return r
	}

	r.reasons[k] = reasonOf(k, path, r.outcomes[k])
	return r
}

func reasonOf(k kind, path spec.VIPPath, o outcome) string {
	switch {
	case k == onVIP:
		return spec.VIPError{Path: path, Refused: o == refused}.Error()
	case o == refused:
		return syscall.ECONNREFUSED.Error()
	case o == unreachable:
		return syscall.EHOSTUNREACH.Error()
	case path.Port == 0:
		return "no response to ping"
	}
	return fmt.Sprintf("no response on port %d", path.Port)
}
