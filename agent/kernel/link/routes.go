package link

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// protocolMark marks our routes and addresses in the kernel. It is VRRP's IP protocol number, which is unassigned in
// iproute2's rt_protos.
const protocolMark = 112

// EnsureRoute adds or corrects a route, and reports whether it had to. A foreign route with the same destination, metric and
// table is left in place, and is an error unless it has the same effect.
func (k *Kernel) EnsureRoute(r spec.VirtualRoute) (written bool, err error) {
	written, err = k.netlink.ensureRoute(r)
	if err != nil {
		return false, &spec.RouteError{Route: r, Obstacle: k.netlink.obstacleOf(r, err), Err: err}
	}
	return written, nil
}

// RemoveRoutes removes our routes. It ignores missing ones.
func (k *Kernel) RemoveRoutes(routes []spec.VirtualRoute) error {
	var errs []error
	for _, r := range routes {
		if err := k.netlink.removeRoute(r); err != nil {
			errs = append(errs, fmt.Errorf("remove the route to %s: %w", r.Describe(), err))
		}
	}
	return errors.Join(errs...)
}

// RetainRoutes removes all of our routes that are not listed.
func (k *Kernel) RetainRoutes(routes []spec.VirtualRoute) error {
	wanted := make([]string, len(routes))
	for i, r := range routes {
		wanted[i] = routeKey(r.Destination, r.Metric, r.Table)
	}

	four, err := k.netlink.routes(netlink.FAMILY_V4)
	six, err6 := k.netlink.routes(netlink.FAMILY_V6)
	errs := []error{err, err6} // still remove the routes that were listed
	for _, r := range append(four, six...) {
		d := destinationOf(r)
		if slices.Contains(wanted, routeKey(d, r.Priority, r.Table)) {
			continue
		}
		if err := k.netlink.handle.RouteDel(&r); err != nil && !errors.Is(err, unix.ESRCH) {
			errs = append(errs, fmt.Errorf("remove the route to %s: %w", d, err))
		}
	}
	return errors.Join(errs...)
}

// routeKey returns the key by which the kernel identifies a route. The default metric of IPv6 routes is 1024
// (IP6_RT_PRIO_USER).
func routeKey(d netip.Prefix, metric, table int) string {
	if metric == 0 && d.Addr().Is6() {
		metric = defaultMetric6
	}
	return fmt.Sprintf("%s %d %d", d, metric, table)
}

const defaultMetric6 = 1024

// routes returns our routes in all tables. The kernel filters them, because a router may have a million others.
func (d kernelDevice) routes(family int) ([]netlink.Route, error) {
	return routesOf(d.filtering, family, protocolMark)
}

func (d kernelDevice) ensureRoute(r spec.VirtualRoute) (written bool, err error) {
	route, err := d.routeOf(r)
	if err != nil {
		return false, err
	}
	if r.OwnSource {
		// It comes and goes with its VIP, so it is never reported.
		return false, d.preferOwnSource(r, route)
	}

	err = d.handle.RouteAdd(route)
	if r.AnyInterface && isUnreachable(err) {
		// The gateway is not on the instance's interface, so the kernel chooses one.
		route.LinkIndex = 0
		err = d.handle.RouteAdd(route)
	}
	if !errors.Is(err, unix.EEXIST) {
		return err == nil, err
	}

	return d.correctRoute(r, route)
}

func isUnreachable(err error) bool {
	return errors.Is(err, unix.ENETUNREACH) || errors.Is(err, unix.EHOSTUNREACH) || errors.Is(err, unix.ENETDOWN)
}

