package bgp

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/osrg/gobgp/v4/api"
	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"github.com/osrg/gobgp/v4/pkg/server"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The import policy accepts only our own routes. The export policy sends a route to the routers whose tags it carries, and
// strips the tags. It names no address, so a change of one route sends only that route.
const (
	policyImport = "own-routes"
	policyExport = "own-peers"
)

// routerTags numbers every router that the speaker has had. A tag is a large community with that number.
type routerTags []netip.Addr

func tag(number int) *bgp.LargeCommunity {
	return bgp.NewLargeCommunity(0, 0, uint32(number)) // #nosec G115 -- an index
}

// of returns the tags of the route to an address: those of its peers in the same family.
func (t routerTags) of(a netip.Addr, r Route, peers map[string]spec.BGPPeer) (tags []*bgp.LargeCommunity) {
	for _, name := range r.Peers {
		if router := peers[name].Router(); router.Is4() == a.Is4() && slices.Contains(t, router) {
			tags = append(tags, tag(slices.Index(t, router)))
		}
	}
	return tags
}

// addPolicies makes a new speaker reject everything that the policies do not accept, in both directions.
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

// tagRouters adds new routers to the export policy.
func (s *Server) tagRouters(peers map[string]spec.BGPPeer) error {
	tags := slices.Clip(s.tags)
	for _, v := range peers {
		if !slices.Contains(tags, v.Router()) {
			tags = append(tags, v.Router())
		}
	}
	if len(tags) == len(s.tags) {
		return nil
	}
	if err := s.speaker.SetPolicies(context.Background(), policies(tags)); err != nil {
		return fmt.Errorf("set the BGP export policy: %w", err)
	}
	s.tags = tags
	return nil
}

func policies(routers routerTags) *api.SetPoliciesRequest {
	r := &api.SetPoliciesRequest{}
	export := &api.Policy{Name: policyExport}
	for i, router := range routers {
		name := fmt.Sprintf("router-%d", i)
		r.DefinedSets = append(r.DefinedSets,
			&api.DefinedSet{DefinedType: api.DefinedType_DEFINED_TYPE_LARGE_COMMUNITY, Name: name, List: []string{tag(i).String()}},
			&api.DefinedSet{DefinedType: api.DefinedType_DEFINED_TYPE_NEIGHBOR, Name: name, List: []string{router.String()}})
		export.Statements = append(export.Statements, &api.Statement{
			Name: name,
			Conditions: &api.Conditions{
				LargeCommunitySet: &api.MatchSet{Type: api.MatchSet_TYPE_ANY, Name: name},
				NeighborSet:       &api.MatchSet{Type: api.MatchSet_TYPE_ANY, Name: name},
			},
			Actions: &api.Actions{
				RouteAction:    api.RouteAction_ROUTE_ACTION_ACCEPT,
				LargeCommunity: &api.CommunityAction{Type: api.CommunityAction_TYPE_REPLACE},
			},
		})
	}
	r.Policies = []*api.Policy{export, {Name: policyImport, Statements: []*api.Statement{{
		Name: policyImport, Conditions: &api.Conditions{RouteType: api.Conditions_ROUTE_TYPE_LOCAL},
		Actions: &api.Actions{RouteAction: api.RouteAction_ROUTE_ACTION_ACCEPT},
	}}}}
	return r
}
