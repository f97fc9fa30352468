package bgp

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/bfd"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/session"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rejectsOpen reports whether either side closed a session with an OPEN Message Error (RFC 4271 §6.2).
func rejectsOpen(err error) bool {
	n, ok := errors.AsType[*session.Notification](err)
	return ok && n.Code == bgp.BGP_ERROR_OPEN_MESSAGE_ERROR
}

// whyEnded explains the error that closed a session, and how to fix it.
func whyEnded(err error, v spec.BGPPeer) string {
	if wrong, ok := errors.AsType[*session.WrongASError](err); ok {
		return wrongRemoteAS(wrong.Actual, v)
	}

	switch n, notified := errors.AsType[*session.Notification](err); {
	case !notified:
		return fmt.Sprintf("the connection to %s was lost", v.Router())
	case errors.Is(err, errBFDDown):
		return fmt.Sprintf("BFD received no packets from %s: check the network path, and that no firewall drops UDP port %d", v.Router(), bfd.Port(v.Multihop))
	case errors.Is(err, session.ErrHoldTimer):
		return fmt.Sprintf("the hold timer expired without a message from %s", v.Router())
	case !n.Received:
		return fmt.Sprintf("this director closed the session with %s: %s", v.Router(), n)
	case n.Communication() != "":
		return fmt.Sprintf("%s (the router's message: %q)", whyNotified(n, v), n.Communication())
	default:
		return whyNotified(n, v)
	}
}

// whyNotified explains a NOTIFICATION message from a router.
func whyNotified(n *session.Notification, v spec.BGPPeer) string {
	type code struct{ major, minor uint8 }
	const (
		open    = bgp.BGP_ERROR_OPEN_MESSAGE_ERROR
		cease   = bgp.BGP_ERROR_CEASE
		bfdDown = 10 // RFC 9384
	)

	family := spec.FamilyOf(v.Address)
	switch (code{n.Code, n.Subcode}) {
	case code{open, bgp.BGP_ERROR_SUB_BAD_PEER_AS}:
		return fmt.Sprintf("%s rejects this director's AS %d: fix local_as, or the neighbor's AS on the router", v.Router(), v.LocalAS)
	case code{open, bgp.BGP_ERROR_SUB_BAD_BGP_IDENTIFIER}:
		return fmt.Sprintf("%s rejects this director's BGP identifier, which may be a duplicate: set a unique unicast address in router_ids", v.Router())
	case code{open, bgp.BGP_ERROR_SUB_UNACCEPTABLE_HOLD_TIME}:
		return fmt.Sprintf("%s rejects a hold time of %s: raise hold_time", v.Router(), v.HoldTime)
	case code{open, bgp.BGP_ERROR_SUB_UNSUPPORTED_CAPABILITY}:
		return fmt.Sprintf("%s accepts no %s routes from this director: activate the neighbor for %s on the router", v.Router(), family, family)
	case code{cease, bgp.BGP_ERROR_SUB_MAXIMUM_NUMBER_OF_PREFIXES_REACHED}:
		return fmt.Sprintf("%s accepts no more routes from this director: raise the neighbor's prefix limit on the router, and clear the session there", v.Router())
	case code{cease, bgp.BGP_ERROR_SUB_ADMINISTRATIVE_SHUTDOWN}:
		return fmt.Sprintf("the session was shut down on %s: enable the neighbor there again", v.Router())
	case code{cease, bgp.BGP_ERROR_SUB_PEER_DECONFIGURED}:
		return fmt.Sprintf("%s no longer has this director as a neighbor: add it there", v.Router())
	case code{cease, bfdDown}:
		return fmt.Sprintf("%s received no BFD packets from this director: check the network path, and that no firewall drops UDP port %d", v.Router(), bfd.Port(v.Multihop))
	}
	return fmt.Sprintf("%s closed the session: %s", v.Router(), n)
}

