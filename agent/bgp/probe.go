package bgp

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/session"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// probeResult is a router's response to the settings of a peer.
type probeResult struct {
	// rejection is why the settings cannot work. If it is empty, they may.
	rejection string
	// collides means that the router allows no such session in addition to the established one.
	collides bool
}

// probe exchanges OPEN messages on a second connection. It sends no KEEPALIVE, so that connection never becomes a
// session, and a router resolves a collision in favor of the established one (RFC 4271 §6.8).
func (s *Server) probe(ctx context.Context, established, candidate spec.BGPPeer) probeResult {
	sameEndpoints := candidate.Router() == established.Router() && s.sourceOf(candidate) == s.sourceOf(established)
	if sameEndpoints {
		if result, known := predictProbe(established, candidate); known {
			return result
		}
	}

	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	connection, err := dial(ctx, s.network, candidate)
	if err != nil {
		return probeResult{rejection: whyDialFailed(err, candidate)}
	}
	defer func() { _ = connection.Close() }()

	s.setting.Lock()
	id := cmp.Or(candidate.RouterID, s.routerID)
	s.setting.Unlock()

	result, responded := exchangeOpen(ctx, connection, candidate, id)
	switch {
	case responded:
		return result
	case candidate.TTLSecurity && hasExpired(ctx):
		return probeResult{rejection: whySilent(candidate)}
	case !sameEndpoints:
		return probeResult{rejection: whyClosedEarly(s.sourceOf(candidate), candidate)}
	case candidate.LocalAS != established.LocalAS:
		return unconfirmedAS(established, candidate) // some routers close a second connection unread
	}
	return probeResult{collides: true}
}

// predictProbe returns the result for a candidate with the endpoints of the established session, if a second connection is
// unnecessary or unsafe.
func predictProbe(established, candidate spec.BGPPeer) (result probeResult, known bool) {
	sameAS := candidate.LocalAS == established.LocalAS
	sameIdentity := sameAS && candidate.Password == established.Password && candidate.RouterID == established.RouterID

	switch {
	case candidate.RemoteAS != established.RemoteAS:
		// The established session proves which AS the router is in.
		return probeResult{rejection: wrongRemoteAS(established.RemoteAS, candidate)}, true

	case !sameAS && established.GracefulRestart > 0:
		// A second connection would end the session (RFC 4724 §5).
		return unconfirmedAS(established, candidate), true

	case candidate.MinTTL() > established.MinTTL():
		// Only the router's packets show whether they pass the stricter limit.
		return probeResult{}, false

	case sameIdentity:
		// Only timers change.
		return probeResult{collides: true}, true
	}
	return probeResult{}, false
}

// hasExpired reports whether a context's deadline has passed. A read with that deadline can fail before the context is
// done.
func hasExpired(ctx context.Context) bool {
	deadline, _ := ctx.Deadline()
	return !time.Now().Before(deadline)
}

// unconfirmedAS rejects a local AS that cannot be tested safely. Few routers accept two from one neighbor.
func unconfirmedAS(established, candidate spec.BGPPeer) probeResult {
	return probeResult{rejection: fmt.Sprintf("%s has a session with this director as AS %d, not AS %d: "+
		"fix local_as, or change the neighbor's AS on the router first", candidate.Address, established.LocalAS, candidate.LocalAS)}
}

// exchangeOpen sends an OPEN message. responded is false if the router neither accepts nor rejects its contents.
//
// The router speaks first. Otherwise a busy FRR discards its queued OPEN when it resolves the collision, and looks like a
// router that rejects a second connection unread.
func exchangeOpen(ctx context.Context, connection net.Conn, v spec.BGPPeer, id netip.Addr) (result probeResult, responded bool) {
	v.GracefulRestart = 0 // the router must not take the probe for a restart
	config := session.Config{Peer: v, ID: id}

	var once sync.Once
	sendOpen := func(theirs *bgp.BGPOpen) {
		once.Do(func() {
			if open, err := config.EncodeOpen(theirs); err == nil {
				_, _ = connection.Write(open) // after an error, the next read fails too
			}
		})
	}
	defer time.AfterFunc(session.DelayOpen, func() { sendOpen(nil) }).Stop()

	for opened := false; ; opened = true {
		message, err := readMessage(ctx, connection)
		if err != nil {
			return probeResult{}, false
		}

		switch body := message.Body.(type) {
		case *bgp.BGPOpen:
			if _, err := config.Negotiate(body); err != nil {
				return probeResult{rejection: whyEnded(err, v)}, true
			}
			sendOpen(body)
		case *bgp.BGPNotification:
			if body.ErrorCode != bgp.BGP_ERROR_CEASE {
				return probeResult{rejection: whyEnded(session.Received(body), v)}, true
			}
			return probeResult{collides: true}, opened
		default:
			// A Cease keeps the router from counting the close as an error. The result is valid without it.
			cease := bgp.NewBGPNotificationMessage(bgp.BGP_ERROR_CEASE, bgp.BGP_ERROR_SUB_CONNECTION_COLLISION_RESOLUTION, nil)
			_ = session.Write(connection, cease)
			return probeResult{}, true
		}
	}
}

// readMessage reads a BGP message before the deadline of ctx.
func readMessage(ctx context.Context, connection net.Conn) (*bgp.BGPMessage, error) {
	deadline, _ := ctx.Deadline()
	if err := connection.SetReadDeadline(deadline); err != nil {
		return nil, err
	}
	return session.Read(connection)
}

// sourceOf returns the local address of a session with a peer.
func (s *Server) sourceOf(v spec.BGPPeer) netip.Addr {
	if v.SourceAddress.IsValid() {
		return v.SourceAddress
	}
	return s.network.SourceFor(v.Router())
}
