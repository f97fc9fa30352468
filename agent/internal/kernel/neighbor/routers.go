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
)

// listingShare limits listing the routes to a small part of the time, because a host may have a full BGP table.
const listingShare = 200

// routerCache shares one listing of the routes among all interfaces. mu is held during a listing.
type routerCache struct {
	mu      sync.Mutex
	byIndex map[int][]netip.Addr
	expires time.Time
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

	if began := time.Now(); began.After(c.expires) {
		if c.byIndex, err = listRouters(); err != nil {
			return nil, fmt.Errorf("list the routes: %w", err)
		}
		c.expires = began.Add(listingShare * time.Since(began))
	}
	return slices.Clone(c.byIndex[from.index]), nil
}

func listRouters() (map[int][]netip.Addr, error) {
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
		isDefault := r.Dst == nil || r.Dst.IP.IsUnspecified()
		add(r.LinkIndex, r.Gw, r.Via, isDefault)
		for _, hop := range r.MultiPath {
			add(hop.LinkIndex, hop.Gw, hop.Via, isDefault)
		}
		return true
	})

	for index, routers := range others {
		hidden := func(router netip.Addr) bool {
			return slices.ContainsFunc(defaults[index], func(a netip.Addr) bool { return a.Is4() == router.Is4() })
		}
		defaults[index] = append(defaults[index], slices.DeleteFunc(routers, hidden)...)
	}
	return defaults, err
}
