package anycast

import (
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// NewPeerResource returns the resource lvs_bgp_peer.
func NewPeerResource() resource.Resource {
	return lifecycle.NewResource(bgpPeerKind(), bgpPeerSchema, func() *bgpPeerModel { return &bgpPeerModel{} })
}

// announcedTo returns the anycast addresses that a director announces to a BGP peer.
func announcedTo(s *spec.Snapshot, peer string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(s.AnycastAddresses)) {
		if slices.Contains(s.AnycastAddresses[name].Spec.Peers, peer) {
			names = append(names, name)
		}
	}
	return names
}

func bgpPeerKind() lifecycle.Kind[spec.BGPPeer, spec.BGPPeerState] {
	k := lifecycle.NewKind(spec.BGPPeerKind)
	k.Warnings = bgpPeerWarnings
	k.Rollout = peerRollout
	k.Creation = peerCreation
	k.Impact = peerImpact
	k.Rules = conflicts.BGPPeer
	k.Naming = lifecycle.Naming[spec.BGPPeer]{
		Attribute: "name",
		Same:      func(a, b spec.BGPPeer) bool { return a.Router() == b.Router() },
		Needs:     []string{"address", "interface"},
	}
	return k
}

// bgpPeerWarnings explains why a director has no session with a peer, or what is wrong with it. Without an address no
// session is expected.
func bgpPeerWarnings(s *spec.Snapshot, name string) spec.Warnings {
	status := s.BGPPeers[name].Status
	switch {
	case status.Reason == "" || status.State == spec.PeerConnecting || len(announcedTo(s, name)) == 0:
		return nil
	case status.State != spec.PeerEstablished:
		status.Reason = "there is no BGP session: " + status.Reason
	}
	return spec.Warnings{{Code: spec.WarningBGPSession, Object: spec.KindBGPPeer.Named(name), Message: status.Reason}}
}
