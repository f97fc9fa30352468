package neighbor

import (
	"maps"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// virtualRouteProtocol is how package link marks virtual routes.
const virtualRouteProtocol = 112

// DefaultRoutes returns the default routes of the main table, each present or absent. It shares its listing with Routers.
func (k *Kernel) DefaultRoutes() (spec.DefaultRoutes, error) {
	c := &k.routes
	c.mu.Lock()
	defer c.mu.Unlock()

	if err := c.refresh(); err != nil {
		return nil, err
	}
	return maps.Clone(c.defaults), nil
}

// noteDefaultRoute records a route if it is the preferred default route, which the kernel lists first.
func noteDefaultRoute(all spec.DefaultRoutes, r netlink.Route) {
	if r.Table != unix.RT_TABLE_MAIN || r.Type != unix.RTN_UNICAST || prefixLength(r) != 0 {
		return
	}

	var family spec.Family
	switch r.Family {
	case netlink.FAMILY_V4:
		family = spec.IPv4
	case netlink.FAMILY_V6:
		family = spec.IPv6
	default:
		return
	}

	route := all[family]
	switch {
	case r.Protocol == virtualRouteProtocol, r.Protocol == unix.RTPROT_KEEPALIVED:
		route.Virtual = true
	case route.State != spec.DefaultRoutePresent:
		via, _ := netip.AddrFromSlice(r.Gw)
		route.State, route.Via = spec.DefaultRoutePresent, via.Unmap()
		if l, err := netlink.LinkByIndex(r.LinkIndex); err == nil {
			route.Interface = l.Attrs().Name
		}
	}
	all[family] = route
}

func prefixLength(r netlink.Route) (bits int) {
	if r.Dst != nil {
		bits, _ = r.Dst.Mask.Size()
	}
	return bits
}
