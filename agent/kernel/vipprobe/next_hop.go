package vipprobe

import (
	"context"
	"errors"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Hop is where the kernel sends the packets of a flow. The zero value means that there is no route.
type Hop struct {
	Link int
	// Neighbor is the gateway, or the destination itself on an attached network.
	Neighbor netip.Addr
	// Rejected means that a blackhole, prohibit or unreachable route matches.
	Rejected bool
}

// NextHop looks up the route from an address of this host, which may be unset. It returns false if the source is gone, or the
// destination is local.
func NextHop(from, to netip.Addr) (_ Hop, leaves bool) {
	if from.IsValid() {
		if own, err := netlink.RouteGet(from.AsSlice()); err != nil || len(own) == 0 || own[0].Type != unix.RTN_LOCAL {
			return Hop{}, false
		}
	}

	found, err := netlink.RouteGetWithOptions(to.AsSlice(), &netlink.RouteGetOptions{SrcAddr: from.AsSlice()})
	if err != nil || len(found) == 0 {
		return Hop{Rejected: !errors.Is(err, unix.ENETUNREACH)}, true
	}
	return Hop{Link: found[0].LinkIndex, Neighbor: nextHopOf(found[0], to)}, found[0].Type == unix.RTN_UNICAST
}

// Responds reports whether the neighbor has a link-layer address before the context is done.
func (h Hop) Responds(ctx context.Context) bool {
	if !h.Neighbor.IsValid() {
		return false
	}
	_, err := route{link: h.Link, nextHop: h.Neighbor}.resolve(ctx)
	return !errors.Is(err, unix.EHOSTUNREACH)
}

func nextHopOf(r netlink.Route, destination netip.Addr) netip.Addr {
	gateway := r.Gw
	if via, ok := r.Via.(*netlink.Via); ok {
		gateway = via.Addr
	}
	if hop, ok := netip.AddrFromSlice(gateway); ok {
		return hop.Unmap()
	}
	return destination
}
