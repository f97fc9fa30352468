package reach

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// An interface with only excluded addresses may be down without a fault, but a gateway cannot forward then. Its carrier is therefore
// judged like a router's replies: the director is cut off only if a partner has the link, so one that is down everywhere moves nothing.

// mayLoseLink reports whether neither a fault nor a tracker decides what happens when an interface with VIPs of an instance is down.
func mayLoseLink(v spec.VRRPInstance, iface string, vip netip.Prefix) bool {
	_, isTracked := v.TrackInterfaces[iface]
	for _, excluded := range v.ExcludedAddresses {
		if excluded.Address == vip {
			return v.IsGateway && iface != v.Interface && !isTracked
		}
	}
	return false
}

func (n *network) watchesLink() bool { return n.yields && n.linkMayBeLost }

// recordLink takes the carrier as a round has found it.
func (n *network) recordLink(round int, hasCarrier bool) {
	if hasCarrier {
		n.link = router{replied: true}
		return
	}

	n.link.miss(round)
	if directors := n.link.confirmed(); directors != nil {
		n.link.witness = directors[0]
	}
}

// linkState returns the zero value unless the link is down here, and a partner has had it since, or has yet to be asked.
func (n *network) linkState() spec.NetworkState {
	switch l := &n.link; {
	case l.witness != "":
		return spec.NetworkState{
			Reason:    spec.ReasonCutOff,
			Detail:    fmt.Sprintf("%s is down or has no carrier, although that link works on director %s", n.iface, spec.OneLine(l.witness)),
			ReachedBy: strings.Join(l.confirmed(), ","),
		}

	// A director that starts without the link must not preempt before it knows that the others have it.
	case l.misses > 0 && !l.replied && (!l.isLost() || len(l.reachedBy) > 0):
		return spec.NetworkState{Reason: spec.ReasonChecksPending, Detail: n.iface + " has no carrier yet"}

	case l.isLost() && l.replied:
		return spec.NetworkState{Reason: spec.ReasonRouterDown, Detail: n.iface + " is down or has no carrier, and no other director is known to have that link"}
	}
	return spec.NetworkState{}
}
