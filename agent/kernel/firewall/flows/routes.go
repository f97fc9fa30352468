package flows

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
)

// Routes is what flows need to know of the host's interfaces and routes.
type Routes interface {
	// To returns the interface and source address of packets to another host.
	To(netip.Addr) (iface string, source netip.Addr, ok bool)
	// Gateways returns the interfaces that have a route through a router, in the family of an address.
	Gateways(netip.Addr) []string
	// InVRF reports whether an interface is in a VRF, where rules see other interface names.
	InVRF(iface string) bool
	// ReceivesNoTraffic reports whether an interface has addresses but receives no traffic: the loopback or a dummy.
	ReceivesNoTraffic(iface string) bool
}

type hostRoutes struct {
	links map[int]netlink.Link
	names map[string]netlink.Link
	// viaRouters is read only on demand, because a host can have a full BGP table.
	viaRouters func() []netlink.Route
	hops       map[netip.Addr]hop
}

type hop struct {
	iface  string
	source netip.Addr
}

// ReadRoutes returns the routes of this host. They cache what they look up, and are not safe for concurrent use.
func ReadRoutes() (Routes, error) { return readRoutes(netlink.LinkList) }

// RouteReader is ReadRoutes for periodic callers. It lists the interfaces only after a change, because a host with containers
// has hundreds.
type RouteReader struct {
	links *rtwatch.Cache[[]netlink.Link]
}

// NewRouteReader returns a RouteReader that has to be closed.
func NewRouteReader() RouteReader {
	return RouteReader{rtwatch.NewCache(rtwatch.Links, netlink.LinkList)}
}

// Read returns the current routes.
func (r RouteReader) Read() (Routes, error) { return readRoutes(r.links.Get) }

// Close releases the reader's socket.
func (r RouteReader) Close() { r.links.Close() }

func readRoutes(listLinks func() ([]netlink.Link, error)) (Routes, error) {
	links, err := listLinks()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}

	h := &hostRoutes{links: map[int]netlink.Link{}, names: map[string]netlink.Link{}, hops: map[netip.Addr]hop{}}
	for _, l := range links {
		h.links[l.Attrs().Index], h.names[l.Attrs().Name] = l, l
	}

	h.viaRouters = sync.OnceValue(func() (all []netlink.Route) {
		err := netlink.RouteListFilteredIter(netlink.FAMILY_ALL, &netlink.Route{}, 0, func(r netlink.Route) bool {
			same := func(o netlink.Route) bool { return o.LinkIndex == r.LinkIndex && o.Family == r.Family }
			if r.Gw != nil && h.links[r.LinkIndex] != nil && !slices.ContainsFunc(all, same) {
				all = append(all, r)
			}
			return true
		})
		if err != nil {
			return nil // a partial list could name the wrong router as the only one
		}
		return all
	})
	return h, nil
}

func (h *hostRoutes) To(a netip.Addr) (iface string, source netip.Addr, ok bool) {
	next, known := h.hops[a]
	if !known {
		routes, err := netlink.RouteGetWithOptions(a.AsSlice(), &netlink.RouteGetOptions{Oif: a.Zone()})
		forwarded := err == nil && len(routes) > 0 && routes[0].Type == unix.RTN_UNICAST
		if forwarded && h.links[routes[0].LinkIndex] != nil {
			source, _ = netip.AddrFromSlice(routes[0].Src)
			next = hop{h.links[routes[0].LinkIndex].Attrs().Name, source.Unmap()}
		}
		h.hops[a] = next
	}
	return next.iface, next.source, next.source.IsValid()
}

func (h *hostRoutes) Gateways(a netip.Addr) (all []string) {
	for _, r := range h.viaRouters() {
		if (r.Family == netlink.FAMILY_V6) == a.Is6() {
			all = append(all, h.links[r.LinkIndex].Attrs().Name)
		}
	}
	return all
}

func (h *hostRoutes) InVRF(iface string) bool {
	l := h.names[iface]
	if l == nil {
		return false
	}
	master := h.links[l.Attrs().MasterIndex]
	return master != nil && master.Type() == "vrf"
}

func (h *hostRoutes) ReceivesNoTraffic(iface string) bool {
	if iface == "lo" {
		return true
	}
	l := h.names[iface]
	return l != nil && l.Type() == "dummy"
}
