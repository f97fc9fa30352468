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

// anycastMark marks routes to anycast addresses. VRRP removes routes that it does not know, so they have another mark.
const anycastMark = 113

// SetLocal has the kernel take packets to these addresses, and no longer to others that it took them for on our behalf. A
// route does that: no interface has the address, which a routing daemon would then prefer to announce.
func (k *Kernel) SetLocal(addresses []netip.Addr) error {
	return k.netlink.setAnycast(addresses, unix.RTN_LOCAL, unix.RT_TABLE_LOCAL)
}

// SetAnnounced has routes to these addresses, and to no others, in the main table, where routing daemons look for what to
// announce. Packets never go by them, because the local table comes first.
func (k *Kernel) SetAnnounced(addresses []netip.Addr) error {
	return k.netlink.setAnycast(addresses, unix.RTN_BLACKHOLE, unix.RT_TABLE_MAIN)
}

func (d kernelDevice) setAnycast(addresses []netip.Addr, kind, table int) error {
	var errs []error
	there := map[netip.Addr]bool{}
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		routes, err := routesOf(d.filtering, family, anycastMark)
		errs = append(errs, err)
		for _, r := range routes {
			a := destinationOf(r).Addr()
			if r.Type != kind || r.Table != table {
				continue
			}
			if slices.Contains(addresses, a) {
				there[a] = true
			} else if err := d.handle.RouteDel(&r); err != nil && !errors.Is(err, unix.ESRCH) {
				errs = append(errs, fmt.Errorf("remove the route to anycast address %s: %w", a, err))
			}
		}
	}
	for _, a := range addresses {
		if there[a] {
			continue
		}
		there[a] = true // a VIP that is moving is listed twice
		route := &netlink.Route{
			Dst:  &net.IPNet{IP: a.AsSlice(), Mask: net.CIDRMask(a.BitLen(), a.BitLen())},
			Type: kind, Table: table, Protocol: anycastMark,
		}
		if kind == unix.RTN_LOCAL {
			loopback, err := d.link("lo")
			if err != nil {
				return errors.Join(append(errs, err)...)
			}
			route.LinkIndex, route.Scope = loopback.Attrs().Index, netlink.SCOPE_HOST
		}
		if err := d.handle.RouteAdd(route); err != nil && !errors.Is(err, unix.EEXIST) {
			errs = append(errs, fmt.Errorf("add the route to anycast address %s: %w", a, err))
		}
	}
	return errors.Join(errs...)
}

// SetLocal does nothing: each address reaches the machine.
func (*Memory) SetLocal([]netip.Addr) error { return nil }

// SetAnnounced does nothing: there is no routing daemon.
func (*Memory) SetAnnounced([]netip.Addr) error { return nil }
