package liveness

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// timeout applies to each probe. A request is sent three times within it.
const timeout = time.Second

// target is a real server with derived probes. A change of them makes it another one, about which nothing is known.
type target struct {
	key    spec.ServerKey
	probes recommended.Probes
}

// probe runs one round. A response on the VIP makes the server's own address irrelevant.
func (w *Watch) probe(ctx context.Context, t target, onlyPings bool, lateErrors *probe.LateErrors) (r round) {
	server, vip, own := t.key.Address.Addr(), t.probes.VIP, t.probes.Own
	k := onVIP
	if onlyPings {
		k, vip.Port, own.Port = pingOnVIP, 0, 0
	}

	if vip != (spec.VIPPath{}) {
		r.outcomes[k] = w.knock(ctx, server, vip)
		r.reasons[k] = spec.VIPError{Path: vip, Refused: r.outcomes[k] == refused}.Error()
	}

	if r.outcomes[k] != passed {
		r.outcomes[onOwnAddress] = w.knock(ctx, server, own)
		r.reasons[onOwnAddress] = ownReason(own, r.outcomes[onOwnAddress])
	}

	// A server that fails on both addresses has not merely lost the VIP.
	if r.fails(k) && r.outcomes[k] == r.outcomes[onOwnAddress] {
		r.reasons[k] = r.reasons[onOwnAddress]
	}

	if t.probes.UDPPort != 0 {
		r.outcomes[byDatagram], r.reasons[byDatagram] = w.sendDatagram(ctx, netip.AddrPortFrom(server, t.probes.UDPPort), lateErrors)
	}

	r.onlyPinged = own.Port == 0
	r.mayBeFiltered = r.outcomes[onOwnAddress] == silent && !onlyPings
	return r
}

func ownReason(path spec.VIPPath, o outcome) string {
	switch {
	case o == refused:
		return syscall.ECONNREFUSED.Error()
	case o == unreachable:
		return syscall.EHOSTUNREACH.Error()
	case path.Port == 0:
		return "no response to ping"
	}
	return fmt.Sprintf("no response on port %d", path.Port)
}

// knock sends a SYN or an echo request, and completes no handshake.
func (w *Watch) knock(ctx context.Context, server netip.Addr, path spec.VIPPath) outcome {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	err := w.config.VIPs.Probe(ctx, server, path)
	failure, isServers := errors.AsType[spec.VIPError](err)
	switch {
	case err == nil:
		return passed
	case isServers && failure.Refused:
		return refused
	case isServers:
		return silent
	case errors.Is(err, syscall.EHOSTUNREACH):
		return unreachable
	}
	return skipped
}

func (w *Watch) sendDatagram(ctx context.Context, to netip.AddrPort, lateErrors *probe.LateErrors) (_ outcome, reason string) {
	ctx, cancel := probe.WithTimeout(ctx, timeout)
	defer cancel()
	ctx = probe.WithNotes(ctx, probe.NewNotes(probe.Input{LateErrors: lateErrors}, probe.Findings{}))

	err := w.config.Datagrams.Server(ctx, probe.ServerCheck{Server: spec.ServerKey{Address: to}, UDP: &spec.UDPCheck{}})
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
