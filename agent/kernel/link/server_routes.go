package link

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
)

// serverRoutesTTL is how long lookups are cached. Each takes a system call, and there may be thousands.
const serverRoutesTTL = 3 * time.Second

// ServerRoutes looks up real servers as IPVS does: outside of any VRF. A health check with a source interface can pass
// although that fails. The zero value is ready for use.
type ServerRoutes struct {
	mu     sync.Mutex
	handle *netlink.Handle
	// vrfs exists as long as handle does.
	vrfs *rtwatch.Cache[[]vrfSubnet]
	// The rest is a cache.
	began  time.Time
	routes map[netip.Addr]serverRoute
	inVRFs []vrfSubnet
	names  map[int]string
}

type serverRoute struct {
	missing bool
	// viaRouter is the index of the outgoing interface if the next hop is a router, and otherwise 0.
	viaRouter int
	// link is the index of the outgoing interface, or 0 if there is none or the server is this host.
	link int
	// rank is nil until RouteRank needs it.
	rank *routeRank
}

type routeRank struct{ bits, metric int }

// vrfSubnet is a subnet of an interface in a VRF.
type vrfSubnet struct {
	prefix netip.Prefix
	link   netlink.Link
}

// RouteProblem explains why IPVS cannot send packets to a real server.
type RouteProblem struct{ Reason, Fix string }

// Problem returns the zero value if IPVS has a route to a server, or if that is unknown. direct is for direct routing,
// which cannot take a detour through a router.
func (s *ServerRoutes) Problem(server netip.Addr, direct bool) RouteProblem {
	s.mu.Lock()
	defer s.mu.Unlock()

	route := s.lookUp(server)
	i := slices.IndexFunc(s.inVRFs, func(v vrfSubnet) bool { return v.prefix.Contains(server) })
	if i >= 0 {
		l := s.inVRFs[i].link
		leadsIntoVRF := route.viaRouter == l.Attrs().Index || route.viaRouter == vrfOf(l)
		takesDetour := route.viaRouter != 0 && !leadsIntoVRF
		breaksDirectRouting := direct && takesDetour
		if route.missing || breaksDirectRouting {
			return RouteProblem{
				Reason: fmt.Sprintf("%s is on %s, which is in a VRF, and IPVS uses only routes outside of VRFs", server, l.Attrs().Name),
				Fix:    fmt.Sprintf("add the route %s dev %s to the main table, also at boot", s.inVRFs[i].prefix, l.Attrs().Name),
			}
		}
	}

	if route.missing {
		return RouteProblem{Reason: fmt.Sprintf("there is no route to %s", server), Fix: "fix the address, or add a route to the main table"}
	}
	return RouteProblem{}
}

// InterfaceTo returns the interface on which IPVS sends to a server, or "" if there is none or the server is this host.
func (s *ServerRoutes) InterfaceTo(server netip.Addr) string {
	s.mu.Lock()
	defer s.mu.Unlock()

	index := s.lookUp(server).link
	if _, cached := s.names[index]; index != 0 && !cached {
		if l, err := s.handle.LinkByIndex(index); err == nil {
			s.names[index] = l.Attrs().Name
		}
	}
	return s.names[index]
}

// RouteRank returns the prefix length and the metric of the route to a server. If they are unknown, it ranks as a default route.
func (s *ServerRoutes) RouteRank(server netip.Addr) (bits, metric int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	route := s.lookUp(server)
	if route.link == 0 {
		return 0, 0
	}

	if route.rank == nil {
		route.rank = &routeRank{}
		found, _ := s.handle.RouteGetWithOptions(server.AsSlice(), &netlink.RouteGetOptions{FIBMatch: true})
		if len(found) > 0 && found[0].Dst != nil {
			route.rank.bits, _ = found[0].Dst.Mask.Size()
		}
		if len(found) > 0 {
			route.rank.metric = found[0].Priority
		}
		s.routes[server] = route
	}
	return route.rank.bits, route.rank.metric
}

func (s *ServerRoutes) lookUp(server netip.Addr) (route serverRoute) {
	expired := time.Since(s.began) > serverRoutesTTL
	if route, cached := s.routes[server]; cached && !expired {
		return route
	}

	if s.handle == nil {
		handle, err := netlink.NewHandle(unix.NETLINK_ROUTE)
		if err != nil {
			return serverRoute{}
		}
		s.handle = handle
		s.vrfs = rtwatch.NewCache(rtwatch.Links|rtwatch.Addresses, func() ([]vrfSubnet, error) { return vrfSubnets(handle) })
	}
	if expired {
		s.began = time.Now()
		s.routes, s.names = map[netip.Addr]serverRoute{}, map[int]string{}
		s.inVRFs, _ = s.vrfs.Get() // a subnet that cannot be read is no problem
	}

	found, err := s.handle.RouteGet(server.AsSlice())
	// These are the errors for no route, and for the types unreachable, prohibit and blackhole.
	route.missing = slices.ContainsFunc([]error{unix.ENETUNREACH, unix.EHOSTUNREACH, unix.EACCES, unix.EINVAL},
		func(target error) bool { return errors.Is(err, target) })
	if len(found) > 0 && found[0].Gw != nil {
		route.viaRouter = found[0].LinkIndex
	}
	if len(found) > 0 && found[0].Type == unix.RTN_UNICAST {
		route.link = found[0].LinkIndex
	}

	s.routes[server] = route
	return route
}

// vrfSubnets returns what it could read even with an error.
func vrfSubnets(handle *netlink.Handle) (all []vrfSubnet, err error) {
	links, err := retryInterrupted(handle.LinkList)
	for _, l := range links {
		if vrfOf(l) == 0 {
			continue
		}
		addresses, errAddresses := retryInterrupted(func() ([]netlink.Addr, error) { return handle.AddrList(l, netlink.FAMILY_ALL) })
		err = errors.Join(err, errAddresses)
		for _, a := range addresses {
			if p, err := netip.ParsePrefix(a.IPNet.String()); err == nil && !p.Addr().IsLinkLocalUnicast() {
				all = append(all, vrfSubnet{p.Masked(), l})
			}
		}
	}
	return all, err
}

// Close releases the netlink sockets.
func (s *ServerRoutes) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.handle != nil {
		s.handle.Close()
		s.vrfs.Close()
		s.handle = nil
	}
}
