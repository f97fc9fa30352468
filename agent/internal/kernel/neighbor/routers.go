package neighbor

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// listingShare limits listing the routes to a small part of the time, because a host may have a full BGP table.
const listingShare, maxListingAge = 200, 30 * time.Second

// routerCache shares one listing of the routes among all interfaces. mu is held during a listing.
type routerCache struct {
	mu       sync.Mutex
	byIndex  map[int][]netip.Addr
	defaults spec.DefaultRoutes
	expires  time.Time
	// changes is subscribed to the kernel's notifications, or nil. Nothing waits on it, so busy routes wake no thread.
	changes *os.File
}

// mayHaveChanged discards the notifications since the last call, and reports whether there may have been any.
func (c *routerCache) mayHaveChanged() (changed bool) {
	if c.changes == nil {
		c.changes = subscribeToRoutes()
		return true
	}

	for {
		// An overflow is an error, which leaves the remaining notifications to the next call.
		if _, _, err := unix.Recvfrom(int(c.changes.Fd()), nil, unix.MSG_DONTWAIT); err != nil {
			return changed || !errors.Is(err, unix.EAGAIN)
		}
		changed = true
	}
}

// subscribeToRoutes returns nil after an error, so that the routes are listed each time.
func subscribeToRoutes() *os.File {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return nil
	}

	// IPv4 routes disappear with their link or address, without a notification of their own.
	const groups = unix.RTMGRP_IPV4_ROUTE | unix.RTMGRP_IPV6_ROUTE | unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR
	if unix.Bind(fd, &unix.SockaddrNetlink{Groups: groups}) != nil {
		_ = unix.Close(fd)
		return nil
	}
	return os.NewFile(uintptr(fd), "route notifications")
}

func (c *routerCache) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.changes.Close() // it may be nil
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
		c.defaults = spec.DefaultRoutes{spec.IPv4: {State: spec.DefaultRouteAbsent}, spec.IPv6: {State: spec.DefaultRouteAbsent}}
		if c.byIndex, err = listRouters(c.defaults); err != nil {
			return fmt.Errorf("list the routes: %w", err)
		}
		c.expires = began.Add(min(listingShare*time.Since(began), maxListingAge))
	}
	return nil
}

// listRouters returns the routers by interface index, and adds the default routes to found.
func listRouters(found spec.DefaultRoutes) (map[int][]netip.Addr, error) {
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
		noteDefaultRoute(found, r)
		isDefault := r.Dst == nil || r.Dst.IP.IsUnspecified()
		add(r.LinkIndex, r.Gw, r.Via, isDefault)
		for _, hop := range r.MultiPath {
			add(hop.LinkIndex, hop.Gw, hop.Via, isDefault)
		}
		return true
	})
	if err != nil {
		return nil, err
	}

	for index, routers := range others {
		hidden := func(router netip.Addr) bool {
			return slices.ContainsFunc(defaults[index], func(a netip.Addr) bool { return a.Is4() == router.Is4() })
		}
		defaults[index] = append(defaults[index], slices.DeleteFunc(routers, hidden)...)
	}
	return defaults, nil
}
