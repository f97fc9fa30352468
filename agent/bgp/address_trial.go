package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// TryAddress verifies a changed anycast address before it is stored, without touching any route. It waits for the
// first results of new trackers and sessions, and returns a *spec.Regression if the director advertises the address
// now and would not afterward.
func (a *Announcer) TryAddress(ctx context.Context, name string, candidate spec.AnycastAddress) error {
	a.awaitConfirmation(ctx)
	return await(ctx, func() (string, bool) { return a.regression(name, candidate) })
}

// TryScripts is the part of TryAddress that concerns newly tracked check scripts.
func (a *Announcer) TryScripts(ctx context.Context, name string, scripts []string) error {
	err := await(ctx, func() (string, bool) {
		a.passing.Lock()
		candidate := a.inForce.AnycastAddresses[name]
		a.passing.Unlock()

		if len(sets.Difference(scripts, candidate.TrackScripts)) == 0 {
			return "", false
		}

		candidate.TrackScripts = scripts
		return a.regression(name, candidate)
	})
	if regression, ok := errors.AsType[*spec.Regression](err); ok {
		regression.TripsTracker = true
	}
	return err
}

// regression returns why a candidate is worse than the current address, or "". pending means that a first result may still
// change that.
func (a *Announcer) regression(name string, candidate spec.AnycastAddress) (reason string, pending bool) {
	a.passing.Lock()
	defer a.passing.Unlock()

	current := a.inForce.AnycastAddresses[name]
	verdict := a.verdicts[name]
	peers, _ := a.Status()

	// An address that no router has learned cannot get worse, so a fix can be applied during an outage.
	reachable := slices.DeleteFunc(slices.Clone(current.Addresses), func(vip netip.Addr) bool {
		reason, _ := unadvertisedReasonOf(a.inForce, vip, current.Peers, peers)
		return current.AdvertiseBy == spec.AdvertiseByBGP && reason != ""
	})
	if !verdict.state.Serves() || len(reachable) == 0 {
		return "", false
	}

	// A failing tracker is a regression only for an address that is fit now. A demoted one is fit apart from its sessions.
	fit := verdict.state == spec.AnycastAdvertised || verdict.demotion != notDemoted
	reason, pending = a.lostRoute(current, candidate, reachable, peers)
	if reason == "" && fit {
		reason, pending = a.failingTracker(current, candidate)
	}

	if reason == "" {
		return "", false
	}
	return fmt.Sprintf("anycast address %q would no longer be advertised: %s", name, reason), pending
}

// lostRoute reports a reachable VIP, or its replacement, that no router would learn. It also reports a working peer
// that is replaced by one without a session.
func (a *Announcer) lostRoute(current, candidate spec.AnycastAddress, reachable []netip.Addr,
	peers map[string]spec.BGPPeerState,
) (reason string, pending bool) {
	if candidate.AdvertiseBy != spec.AdvertiseByBGP {
		return "", false
	}

	renumbers := len(current.Renumbered(candidate)) > 0
	for _, vip := range candidate.Addresses {
		isReplacement := renumbers && !slices.Contains(current.Addresses, vip)
		if isReplacement || slices.Contains(reachable, vip) {
			if reason, pending := unadvertisedReasonOf(a.inForce, vip, candidate.Peers, peers); reason != "" {
				return reason, pending
			}
		}
	}

	established := func(name string) bool { return peers[name].State == spec.PeerEstablished }
	dropsWorkingPeer := slices.ContainsFunc(sets.Difference(current.Peers, candidate.Peers), established)
	if dropsWorkingPeer {
		for _, name := range sets.Difference(candidate.Peers, current.Peers) {
			if is, exists := peers[name]; exists && !established(name) {
				return fmt.Sprintf("BGP peer %s: %s", name, is.Reason), is.State == spec.PeerConnecting
			}
		}
	}
	return "", false
}

// failingTracker reports a script or virtual server that only the candidate depends on, and that does not pass.
func (a *Announcer) failingTracker(current, candidate spec.AnycastAddress) (reason string, pending bool) {
	newScripts := sets.Difference(candidate.TrackScripts, current.TrackScripts)
	if reason, pending := failingScript(newScripts, a.Scripts.Scripts()); reason != "" {
		return reason, pending
	}

	for _, name := range sets.Difference(candidate.TrackVirtualServers, current.TrackVirtualServers) {
		if up, known := a.Services.Service(name); !up {
			return fmt.Sprintf("virtual server %s is down; if this apply creates its real servers, list them in depends_on or apply again", name), !known
		}
		if a.LastResort(name) {
			return fmt.Sprintf("virtual server %s is failing open", name), false
		}
	}

	stopsTracking := len(current.TrackVirtualServers) > 0 && len(candidate.TrackVirtualServers) == 0
	if stopsTracking {
		services := slices.Concat(servicesAt(a.inForce, current), servicesAt(a.inForce, candidate))
		if a.countUp(services) == 0 {
			return "without track_virtual_servers it needs a virtual server at one of its addresses, and none is up", false
		}
	}
	return "", false
}