// correctRoute replaces the existing route with the same key if it is ours and differs.
func (d kernelDevice) correctRoute(r spec.VirtualRoute, route *netlink.Route) (written bool, err error) {
	family := netlink.FAMILY_V4
	if r.Destination.Addr().Is6() {
		family = netlink.FAMILY_V6
	}

	ours, err := d.routes(family)
	key := routeKey(r.Destination, r.Metric, r.Table)
	for _, o := range ours {
		if routeKey(destinationOf(o), o.Priority, o.Table) != key {
			continue
		}
		if sameNextHop(o, *route, r.Source.IsValid()) {
			return false, nil
		}
		return true, d.handle.RouteReplace(route)
	}

	if err != nil {
		return false, err // the route may be missing in an interrupted list
	}
	if d.hostRoutes(family).fulfill(r, *route) {
		return false, nil
	}
	return false, errRouteTaken
}

// sameNextHop reports whether two routes with the same key have the same type and next hop. b may leave the interface to the
// kernel.
func sameNextHop(a, b netlink.Route, withSource bool) bool {
	if a.Type != b.Type {
		return false
	}

	// Other types have no next hop, although IPv6 reports them on the loopback interface.
	if a.Type != unix.RTN_UNICAST {
		return true
	}

	sameInterface := a.LinkIndex == b.LinkIndex || b.LinkIndex == 0
	sameGateway := a.Gw.Equal(b.Gw) && a.Flags&unix.RTNH_F_ONLINK == b.Flags&unix.RTNH_F_ONLINK
	sameSource := !withSource || a.Src.Equal(b.Src)
	return sameInterface && sameGateway && sameSource
}

func (d kernelDevice) removeRoute(r spec.VirtualRoute) error {
	route, err := d.routeOf(r)
	if isAbsent(err) {
		return nil // it was removed with its interface
	}
	if err != nil {
		return err
	}

	if r.AnyInterface {
		route.LinkIndex = 0
	}
	err = d.handle.RouteDel(route)
	if errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

func (d kernelDevice) routeOf(r spec.VirtualRoute) (*netlink.Route, error) {
	bits := r.Destination.Addr().BitLen()
	route := &netlink.Route{
		Dst:      &net.IPNet{IP: r.Destination.Addr().AsSlice(), Mask: net.CIDRMask(r.Destination.Bits(), bits)},
		Priority: r.Metric,
		Table:    r.Table,
		Protocol: protocolMark,
		Type:     routeType(r.Type),
	}
	if r.Type != "" {
		return route, nil
	}

	l, err := d.link(r.Interface)
	if err != nil {
		return nil, err
	}

	route.LinkIndex = l.Attrs().Index
	route.Gw = r.Via.AsSlice()
	route.Src = r.Source.AsSlice()
	route.Scope = scopeOf(r)
	if r.OnLink {
		route.Flags = unix.RTNH_F_ONLINK
	}
	if r.OwnSource {
		route.Type = unix.RTN_LOCAL
		route.Scope = netlink.SCOPE_HOST
	}
	return route, nil
}

func routeType(t spec.RouteType) int {
	switch t {
	case spec.RouteBlackhole:
		return unix.RTN_BLACKHOLE
	case spec.RouteUnreachable:
		return unix.RTN_UNREACHABLE
	case spec.RouteProhibit:
		return unix.RTN_PROHIBIT
	case spec.RouteThrow:
		return unix.RTN_THROW
	}
	return unix.RTN_UNICAST
}

// scopeOf returns link scope for an IPv4 network without a gateway. IPv6 has no scopes.
func scopeOf(r spec.VirtualRoute) netlink.Scope {
	if !r.Via.IsValid() && r.Destination.Addr().Is4() {
		return netlink.SCOPE_LINK
	}
	return netlink.SCOPE_UNIVERSE
}

func destinationOf(r netlink.Route) netip.Prefix {
	if r.Dst == nil { // the library's representation of the default route
		if r.Family == netlink.FAMILY_V6 {
			return netip.PrefixFrom(netip.IPv6Unspecified(), 0)
		}
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	}

	ip, _ := netip.AddrFromSlice(r.Dst.IP)
	bits, size := r.Dst.Mask.Size()
	if size == 32 {
		ip = ip.Unmap()
	}
	return netip.PrefixFrom(ip, bits)
}