// whyDialFailed explains a failed connection attempt, and how to fix it.
func whyDialFailed(err error, v spec.BGPPeer) string {
	if errs := v.LacksInterface(); errs != nil {
		return errs[0].Detail
	}

	on := fmt.Sprintf("TCP port %d", portBGP)
	netErr, isNetErr := errors.AsType[net.Error](err)
	timedOut := isNetErr && netErr.Timeout()
	unknownZone := errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENODEV)

	switch {
	case errors.Is(err, unix.EHOSTUNREACH):
		return fmt.Sprintf("no host responds at %s: check that it is the router's address, that it is on a network of this director, and that the router is up", v.Router())
	case errors.Is(err, unix.ENETUNREACH):
		return fmt.Sprintf("this director has no route to %s: fix the address, or add a route", v.Router())
	case v.Interface != "" && unknownZone:
		return fmt.Sprintf("this director has no interface %q: fix interface", v.Interface)
	case errors.Is(err, unix.EADDRNOTAVAIL) && !v.SourceAddress.IsValid():
		return fmt.Sprintf("this director has no address from which to reach %s: check the addresses of its interface", v.Router())
	case errors.Is(err, unix.EADDRNOTAVAIL):
		return fmt.Sprintf("%s is no longer an address of this director: fix source_addresses", v.SourceAddress)
	case errors.Is(err, unix.ECONNREFUSED):
		return fmt.Sprintf("%s refuses %s: check that BGP is running and listening there", v.Router(), on)
	case timedOut && v.TTLSecurity:
		return whySilent(v) + "; if it does, check the password and firewalls"
	case timedOut && v.Password != "":
		return fmt.Sprintf("%s does not respond on %s: check that it has the same password for this director, and that no firewall drops the packets", v.Router(), on)
	case timedOut:
		return fmt.Sprintf("%s does not respond on %s: check that it requires no password for this director, and that no firewall drops the packets", v.Router(), on)
	}
	return fmt.Sprintf("cannot connect to %s on %s: %s", v.Router(), on, err)
}

// whySilent explains a router that ttl_security may have silenced.
func whySilent(v spec.BGPPeer) string {
	return fmt.Sprintf("no BGP message from %s arrives with a TTL of at least %d: check that multihop covers the hops to the router, "+
		"and that it has TTL security for this neighbor", v.Router(), v.MinTTL())
}

// whyUnconfirmed explains a session that only this director considers established.
func whyUnconfirmed(v spec.BGPPeer) string {
	return fmt.Sprintf("%s drops this director's packets after accepting the connection, so it has no routes: "+
		"raise the hop count of its TTL security, or check its packet filters", v.Router())
}

// whyNoBFD explains an established session whose BFD is down.
func whyNoBFD(v spec.BGPPeer) string {
	return fmt.Sprintf("BFD is down, so a link failure is detected late: check that %s has BFD for this neighbor, that both or "+
		"neither use multihop, and that no firewall drops UDP port %d", v.Router(), bfd.Port(v.Multihop))
}

// whyClosedEarly explains a router that closes the connection without sending a message.
func whyClosedEarly(from netip.Addr, v spec.BGPPeer) string {
	return fmt.Sprintf("%s closes the connection immediately: it needs %s as a neighbor in AS %d, activated for %s and not shut down", v.Router(), from, v.LocalAS, spec.FamilyOf(v.Address))
}

func wrongRemoteAS(actual int64, v spec.BGPPeer) string {
	return fmt.Sprintf("%s is in AS %d, and remote_as is %d: fix remote_as or address", v.Router(), actual, v.RemoteAS)
}

// whyStalled explains a connection on which no session starts.
func whyStalled(acknowledged bool, v spec.BGPPeer) string {
	switch {
	case v.TTLSecurity:
		return whySilent(v)
	case !acknowledged:
		return whyUnconfirmed(v)
	}
	return fmt.Sprintf("%s accepts the connection, but no session is established: check its log for this director, and that it has the director in AS %d", v.Address, v.LocalAS)
}

// whyNoFamily explains a session in which the router takes no routes of the peer's address family.
func whyNoFamily(v spec.BGPPeer) string {
	return fmt.Sprintf("%s accepts no %s routes in this session: activate the neighbor for %[2]s on the router", v.Router(), spec.FamilyOf(v.Address))
}
