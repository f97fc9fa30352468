package session

import (
	"log/slog"
	"math"
	"net/netip"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Config describes the director's side of a session.
type Config struct {
	// Peer must be valid. The session carries only routes of its address family.
	Peer spec.BGPPeer
	// ID is the BGP identifier.
	ID netip.Addr
	// NextHop is the local address of the connection, without a zone.
	NextHop netip.Addr
	// Hostname is optional. Some routers display it.
	Hostname string
	// Restarting means that the router may still have the routes of the previous process.
	Restarting bool
	Log        *slog.Logger
}

func (c Config) family() bgp.Family {
	if c.Peer.Address.Is6() {
		return bgp.RF_IPv6_UC
	}
	return bgp.RF_IPv4_UC
}

// twoOctetAS returns the local AS for fields that have only two octets.
func (c Config) twoOctetAS() uint16 {
	if c.Peer.LocalAS > math.MaxUint16 {
		return bgp.AS_TRANS
	}
	return uint16(c.Peer.LocalAS)
}

// Open returns the director's OPEN message.
func (c Config) Open() (*bgp.BGPMessage, error) {
	seconds := func(d spec.Duration) uint16 { return uint16(d.Std() / time.Second) }
	offered := []bgp.ParameterCapabilityInterface{
		bgp.NewCapMultiProtocol(c.family()), bgp.NewCapFourOctetASNumber(uint32(c.Peer.LocalAS)),
		bgp.NewCapRouteRefresh(), bgp.NewCapExtendedMessage(),
	}
	if c.Hostname != "" {
		offered = append(offered, bgp.NewCapFQDN(c.Hostname, ""))
	}

	if c.Peer.GracefulRestart > 0 {
		// The kernel forwards without a session. A NOTIFICATION must still remove the routes, so RFC 8538 is not offered.
		const keptForwarding, survivesNotification = true, false
		offered = append(offered, bgp.NewCapGracefulRestart(c.Restarting, survivesNotification, seconds(c.Peer.GracefulRestart),
			[]*bgp.CapGracefulRestartTuple{bgp.NewCapGracefulRestartTuple(c.family(), keptForwarding)}))
	}

	return bgp.NewBGPOpenMessage(c.twoOctetAS(), seconds(c.Peer.HoldTime), c.ID,
		[]bgp.OptionParameterInterface{bgp.NewOptionParameterCapability(offered)})
}

// Terms are the result of exchanging OPEN messages.
type Terms struct {
	// AcceptsFamily is false if the router takes no routes of the session's address family.
	AcceptsFamily bool
	// holdTime is 0 if the router wants no KEEPALIVE messages.
	holdTime                      time.Duration
	fourOctetAS, extendedMessages bool
}

// WrongASError reports a router that is not in the configured AS.
type WrongASError struct{ Actual int64 }

func (e *WrongASError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the notification for the router.
func (e *WrongASError) Unwrap() error {
	return &Notification{Code: bgp.BGP_ERROR_OPEN_MESSAGE_ERROR, Subcode: bgp.BGP_ERROR_SUB_BAD_PEER_AS}
}

// Negotiate validates a router's OPEN message (RFC 4271 §6.2).
func (c Config) Negotiate(open *bgp.BGPOpen) (Terms, error) {
	const anyAS = 0
	as, err := bgp.ValidateOpenMsg(open, anyAS, uint32(c.Peer.LocalAS), c.ID)
	if err != nil {
		return Terms{}, protocolError(err)
	}
	if int64(as) != c.Peer.RemoteAS {
		return Terms{}, &WrongASError{Actual: int64(as)}
	}

	terms := Terms{holdTime: min(c.Peer.HoldTime.Std(), time.Duration(open.HoldTime)*time.Second)}
	families := map[bgp.Family]bool{}
	for _, capability := range capabilities(open) {
		switch capability := capability.(type) {
		case *bgp.CapMultiProtocol:
			families[capability.CapValue] = true
		case *bgp.CapFourOctetASNumber:
			terms.fourOctetAS = true
		case *bgp.CapExtendedMessage:
			terms.extendedMessages = true
		}
	}

	// A router without multiprotocol extensions takes IPv4.
	impliesFamily := len(families) == 0 && c.Peer.Address.Is4()
	terms.AcceptsFamily = families[c.family()] || impliesFamily
	return terms, nil
}

func capabilities(open *bgp.BGPOpen) (all []bgp.ParameterCapabilityInterface) {
	for _, p := range open.OptParams {
		if c, ok := p.(*bgp.OptionParameterCapability); ok {
			all = append(all, c.Capability...)
		}
	}
	return all
}
