package bgp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// retentionLimit bounds how long a deleted peer stays in use.
const retentionLimit = time.Hour

// retention keeps the peers and VIPs that the desired state has dropped but traffic still needs. Its maps hold deadlines.
//
// A peer is retained only if its session is established when it is deleted, and a VIP only if it was announced. An entry ends
// at its deadline, which is never extended, or when the object is desired again. A peer's also ends when no address needs
// it. The announcer's passing guards the maps.
type retention struct {
	// peers were deleted. They stay connected while an address names them and has no other session, because Terraform
	// destroys a replaced peer before it updates the address.
	peers map[string]time.Time
	// replaced peers stay connected even if the address has other sessions: see ExpectReplacement.
	replaced map[string]bool
	// withdrawn VIPs were removed. The host accepts their packets for withdraw_delay.
	withdrawn map[netip.Addr]time.Time
}

func newRetention() retention {
	return retention{peers: map[string]time.Time{}, replaced: map[string]bool{}, withdrawn: map[netip.Addr]time.Time{}}
}

// ExpectReplacement keeps a peer that is about to be deleted connected until no address names it. Its router may have
// clients that no other router serves. The caller calls done once the deletion has been applied or has failed.
func (a *Announcer) ExpectReplacement(peer string) (done func()) {
	a.passing.Lock()
	defer a.passing.Unlock()
	a.retained.replaced[peer] = true

	return func() {
		a.passing.Lock()
		defer a.passing.Unlock()
		if _, retained := a.retained.peers[peer]; !retained {
			delete(a.retained.replaced, peer)
		}
	}
}

// extendPeers returns the peers of d, plus those of the previous pass that are retained.
func (r *retention) extendPeers(d spec.Desired, previous map[string]spec.BGPPeer, sessions map[string]Session) map[string]spec.BGPPeer {
	peers := d.BGPPeers
	deadlines := map[string]time.Time{}

	for name, v := range previous {
		until, retained := r.peers[name]
		if !retained && sessions[name].Established {
			until = time.Now().Add(retentionLimit)
		}

		needsIt := func(address string) bool {
			return r.replaced[name] || !hasSession(d, d.AnycastAddresses[address].Peers, v.Address, sessions)
		}
		_, stored := d.BGPPeers[name]
		mayStay := !stored && !expired(until)
		if !mayStay || !slices.ContainsFunc(d.Advertisers(name), needsIt) {
			if retained {
				delete(r.replaced, name)
			}
			continue
		}

		// A router allows only one session, so a new peer for the same router supplies the settings.
		for _, successor := range d.BGPPeers {
			if successor.Router() == v.Router() {
				v = successor
			}
		}
		peers = spec.WithPeer(peers, name, v)
		deadlines[name] = until
	}

	r.peers = deadlines
	return peers
}

// localVIPs returns the sorted VIPs whose packets the host accepts. verdicts are those of the previous state.
func (r *retention) localVIPs(d, previous spec.Desired, verdicts map[string]verdict) []netip.Addr {
	local := map[netip.Addr]bool{}
	for _, v := range d.AnycastAddresses {
		for _, vip := range v.Addresses {
			local[vip] = true
		}
	}

	for name, v := range previous.AnycastAddresses {
		wasAnnounced := verdicts[name].state.Serves() && v.AdvertiseBy != spec.AdvertiseByNobody
		for _, vip := range v.Addresses {
			if wasAnnounced && !local[vip] {
				r.withdrawn[vip] = time.Now().Add(v.WithdrawDelay.Std())
			}
		}
	}

	maps.DeleteFunc(r.withdrawn, func(vip netip.Addr, until time.Time) bool { return expired(until) || local[vip] })
	for vip := range r.withdrawn {
		local[vip] = true
	}
	return slices.SortedFunc(maps.Keys(local), netip.Addr.Compare)
}

// deadlines returns the times at which something stops being retained.
func (r *retention) deadlines() []time.Time {
	return slices.Concat(slices.Collect(maps.Values(r.peers)), slices.Collect(maps.Values(r.withdrawn)))
}

// warnings describes the retained peers.
func (r *retention) warnings() (all spec.Warnings) {
	for _, name := range slices.Sorted(maps.Keys(r.peers)) {
		all = append(all, spec.Warning{
			Code: spec.WarningBGPPeerRetained, Object: spec.KindBGPPeer.Named(name),
			Message: fmt.Sprintf("BGP peer %s is deleted but stays connected until %s, because an anycast address still uses it",
				name, r.peers[name].UTC().Format("2006-01-02 15:04 MST")),
			Fix: "replace it in the peers of the address, or remove the address from the director",
		})
	}
	return all
}

func expired(deadline time.Time) bool { return !time.Now().Before(deadline) }

// hasSession reports whether one of the named peers of d is established and in the address family of like.
func hasSession(d spec.Desired, names []string, like netip.Addr, sessions map[string]Session) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		v, exists := d.BGPPeers[name]
		return exists && v.Address.Is4() == like.Is4() && sessions[name].Established
	})
}
