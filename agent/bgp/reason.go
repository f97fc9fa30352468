package bgp

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/bfd"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// notification is how the speaker names a NOTIFICATION message that ended a session (RFC 4271 §4.5).
var notification = regexp.MustCompile(`^notification-(sent|received) code (\d+)\(.*?\) subcode (\d+)\(`)

// endedByUs is the speaker's text for a session whose peer was deleted or changed.
const endedByUs = "deconfigured"

// rejectsOpen reports whether a session ended with an OPEN Message Error (RFC 4271 §6.2). text is the speaker's.
func rejectsOpen(text string) bool {
	m := notification.FindStringSubmatch(text)
	return m != nil && m[2] == "2"
}

// whyNotified explains a NOTIFICATION message from a router.
func whyNotified(body *bgp.BGPNotification, v spec.BGPPeer) string {
	return whyEnded("notification-received "+bgp.NewNotificationErrorCode(body.ErrorCode, body.ErrorSubcode).String(), v)
}

// whyEnded says why a session ended, and what to do. text is the speaker's.
func whyEnded(text string, v spec.BGPPeer) string {
	family := spec.FamilyOf(v.Address)
	if m := notification.FindStringSubmatch(text); m != nil {
		switch m[1] + " " + m[2] + "/" + m[3] {
		case "sent 6/4": // only a BFD failure resets a session
			return fmt.Sprintf("BFD received no packets from %s: check the network path, and that no firewall drops UDP port %d", v.Router(), bfd.Port(v.Multihop))
		case "received 2/2":
			return fmt.Sprintf("%s rejects this director's AS %d: fix local_as, or the neighbor's AS on the router", v.Router(), v.LocalAS)
		case "received 2/3":
			return fmt.Sprintf("%s rejects this director's BGP identifier, which may be a duplicate: set a unique one in router_ids", v.Router())
		case "received 2/6":
			return fmt.Sprintf("%s rejects a hold time of %s: raise hold_time", v.Router(), v.HoldTime)
		case "received 2/7":
			return fmt.Sprintf("%s accepts no %s routes from this director: activate the neighbor for %s on the router", v.Router(), family, family)
		case "received 6/1":
			return fmt.Sprintf("%s accepts no more routes from this director: raise the neighbor's prefix limit on the router, and clear the session there", v.Router())
		case "received 6/2":
			return fmt.Sprintf("the session was shut down on %s: enable the neighbor there again", v.Router())
		case "received 6/3":
			return fmt.Sprintf("%s no longer has this director as a neighbor: add it there", v.Router())
		case "received 6/10":
			return fmt.Sprintf("%s received no BFD packets from this director: check the network path, and that no firewall drops UDP port %d", v.Router(), bfd.Port(v.Multihop))
		}
	}
	switch text {
	case "hold-timer-expired":
		return fmt.Sprintf("the hold timer expired without a message from %s", v.Router())
	case "read-failed", "write-failed", "graceful-restart":
		return fmt.Sprintf("the connection to %s was lost", v.Router())
	}
	return fmt.Sprintf("the session with %s ended: %s", v.Router(), text)
}

// whyUnreached says why a router could not be called, and what to do.
func whyUnreached(err error, v spec.BGPPeer) string {
	on := fmt.Sprintf("TCP port %d", portBGP)
	var timeout net.Error
	switch {
	case errors.Is(err, unix.EHOSTUNREACH):
		return fmt.Sprintf("no host responds at %s: check that it is the router's address, that it is on a network of this director, and that the router is up", v.Router())
	case errors.Is(err, unix.ENETUNREACH):
		return fmt.Sprintf("this director has no route to %s: fix the address, or add a route", v.Router())
	case v.Interface != "" && (errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENODEV)):
		return fmt.Sprintf("this director has no interface %q: fix interface", v.Interface)
	case errors.Is(err, unix.EADDRNOTAVAIL) && !v.SourceAddress.IsValid():
		return fmt.Sprintf("this director has no address from which to reach %s: check the addresses of its interface", v.Router())
	case errors.Is(err, unix.EADDRNOTAVAIL):
		return fmt.Sprintf("%s is no longer an address of this director: fix source_addresses", v.SourceAddress)
	case errors.Is(err, unix.ECONNREFUSED):
		return fmt.Sprintf("%s refuses %s: check that BGP is running and listening there", v.Router(), on)
	case errors.As(err, &timeout) && timeout.Timeout() && v.TTLSecurity:
		return whySilent(v) + "; if it does, check the password and firewalls"
	case errors.As(err, &timeout) && timeout.Timeout() && v.Password != "":
		return fmt.Sprintf("%s does not respond on %s: check that it has the same password for this director, and that no firewall drops the packets", v.Router(), on)
	case errors.As(err, &timeout) && timeout.Timeout():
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

// whyHungUp says what a router lacks that ends the connection without a word.
func whyHungUp(from netip.Addr, v spec.BGPPeer) string {
	return fmt.Sprintf("%s closes the connection immediately: it needs %s as a neighbor in AS %d, activated for %s and not shut down", v.Router(), from, v.LocalAS, spec.FamilyOf(v.Address))
}

// whyNotOpened says why no session can begin with a router that introduces itself so, or "".
func whyNotOpened(open *bgp.BGPOpen, v spec.BGPPeer) string {
	is := int64(open.MyAS)
	for _, c := range capabilities(open) {
		if four, ok := c.(*bgp.CapFourOctetASNumber); ok {
			is = int64(four.CapValue)
		}
	}
	if is != v.RemoteAS {
		return wrongRemoteAS(is, v)
	}
	return ""
}

func wrongRemoteAS(actual int64, v spec.BGPPeer) string {
	return fmt.Sprintf("%s is in AS %d, and remote_as is %d: fix remote_as or address", v.Router(), actual, v.RemoteAS)
}

func familyOf(v spec.BGPPeer) bgp.Family {
	if v.Address.Is6() {
		return bgp.RF_IPv6_UC
	}
	return bgp.RF_IPv4_UC
}

func capabilities(open *bgp.BGPOpen) (all []bgp.ParameterCapabilityInterface) {
	for _, p := range open.OptParams {
		if c, ok := p.(*bgp.OptionParameterCapability); ok {
			all = append(all, c.Capability...)
		}
	}
	return all
}

// deaf says that a router takes no routes to addresses of the peer's family in a session, or "".
func deaf(capabilities []bgp.ParameterCapabilityInterface, v spec.BGPPeer) string {
	family, said := familyOf(v), false
	for _, c := range capabilities {
		if of, ok := c.(*bgp.CapMultiProtocol); ok {
			if said = true; of.CapValue == family {
				return ""
			}
		}
	}
	if !said && v.Address.Is4() {
		return "" // a router that says nothing takes IPv4 (RFC 4760 §8)
	}
	return fmt.Sprintf("%s accepts no %s routes in this session: activate the neighbor for %s on the router", v.Router(), spec.FamilyOf(v.Address), spec.FamilyOf(v.Address))
}
