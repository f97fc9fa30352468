package spec

import (
	"maps"
	"net/netip"
	"slices"
)

// RouterID returns the BGP identifier that a director's peers configure, or the zero address. Peers are written one at
// a time, so they disagree while it changes: the peer with the lowest address decides.
func RouterID(peers map[string]BGPPeer) netip.Addr {
	var first BGPPeer
	for _, v := range peers {
		if !v.RouterID.IsValid() {
			continue
		}
		if !first.RouterID.IsValid() || v.Address.Less(first.Address) {
			first = v
		}
	}
	return first.RouterID
}

// WithPeer returns a copy of peers in which one is added or replaced.
func WithPeer(peers map[string]BGPPeer, name string, v BGPPeer) map[string]BGPPeer {
	all := make(map[string]BGPPeer, len(peers)+1)
	maps.Copy(all, peers)
	all[name] = v
	return all
}

// SameSession reports whether a session survives the change to other. It ignores the router ID, which belongs to the
// director: see SessionsReset.
func (v BGPPeer) SameSession(other BGPPeer) bool {
	v.RouterID = other.RouterID
	return Equal(v, other)
}

// SessionsReset returns the sorted names of the peers whose sessions restart when one peer is added or replaced.
func SessionsReset(peers map[string]BGPPeer, name string, v BGPPeer) []string {
	// The router ID belongs to the director, so a new one restarts every session.
	if RouterID(WithPeer(peers, name, v)) != RouterID(peers) {
		return sortedNames(peers)
	}

	return slices.DeleteFunc(sortedNames(peers), func(other string) bool {
		replaced := other == name || peers[other].Router() == v.Router()
		return !replaced || peers[other].SameSession(v)
	})
}

// Renumbered returns the VIPs that next replaces with new ones. It returns none if next only removes VIPs.
func (v *AnycastAddress) Renumbered(next AnycastAddress) []netip.Addr {
	isNew := func(a netip.Addr) bool { return !slices.Contains(v.Addresses, a) }
	if !slices.ContainsFunc(next.Addresses, isNew) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.Addresses), func(a netip.Addr) bool { return slices.Contains(next.Addresses, a) })
}
