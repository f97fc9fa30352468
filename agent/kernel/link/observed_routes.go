package link

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RoutesOf returns the routes in all tables that a program has added. The protocol is its number in iproute2's
// rt_protos.
func RoutesOf(protocol int) (all []spec.VirtualRoute, err error) {
	handle, err := netlink.NewHandle(unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("open a netlink socket: %w", err)
	}
	defer handle.Close()
	_ = handle.SetStrictCheck(true) // kernels before 4.20 list everything, which is only slower

	links, err := retryInterrupted(handle.LinkList)
	if err != nil {
		return nil, fmt.Errorf("list the network interfaces: %w", err)
	}
	names := map[int]string{}
	for _, l := range links {
		names[l.Attrs().Index] = l.Attrs().Name
	}

	four, err := routesOf(handle, netlink.FAMILY_V4, protocol)
	six, err6 := routesOf(handle, netlink.FAMILY_V6, protocol)
	for _, r := range append(four, six...) {
		all = append(all, observedRoute(r, names))
	}
	return all, errors.Join(err, err6)
}

func routesOf(handle *netlink.Handle, family, protocol int) ([]netlink.Route, error) {
	list, err := retryInterrupted(func() ([]netlink.Route, error) {
		return handle.RouteListFiltered(
			family,
			&netlink.Route{Protocol: netlink.RouteProtocol(protocol), Table: unix.RT_TABLE_UNSPEC},
			netlink.RT_FILTER_PROTOCOL|netlink.RT_FILTER_TABLE,
		)
	})
	if err != nil {
		return nil, fmt.Errorf("list the routes: %w", err)
	}
	return list, nil
}

// observedRoute converts a kernel route to a spec, omitting default values.
func observedRoute(r netlink.Route, names map[int]string) spec.VirtualRoute {
	v := spec.VirtualRoute{Destination: destinationOf(r), Metric: r.Priority, Type: observedType(r.Type)}
	if r.Table != unix.RT_TABLE_MAIN {
		v.Table = r.Table
	}
	if v.Destination.Addr().Is6() && v.Metric == defaultMetric6 {
		v.Metric = 0
	}
	if v.Type != "" {
		return v
	}

	v.Interface = names[r.LinkIndex]
	if via, ok := netip.AddrFromSlice(r.Gw); ok {
		v.Via = via.Unmap()
	}
	if source, ok := netip.AddrFromSlice(r.Src); ok {
		v.Source = source.Unmap()
	}
	v.OnLink = r.Flags&unix.RTNH_F_ONLINK != 0
	return v
}

func observedType(kernels int) spec.RouteType {
	for _, t := range spec.RouteTypes() {
		if routeType(spec.RouteType(t)) == kernels {
			return spec.RouteType(t)
		}
	}
	return ""
}
