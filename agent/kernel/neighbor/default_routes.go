package neighbor

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// virtualRouteProtocol is how package link marks virtual routes.
const virtualRouteProtocol = 112

// defaultRoute is a default route of any table.
type defaultRoute struct {
	family, table, metric int
	via                   netip.Addr
	iface                 string
	virtual               bool
	noCarrier             bool
	// traps means that the kernel still sends packets to this route without a carrier, instead of trying a higher metric.
	traps bool
}

// DefaultRoutes returns the default route that responses from the VIPs can take, present or absent. former has the last
// routes that were present. It shares its listing with Routers.
func (k *Kernel) DefaultRoutes(vips []netip.Addr, former spec.DefaultRoutes) (spec.DefaultRoutes, error) {
	listed, err := k.routes.defaultRoutes()
	if err != nil {
		return nil, err
	}

	all := spec.DefaultRoutes{}
	for family, number := range map[spec.Family]int{spec.IPv4: netlink.FAMILY_V4, spec.IPv6: netlink.FAMILY_V6} {
		var usable, elsewhere []defaultRoute
		for _, r := range listed {
			switch {
			case r.family != number:
			case r.table == unix.RT_TABLE_MAIN:
				usable = append(usable, r)
			default:
				elsewhere = append(elsewhere, r)
			}
		}

		// Few hosts get here, so the rules are not worth a cache.
		if summarize(usable).State != spec.DefaultRoutePresent && len(elsewhere) > 0 {
			rules, err := netlink.RuleList(number)
			if err != nil {
				return nil, fmt.Errorf("list the routing rules: %w", err)
			}
			usable = append(usable, selectedBy(rules, elsewhere, vips, former[family])...)
		}
		all[family] = summarize(usable)
	}
	return all, nil
}

// defaultRoutes returns the current listing, which is replaced and never modified.
func (c *routerCache) defaultRoutes() ([]defaultRoute, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	err := c.refresh()
	return c.defaults, err
}

// summarize describes the preferred route that has a carrier, which the kernel lists first, or else one that has none.
func summarize(routes []defaultRoute) spec.DefaultRoute {
	best, virtual := spec.DefaultRoute{State: spec.DefaultRouteAbsent}, false
	for _, r := range routes {
		hides := func(o defaultRoute) bool { return o.traps && o.table == r.table && o.metric < r.metric }
		switch {
		case slices.ContainsFunc(routes, hides):
		case r.virtual:
			virtual = virtual || !r.noCarrier
		case best.State == spec.DefaultRoutePresent:
		case !r.noCarrier:
			best = spec.DefaultRoute{State: spec.DefaultRoutePresent, Via: r.via, Interface: r.iface}
		case !best.NoCarrier:
			best.Via, best.Interface, best.NoCarrier = r.via, r.iface, true
		}
	}

	best.Virtual = virtual
	return best
}

// asDefaultRoute converts a route if it is a default route.
func asDefaultRoute(r netlink.Route) (_ defaultRoute, ok bool) {
	if r.Type != unix.RTN_UNICAST || prefixLength(r) != 0 {
		return defaultRoute{}, false
	}

	via, _ := netip.AddrFromSlice(r.Gw)
	route := defaultRoute{
		family: r.Family, table: r.Table, metric: r.Priority, via: via.Unmap(),
		noCarrier: !hasHopWithout(r, unix.RTNH_F_LINKDOWN|unix.RTNH_F_DEAD),
		virtual:   r.Protocol == virtualRouteProtocol || r.Protocol == unix.RTPROT_KEEPALIVED,
	}

	// With ignore_routes_with_linkdown, the kernel marks the route as dead too. IPv6 avoids a router that does not respond.
	route.traps = route.noCarrier && r.Family == netlink.FAMILY_V4 && hasHopWithout(r, unix.RTNH_F_DEAD)

	if l, err := netlink.LinkByIndex(r.LinkIndex); err == nil {
		route.iface = l.Attrs().Name
	}
	return route, true
}

// hasHopWithout reports whether any hop of a route has none of the flags. The kernel keeps a route without a carrier, and only marks it.
func hasHopWithout(r netlink.Route, flags int) bool {
	if len(r.MultiPath) == 0 {
		return r.Flags&flags == 0
	}
	return slices.ContainsFunc(r.MultiPath, func(hop *netlink.NexthopInfo) bool { return hop.Flags&flags == 0 })
}

func prefixLength(r netlink.Route) (bits int) {
	if r.Dst != nil {
		bits, _ = r.Dst.Mask.Size()
	}
	return bits
}
