package anycast

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// route is one director's announcement of a VIP.
type route struct {
	vip netip.Addr
	// router is the peer that has the route. The zero address matches any router.
	router     netip.Addr
	lastResort bool
}

// routesOf returns the routes that a director announces for an anycast address, to any router.
func routesOf(s *spec.Snapshot, address string) (routes []route) {
	if v := s.AnycastAddresses[address]; v.Status.State.Serves() {
		for _, vip := range v.Spec.Addresses {
			routes = append(routes, route{vip: vip, lastResort: v.Status.State == spec.AnycastLastResort})
		}
	}
	return routes
}

// routesVia returns the routes that a director announces to these peers.
func routesVia(s *spec.Snapshot, peers []string) (routes []route) {
	for _, name := range peers {
		peer := s.BGPPeers[name]
		if peer.Status.State != spec.PeerEstablished {
			continue
		}

		for _, address := range announcedTo(s, name) {
			for _, r := range routesOf(s, address) {
				// A router receives only the routes of its own address family.
				r.router = peer.Spec.Router()
				if r.vip.Is4() == r.router.Is4() {
					routes = append(routes, r)
				}
			}
		}
	}
	return routes
}

// routesOnlyVia returns the routes that a director announces to this peer and to no other.
func routesOnlyVia(s *spec.Snapshot, peer string) (routes []route) {
	others := routesVia(s, sets.Difference(slices.Collect(maps.Keys(s.BGPPeers)), []string{peer}))
	for _, r := range routesVia(s, []string{peer}) {
		r.router = netip.Addr{} // A route to any other router covers it.
		if !slices.ContainsFunc(others, r.coveredBy) {
			routes = append(routes, r)
		}
	}
	return routes
}

// coveredBy reports whether other can carry the traffic of r. A last resort covers only another last resort.
func (r route) coveredBy(other route) bool {
	routerMatches := !r.router.IsValid() || other.router == r.router
	atLeastAsGood := r.lastResort || !other.lastResort
	return other.vip == r.vip && routerMatches && atLeastAsGood
}

// sessionsReset returns the peers in use whose sessions restart when a director gets v. It omits those that are down.
func sessionsReset(s *spec.Snapshot, name string, v spec.BGPPeer) []string {
	v.Password = "" // snapshots have only its version
	return slices.DeleteFunc(spec.SessionsReset(spec.Specs(s.BGPPeers), name, v), func(peer string) bool {
		return s.BGPPeers[peer].Status.State == spec.PeerDown || len(announcedTo(s, peer)) == 0
	})
}

// view has the snapshots of the reachable directors, by name.
type view map[string]*spec.Snapshot

// sharedView returns the snapshots that all resources of a plan share.
func sharedView(ctx context.Context, c *cluster.Cluster) view {
	all, _ := c.Find(c.DirectorNames())
	return cluster.Snapshots(ctx, all).Values()
}

// currentView reads the reachable directors again, since another resource may just have changed them.
func currentView(ctx context.Context, c *cluster.Cluster) view {
	return c.CurrentSnapshots(ctx)
}

// hasAll reports whether all of these directors are reachable.
func (v view) hasAll(directors []*cluster.Director) bool {
	return !slices.ContainsFunc(directors, func(d *cluster.Director) bool { return v[d.Name] == nil })
}

func (v view) without(directors ...*cluster.Director) view {
	rest := maps.Clone(v)
	for _, d := range directors {
		delete(rest, d.Name)
	}
	return rest
}

// uncovered returns the routes whose traffic no director of the view can carry.
func (v view) uncovered(routes []route) []route {
	var others []route
	for _, s := range v {
		others = append(others, routesVia(s, slices.Collect(maps.Keys(s.BGPPeers)))...)
		for name := range s.AnycastAddresses {
			others = append(others, routesOf(s, name)...)
		}
	}
	return slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return slices.ContainsFunc(others, r.coveredBy) })
}

// expects reports whether a director may be about to announce the VIP of a route.
func (v view) expects(r route) bool {
	for _, s := range v {
		connecting := func(peer string) bool { return s.BGPPeers[peer].Status.State == spec.PeerConnecting }
		for _, a := range s.AnycastAddresses {
			if !slices.Contains(a.Spec.Addresses, r.vip) {
				continue
			}
			if a.Status.Waits || slices.ContainsFunc(a.Spec.Peers, connecting) {
				return true
			}
		}
	}
	return false
}
