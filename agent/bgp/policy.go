package bgp

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/osrg/gobgp/v4/api"
	"github.com/osrg/gobgp/v4/pkg/server"
)

// Names of the policies. Nothing is taken but our own routes, and each goes to its own peers.
const (
	policyImport = "own-routes"
	policyExport = "own-peers"
)

// group is addresses that go to the same peers.
type group struct {
	peers     []netip.Addr
	addresses []netip.Addr
}

// groupsOf returns the groups of what is wanted, in order. A group has one family, as the speaker's sets have.
func groupsOf(w Wanted) []group {
	byPeers := map[string]*group{}
	for _, a := range slices.SortedFunc(maps.Keys(w.Routes), netip.Addr.Compare) {
		var peers []netip.Addr
		for _, name := range w.Routes[a].Peers {
			if v, ok := w.Peers[name]; ok && v.Address.Is4() == a.Is4() {
				peers = append(peers, v.Router())
			}
		}
		if len(peers) == 0 {
			continue
		}
		slices.SortFunc(peers, netip.Addr.Compare)
		key := fmt.Sprint(a.Is4(), peers)
		if byPeers[key] == nil {
			byPeers[key] = &group{peers: peers}
		}
		byPeers[key].addresses = append(byPeers[key].addresses, a)
	}
	var all []group
	for _, key := range slices.Sorted(maps.Keys(byPeers)) {
		all = append(all, *byPeers[key])
	}
	return all
}

// addPolicies has a new speaker take and announce nothing but what the policies say. A default that rejects would
// reject our own routes, too, without a policy that names them.
func (s *Server) addPolicies(speaker *server.BgpServer) error {
	ctx := context.Background()
	if err := speaker.SetPolicies(ctx, policies(nil)); err != nil {
		return err
	}
	for name, direction := range map[string]api.PolicyDirection{
		policyImport: api.PolicyDirection_POLICY_DIRECTION_IMPORT, policyExport: api.PolicyDirection_POLICY_DIRECTION_EXPORT,
	} {
		if err := speaker.AddPolicyAssignment(ctx, &api.AddPolicyAssignmentRequest{Assignment: &api.PolicyAssignment{
			Name: "global", Direction: direction, Policies: []*api.Policy{{Name: name}},
			DefaultAction: api.RouteAction_ROUTE_ACTION_REJECT,
		}}); err != nil {
			return err
		}
	}
	return nil
}

// setPolicy says which peers hear of which routes.
func (s *Server) setPolicy(w Wanted) error {
	groups := groupsOf(w)
	if reflect.DeepEqual(groups, s.groups) {
		return nil
	}
	ctx := context.Background()
	if err := s.speaker.SetPolicies(ctx, policies(groups)); err != nil {
		return fmt.Errorf("say which BGP peers hear of which addresses: %w", err)
	}
	s.groups = groups
	// What was announced before goes by the new policy, too.
	return s.speaker.ResetPeer(ctx, &api.ResetPeerRequest{Address: "all", Soft: true, Direction: api.ResetPeerRequest_DIRECTION_OUT})
}

func policies(groups []group) *api.SetPoliciesRequest {
	accept := &api.Actions{RouteAction: api.RouteAction_ROUTE_ACTION_ACCEPT}
	r := &api.SetPoliciesRequest{}
	export := &api.Policy{Name: policyExport}
	for i, g := range groups {
		addresses, peers := fmt.Sprintf("addresses-%d", i), fmt.Sprintf("peers-%d", i)
		prefixes := &api.DefinedSet{DefinedType: api.DefinedType_DEFINED_TYPE_PREFIX, Name: addresses}
		for _, a := range g.addresses {
			host := uint32(a.BitLen()) // #nosec G115 -- 32 or 128
			prefixes.Prefixes = append(prefixes.Prefixes, &api.Prefix{IpPrefix: hostPrefix(a), MaskLengthMin: host, MaskLengthMax: host})
		}
		neighbors := &api.DefinedSet{DefinedType: api.DefinedType_DEFINED_TYPE_NEIGHBOR, Name: peers}
		for _, a := range g.peers {
			neighbors.List = append(neighbors.List, a.String())
		}
		r.DefinedSets = append(r.DefinedSets, prefixes, neighbors)
		export.Statements = append(export.Statements, &api.Statement{
			Name: strings.Join([]string{policyExport, addresses}, "-"), Actions: accept,
			Conditions: &api.Conditions{
				PrefixSet:   &api.MatchSet{Type: api.MatchSet_TYPE_ANY, Name: addresses},
				NeighborSet: &api.MatchSet{Type: api.MatchSet_TYPE_ANY, Name: peers},
			},
		})
	}
	r.Policies = []*api.Policy{export, {Name: policyImport, Statements: []*api.Statement{{
		Name: policyImport, Actions: accept, Conditions: &api.Conditions{RouteType: api.Conditions_ROUTE_TYPE_LOCAL},
	}}}}
	return r
}

func hostPrefix(a netip.Addr) string { return netip.PrefixFrom(a, a.BitLen()).String() }
