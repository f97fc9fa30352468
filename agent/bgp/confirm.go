package bgp

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/osrg/gobgp/v4/pkg/apiutil"
	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	minConfirmPoll, maxConfirmPoll = 5 * time.Millisecond, 250 * time.Millisecond
	// confirmTimeout covers three retransmissions, and is below the shortest hold time.
	confirmTimeout = 2 * time.Second
)

// confirm counts a session as established once the router's TCP has acknowledged all that was sent. BGP has no such
// acknowledgment: the speaker needs only the router's KEEPALIVE, which also comes if the router drops the speaker's. FRR
// does that with TTL security, which it applies to a connection after accepting it.
func (s *Server) confirm(v spec.BGPPeer, since time.Time, t apiutil.Transport) {
	local := netip.AddrPortFrom(t.LocalAddress, uint16(t.LocalPort)) // #nosec G115 -- a port
	remote := netip.AddrPortFrom(v.Router(), portBGP)
	for pause, failedBefore := minConfirmPoll, false; ; pause = min(2*pause, maxConfirmPoll) {
		// The lookup fails without the module tcp_diag, and just before the speaker reports a closed connection.
		socket, err := netlink.SocketGet(net.TCPAddrFromAddrPort(local), net.TCPAddrFromAddrPort(remote))
		confirmed := err == nil && socket.WQueue == 0 || err != nil && failedBefore
		failedBefore = err != nil
		s.mu.Lock()
		was := s.sessions[v.Router()]
		is, current := was, was.unconfirmed && was.since.Equal(since)
		switch {
		case !current:
		case confirmed:
			s.sessions[v.Router()] = session{Session: Session{Established: true}, since: since}
		case time.Since(since) > confirmTimeout:
			is.Begins, is.Reason = false, whyUnconfirmed(v)
			s.sessions[v.Router()] = is
		}
		changed := s.sessions[v.Router()] != was
		s.mu.Unlock()
		if changed {
			s.changed()
		}
		if !current || confirmed {
			return
		}
		time.Sleep(pause)
	}
}

// awaitConfirmation delays a trial while a session awaits its confirmation. Routers install routes sooner than they
// acknowledge them, so such a session may carry traffic that the trial has to protect.
func (a *Announcer) awaitConfirmation(ctx context.Context) {
	confirming := func() bool {
		return slices.ContainsFunc(slices.Collect(maps.Values(a.Speaker.Peers())), func(s Session) bool { return s.confirming })
	}
	if !confirming() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	for confirming() && ctx.Err() == nil {
		wait(ctx, trialPoll)
	}
	a.Sync()
}
