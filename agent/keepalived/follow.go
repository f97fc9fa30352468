package keepalived

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// followed returns the virtual router that a service must follow, or nil. A service follows the router that has its VIP if
// one of its real servers is a director. The directors' addresses are known only with unicast adverts.
func (c *configuration) followed(b *mergedService) *router {
	for _, r := range c.routers {
		isDirector := func(s *server) bool { return s.Method(&b.VirtualServer) != spec.NAT && r.isMember(s.address) }
		if r.carries(b.Address) && slices.ContainsFunc(b.servers, isDirector) {
			return r
		}
	}
	return nil
}

// carries reports whether an address moves with the virtual router.
func (r *router) carries(a netip.Addr) bool {
	return slices.ContainsFunc(r.VirtualAddresses, func(p netip.Prefix) bool { return p.Addr() == a }) ||
		slices.ContainsFunc(r.ExcludedAddresses, func(x spec.ExcludedAddress) bool { return x.Address.Addr() == a })
}

// isMember reports whether an address is a director's.
func (r *router) isMember(a netip.Addr) bool {
	return slices.ContainsFunc(r.members, func(m member) bool {
		return m.UnicastSource == a || slices.Contains(m.UnicastPeers, a)
	})
}
