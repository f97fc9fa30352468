package neighbor

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
)

// listingShare limits listing the routes to a small part of the time, because a host may have a full BGP table.
const listingShare, maxListingAge = 200, 30 * time.Second

// routerCache shares one listing of the routes among all interfaces. mu is held during a listing.
type routerCache struct {
	mu       sync.Mutex
	byIndex  map[int][]netip.Addr
	defaults []defaultRoute
	expires  time.Time
	// changes is nil before the first listing.
	changes *rtwatch.Subscription
}

// mayHaveChanged reports whether the routes may have changed since the last call.
func (c *routerCache) mayHaveChanged() bool {
	if c.changes == nil {
		c.changes = rtwatch.Subscribe(rtwatch.IPv4Routes | rtwatch.IPv6Routes | rtwatch.IPv4Settings)
		return true
	}
	return c.changes.MayHaveChanged()
}

func (c *routerCache) close() {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.changes != nil {
		c.changes.Close()
	}
}

// Routers implements Network. It reads all routing tables. A default route hides the other gateways of its interface and family,
// because those often lead to containers on other hosts, which may be down at any time.
func (k *Kernel) Routers(iface string) ([]netip.Addr, error) {
	from, err := k.senderOn(iface, senderLasts)
	if err != nil {
		return nil, err
	}

	c := &k.routes
	c.mu.Lock()
	defer c.mu.Unlock()

	if err := c.refresh(); err != nil {
		return nil, err
	}
	return slices.Clone(c.byIndex[from.index]), nil
}

// refresh lists the routes if they may have changed. It requires mu.
func (c *routerCache) refresh() (err error) {
	began := time.Now()
	outdated := began.After(c.expires) && c.mayHaveChanged()
	if outdated || c.byIndex == nil {
		if c.byIndex, c.defaults, err = listRouters(); err != nil {
			return fmt.Errorf("list the routes: %w", err)
		}
		c.expires = began.Add(min(listingShare*time.Since(began), maxListingAge))
	}
	return nil
}

// listRouters returns the routers by interface index, and the default routes of all tables.
func listRouters() (_ map[int][]netip.Addr, found []defaultRoute, _ error) {
	defaults, others := map[int][]netip.Addr{}, map[int][]netip.Addr{}
	add := func(index int, gateway net.IP, via netlink.Destination, isDefault bool) {
		if via, ok := via.(*netlink.Via); ok {
			gateway = via.Addr
		}
		router, ok := netip.AddrFromSlice(gateway)
		if !ok {
			return
		}

		into := others
		if isDefault {
			into = defaults
		}
		if router = router.Unmap(); !slices.Contains(into[index], router) {
			into[index] = append(into[index], router)
		}
	}

	anyTable := &netlink.Route{Table: unix.RT_TABLE_UNSPEC}
	err := netlink.RouteListFilteredIter(netlink.FAMILY_ALL, anyTable, netlink.RT_FILTER_TABLE, func(r netlink.Route) bool {
		if route, ok := asDefaultRoute(r); ok {
			found = append(found, route)
		}
		isDefault := r.Dst == nil || r.Dst.IP.IsUnspecified()
		add(r.LinkIndex, r.Gw, r.Via, isDefault)
		for _, hop := range r.MultiPath {
			add(hop.LinkIndex, hop.Gw, hop.Via, isDefault)
		}
		return true
	})
	if err != nil {
		return nil, nil, err
	}

	for index, routers := range others {
		hidden := func(router netip.Addr) bool {
			return slices.ContainsFunc(defaults[index], func(a netip.Addr) bool { return a.Is4() == router.Is4() })
		}
		defaults[index] = append(defaults[index], slices.DeleteFunc(routers, hidden)...)
	}
	return defaults, found, nil
}
