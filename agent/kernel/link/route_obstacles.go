package link

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var errRouteTaken = errors.New("an unmanaged route with this metric exists")

// obstacleOf classifies an error of ensureRoute.
func (d kernelDevice) obstacleOf(r spec.VirtualRoute, err error) spec.RouteObstacle {
	switch {
	case errors.Is(err, errRouteTaken):
		return spec.RouteTaken
	case d.lacksInterface(r):
		return spec.RouteInterfaceDown
	case isUnreachable(err) && r.Via.IsValid():
		return spec.RouteGatewayOffLink
	case errors.Is(err, unix.EINVAL) && d.lacksSource(r):
		return spec.RouteSourceMissing
	}
	return spec.RouteRejected
}

// RouteObstacles foresees which routes cannot be installed once the host has the VIPs. It changes nothing, so it also works
// on a backup director. What it cannot read is no obstacle.
func (k *Kernel) RouteObstacles(routes []spec.VirtualRoute, vips []netip.Prefix) (all []spec.RouteError) {
	d := k.netlink
	ofHost := d.hostRoutes(netlink.FAMILY_V4, netlink.FAMILY_V6)

	connected := slices.Clone(vips)
	for _, r := range routes {
		if r.Type == "" && !r.Via.IsValid() {
			connected = append(connected, r.Destination)
		}
	}

	for _, r := range routes {
		gatewayComesWithRole := slices.ContainsFunc(connected, func(p netip.Prefix) bool { return p.Contains(r.Via) })
		sourceIsVIP := slices.ContainsFunc(vips, func(p netip.Prefix) bool { return p.Addr() == r.Source })
		route, err := d.routeOf(r)

		switch {
		case err != nil || d.lacksInterface(r):
			// A hook may bring the interface up at the takeover.
		case !gatewayComesWithRole && ofHost.lackGateway(r, route.LinkIndex):
			all = append(all, spec.RouteError{Route: r, Obstacle: spec.RouteGatewayOffLink})
		case !sourceIsVIP && d.lacksSource(r):
			all = append(all, spec.RouteError{Route: r, Obstacle: spec.RouteSourceMissing})
		case ofHost.inPlaceOf(r) != nil && !ofHost.fulfill(r, *route):
			all = append(all, spec.RouteError{Route: r, Obstacle: spec.RouteTaken})
		}
	}
	return all
}

func (d kernelDevice) lacksInterface(r spec.VirtualRoute) bool {
	if r.Interface == "" {
		return false
	}
	l, err := d.link(r.Interface)
	if err != nil {
		return isAbsent(err)
	}
	return !isUp(l)
}

func (d kernelDevice) lacksSource(r spec.VirtualRoute) bool {
	if !r.Source.IsValid() {
		return false
	}
	all, err := d.handle.AddrList(nil, netlink.FAMILY_ALL)
	return err == nil && !slices.ContainsFunc(all, func(a netlink.Addr) bool { return a.IP.Equal(r.Source.AsSlice()) })
}

// hostRoutes are the routes of the host's network configuration, or nil if they are unknown.
type hostRoutes []netlink.Route

// hostRoutes returns those of some families.
func (d kernelDevice) hostRoutes(families ...int) (all hostRoutes) {
	for _, family := range families {
		some, err := d.ofHost[family].Get()
		if err != nil {
			return nil
		}
		all = append(all, some...)
	}
	return all
}

// hostRouteCaches has the host's routes by family. Every status needs them, and each container adds some.
type hostRouteCaches map[int]*rtwatch.Cache[hostRoutes]

func openHostRouteCaches(filtering *netlink.Handle) hostRouteCaches {
	return hostRouteCaches{
		netlink.FAMILY_V4: rtwatch.NewCache(rtwatch.IPv4Routes, func() (hostRoutes, error) { return listHostRoutes(filtering, netlink.FAMILY_V4) }),
		netlink.FAMILY_V6: rtwatch.NewCache(rtwatch.IPv6Routes, func() (hostRoutes, error) { return listHostRoutes(filtering, netlink.FAMILY_V6) }),
	}
}

func (all hostRouteCaches) close() {
	for _, c := range all {
		c.Close()
	}
}

// listHostRoutes omits those of routing daemons, which may have a million, and those of keepalived, which leave with its VIPs.
func listHostRoutes(filtering *netlink.Handle, family int) (all hostRoutes, _ error) {
	for _, protocol := range []int{unix.RTPROT_KERNEL, unix.RTPROT_BOOT, unix.RTPROT_STATIC, unix.RTPROT_RA, unix.RTPROT_DHCP} {
		some, err := routesOf(filtering, family, protocol)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// inPlaceOf returns the route with the same key as a virtual one, or nil.
func (all hostRoutes) inPlaceOf(r spec.VirtualRoute) *netlink.Route {
	key := routeKey(r.Destination, r.Metric, r.Table)
	for i, o := range all {
		if destinationOf(o) == r.Destination && routeKey(r.Destination, o.Priority, o.Table) == key {
			return &all[i]
		}
	}
	return nil
}

// fulfill reports whether the host's route already does what the virtual one would.
func (all hostRoutes) fulfill(r spec.VirtualRoute, route netlink.Route) bool {
	if r.AnyInterface {
		route.LinkIndex = 0
	}
	existing := all.inPlaceOf(r)
	return existing != nil && sameNextHop(*existing, route, r.Source.IsValid())
}

// lackGateway reports whether a route needs a connected network for its gateway, and has none.
func (all hostRoutes) lackGateway(r spec.VirtualRoute, index int) bool {
	alwaysOnLink := r.OnLink || r.Via.Is6() && r.Via.IsLinkLocalUnicast()
	if all == nil || !r.Via.IsValid() || alwaysOnLink {
		return false
	}
	return !slices.ContainsFunc(all, func(o netlink.Route) bool {
		isConnected := o.Type == unix.RTN_UNICAST && o.Gw == nil && o.MultiPath == nil
		onInterface := r.AnyInterface || o.LinkIndex == index
		return isConnected && onInterface && destinationOf(o).Contains(r.Via)
	})
}
