package planned

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// connectTimeout survives one lost SYN.
const connectTimeout = 1500 * time.Millisecond

// isFilteredFromPartners reports whether this host's firewall drops what a running partner sends to it. That needs no rules,
// which the agent cannot read without nft. No partner can become a successor then, so a reboot has nothing to wait for.
func (e Evacuator) isFilteredFromPartners(ctx context.Context) bool {
	return slices.ContainsFunc(e.sys.Partners.Known().Addresses(), func(api netip.AddrPort) bool { return e.dropsResponses(ctx, api) })
}

// dropsResponses reports whether a host responds to a probe that bypasses the input firewall, and not to a connection. The probes
// enclose the connection, because the host may be booting or shutting down.
func (e Evacuator) dropsResponses(ctx context.Context, api netip.AddrPort) bool {
	responds := func() bool {
		outcome := e.sys.Host.Handshakes(ctx, api, 1, e.sys.Running().InstanceVIPs()).Outcome
		return outcome == spec.HandshakeAnswered || outcome == spec.HandshakeRefused
	}
	return responds() && e.connectionTimesOut(ctx, api) && responds()
}

func (e Evacuator) connectionTimesOut(ctx context.Context, to netip.AddrPort) bool {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()

	dial := e.sys.Host.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}

	conn, err := dial(ctx, "tcp", to.String())
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	netErr, isNetErr := errors.AsType[net.Error](err)
	return isNetErr && netErr.Timeout()
}
