package bgp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// observe records the states of peers and addresses, and publishes the changes.
func (a *Announcer) observe(desired spec.Desired, verdicts map[string]verdict, warnings spec.Warnings) {
	sessions := a.Speaker.Peers()
	now := time.Now().Round(0)

	a.mu.Lock()
	a.warnings = warnings
	events := a.observePeers(desired, sessions, now)
	events = append(events, a.observeAddresses(desired, verdicts, now)...)
	a.mu.Unlock()

	a.Publish(events...)
}

// observePeers records the state and warnings of each peer, and returns the changes. The caller holds passing and mu.
func (a *Announcer) observePeers(desired spec.Desired, sessions map[string]Session, now time.Time) (events []spec.Event) {
	peers := make(map[string]spec.BGPPeerState, len(desired.BGPPeers))
	for _, name := range slices.Sorted(maps.Keys(desired.BGPPeers)) {
		is := a.peerState(sessions[name])
		is.Since = now
		if is.BFDDown {
			a.warnings = append(a.warnings, spec.Warning{
				Code:    spec.WarningBFDDown,
				Object:  spec.Subject{Name: name},
				Message: "BGP peer " + name + ": " + is.Reason,
			})
		}

		// The state "connecting" appears in the status, but never in an event.
		was := a.peers[knownAs(a.peers, desired, spec.KindBGPPeer, name)]
		if was.State == is.State {
			is.Since = was.Since
		} else if is.State != spec.PeerConnecting {
			from := was.State
			if from == spec.PeerConnecting {
				from = ""
			}
			events = append(events, changed(spec.KindBGPPeer, name, from, is.State, is.Reason))
		}

		peers[name] = is
	}

	a.peers = peers
	return events
}

func (a *Announcer) peerState(s Session) spec.BGPPeerState {
	switch {
	case s.Established:
		// Only BFD can be wrong with an established session.
		return spec.BGPPeerState{State: spec.PeerEstablished, Reason: s.Reason, BFDDown: s.Reason != ""}
	case !a.settled:
		return spec.BGPPeerState{State: spec.PeerConnecting, Reason: "nothing is advertised until the director can serve"}
	case s.Begins:
		return spec.BGPPeerState{State: spec.PeerConnecting, Reason: "the session is starting"}
	}
	return spec.BGPPeerState{State: spec.PeerDown, Reason: s.Reason}
}

// observeAddresses records the state of each address, and returns the changes. It depends on the result of observePeers. The
// caller holds passing and mu.
func (a *Announcer) observeAddresses(desired spec.Desired, verdicts map[string]verdict, now time.Time) (events []spec.Event) {
	addresses := make(map[string]spec.AnycastAddressState, len(verdicts))
	for name, v := range verdicts {
		is := spec.AnycastAddressState{
			State:     v.state,
			Reason:    v.reason,
			Since:     now,
			Failover:  a.away[name],
			Addresses: desired.AnycastAddresses[name].Addresses,
		}

		// If a session has come up during this pass, the verdict is out of date, and another pass has to follow.
		reason, begins := unadvertisedReason(desired, name, a.peers)
		if reason == "" && v.demotion == disconnected {
			reason = v.reason
			a.wakeRun()
		}

		// The status reports what routers have, whatever the verdict. A session that is still starting is no failure.
		if reason != "" && v.state.Serves() {
			is.Reason = reason
			is.State = spec.AnycastNoPeer
			if begins {
				is.State = spec.AnycastWithdrawn
			}
		}

		was, known := a.addresses[knownAs(a.addresses, desired, spec.KindAnycastAddress, name)]
		if known && was.State == is.State {
			is.Since = was.Since
		} else {
			events = append(events, changed(spec.KindAnycastAddress, name, string(was.State), string(is.State), is.Reason))
		}

		is.Waits = v.waits && now.Sub(is.Since) < longestWait
		addresses[name] = is
	}

	a.addresses = addresses
	return events
}

// unadvertisedReason returns why one of the addresses is advertised to no router, or "". begins means that a session is
// still starting.
func unadvertisedReason(desired spec.Desired, name string, peers map[string]spec.BGPPeerState) (reason string, begins bool) {
	v := desired.AnycastAddresses[name]
	if v.AdvertiseBy != spec.AdvertiseByBGP {
		return "", false
	}

	for _, a := range v.Addresses {
		if reason, begins := unadvertisedReasonOf(desired, a, v.Peers, peers); reason != "" {
			return reason, begins
		}
	}
	return "", false
}

// unadvertisedReasonOf returns why an address is advertised to no peer of its family, or "".
func unadvertisedReasonOf(desired spec.Desired, a netip.Addr, of []string, peers map[string]spec.BGPPeerState) (reason string, begins bool) {
	var reasons []string
	for _, peer := range of {
		v, known := desired.BGPPeers[peer]
		switch is := peers[peer]; {
		case !known:
			reasons = append(reasons, fmt.Sprintf("BGP peer %s does not exist", peer))
		case v.Address.Is4() != a.Is4():
			// A session carries only routes of its own address family.
		case is.State == spec.PeerEstablished:
			return "", false
		default:
			begins = begins || is.State == spec.PeerConnecting
			reasons = append(reasons, fmt.Sprintf("BGP peer %s: %s", peer, is.Reason))
		}
	}

	// Validation rejects an address without a peer of its family, but the peer may change later.
	if reasons == nil {
		return fmt.Sprintf("no BGP peer has an %s address, which %s needs", spec.FamilyOf(a), a), false
	}
	return strings.Join(reasons, "; "), begins
}

func changed(kind spec.Kind, name, from, to, reason string) spec.Event {
	return spec.Event{Type: spec.EventStateChanged, Kind: kind, Name: name, Reason: reason, State: &spec.StateChange{From: from, To: to}}
}
