package link

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// anycastMark marks routes to anycast addresses. It differs from protocolMark because VRRP removes unknown routes with that
// mark.
const anycastMark = 113

// SetLocal replaces the set of anycast addresses for which the kernel accepts packets. It uses local routes rather than
// interface addresses, which a routing daemon would prefer to announce. It returns the addresses whose routes were missing.
func (k *Kernel) SetLocal(addresses []netip.Addr) (added []netip.Addr, err error) {
	return k.netlink.setAnycast(addresses, unix.RTN_LOCAL, unix.RT_TABLE_LOCAL)
}

// SetAnnounced replaces the anycast routes in the main table, from which routing daemons export them. They carry no
// traffic, because the local table takes precedence. It returns the addresses whose routes were missing.
func (k *Kernel) SetAnnounced(addresses []netip.Addr) (added []netip.Addr, err error) {
	return k.netlink.setAnycast(addresses, unix.RTN_BLACKHOLE, unix.RT_TABLE_MAIN)
}

func (d kernelDevice) setAnycast(addresses []netip.Addr, kind, table int) (added []netip.Addr, _ error) {
	var errs []error
	existing := map[netip.Addr]bool{}
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		routes, err := routesOf(d.filtering, family, anycastMark)
		errs = append(errs, err)
		for _, r := range routes {
			a := destinationOf(r).Addr()
			if r.Type != kind || r.Table != table {
				continue
			}

			if slices.Contains(addresses, a) {
				existing[a] = true
			} else if err := d.handle.RouteDel(&r); err != nil && !errors.Is(err, unix.ESRCH) {
				errs = append(errs, fmt.Errorf("remove the route to anycast address %s: %w", a, err))
			}
		}
	}

	for _, a := range addresses {
		if existing[a] {
			continue
		}
		existing[a] = true // a VIP that is moving is listed twice

		route := &netlink.Route{
			Dst:  &net.IPNet{IP: a.AsSlice(), Mask: net.CIDRMask(a.BitLen(), a.BitLen())},
			Type: kind, Table: table, Protocol: anycastMark,
		}
		if kind == unix.RTN_LOCAL {
			loopback, err := d.link("lo")
			if err != nil {
				return added, errors.Join(append(errs, err)...)
			}
			route.LinkIndex = loopback.Attrs().Index
			route.Scope = netlink.SCOPE_HOST
		}

		switch err := d.handle.RouteAdd(route); {
		case err == nil:
			added = append(added, a)
		case !errors.Is(err, unix.EEXIST):
			errs = append(errs, fmt.Errorf("add the route to anycast address %s: %w", a, err))
		}
	}
	return added, errors.Join(errs...)
}

// SetLocal does nothing: a simulated host accepts packets to any address.
func (*Memory) SetLocal([]netip.Addr) (added []netip.Addr, err error) { return nil, nil }

// SetAnnounced does nothing: there is no routing daemon.
func (*Memory) SetAnnounced([]netip.Addr) (added []netip.Addr, err error) { return nil, nil }
