package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// routing is what the firewall causes need to know of the host's routes.
type routing interface {
	// to returns the interface and source address of packets to another host.
	to(netip.Addr) (iface string, source netip.Addr, ok bool)
	// gateways returns the interfaces that have a route through a router, in the family of an address.
	gateways(netip.Addr) []string
	// inVRF reports whether an interface is in a VRF, where rules see other interface names.
	inVRF(iface string) bool
}

type hostRoutes struct {
	links  map[int]netlink.Link
	routes []netlink.Route
}

func readHostRoutes() (*hostRoutes, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}
	h := &hostRoutes{links: map[int]netlink.Link{}}
	for _, l := range links {
		h.links[l.Attrs().Index] = l
	}
	if h.routes, err = netlink.RouteList(nil, netlink.FAMILY_ALL); err != nil {
		return nil, fmt.Errorf("list the routes: %w", err)
	}
	h.routes = slices.DeleteFunc(h.routes, func(r netlink.Route) bool { return r.Gw == nil || h.links[r.LinkIndex] == nil })
	return h, nil
}

func (h *hostRoutes) to(a netip.Addr) (iface string, source netip.Addr, ok bool) {
	routes, err := netlink.RouteGetWithOptions(a.AsSlice(), &netlink.RouteGetOptions{Oif: a.Zone()})
	if err != nil || len(routes) == 0 || routes[0].Type != unix.RTN_UNICAST || h.links[routes[0].LinkIndex] == nil {
		return "", source, false
	}
	source, ok = netip.AddrFromSlice(routes[0].Src)
	return h.links[routes[0].LinkIndex].Attrs().Name, source.Unmap(), ok
}

func (h *hostRoutes) gateways(a netip.Addr) (all []string) {
	for _, r := range h.routes {
		if name := h.links[r.LinkIndex].Attrs().Name; (r.Family == netlink.FAMILY_V6) == a.Is6() && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}

func (h *hostRoutes) inVRF(iface string) bool {
	for _, l := range h.links {
		if master := h.links[l.Attrs().MasterIndex]; l.Attrs().Name == iface && master != nil {
			return master.Type() == "vrf"
		}
	}
	return false
}
