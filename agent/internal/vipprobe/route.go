package vipprobe

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// errNotForwarded means that the server is this host, or that there is no route to it.
var errNotForwarded = errors.New("IPVS does not forward to this server")

// route is how IPVS reaches a server: without a mark, and outside of VRFs.
type route struct {
	server, nextHop, source netip.Addr
	link                    int
}

func routeTo(server, vip netip.Addr) (route, error) {
	found, err := netlink.RouteGet(server.AsSlice())
	// These are the errors for no route, and for the types unreachable, prohibit and blackhole.
	missing := slices.ContainsFunc([]error{unix.ENETUNREACH, unix.EHOSTUNREACH, unix.EACCES, unix.EINVAL},
		func(target error) bool { return errors.Is(err, target) })
	switch {
	case err != nil && !missing:
		return route{}, err
	case len(found) == 0, found[0].Type == unix.RTN_LOCAL:
		return route{}, errNotForwarded
	}
	r := route{server: server, nextHop: server, link: found[0].LinkIndex}
	gateway := found[0].Gw
	if via, ok := found[0].Via.(*netlink.Via); ok {
		gateway = via.Addr
	}
	if hop, ok := netip.AddrFromSlice(gateway); ok {
		r.nextHop = hop.Unmap()
	}
	if source, ok := netip.AddrFromSlice(found[0].Src); ok && source.Unmap() != vip {
		r.source = source.Unmap()
		return r, nil
	}
	r.source, err = otherSource(r.link, vip)
	return r, err
}

// otherSource returns an address of this host other than the VIP, which the server would respond to locally. It prefers
// the outgoing interface.
func otherSource(link int, vip netip.Addr) (source netip.Addr, err error) {
	all, err := netlink.AddrList(nil, domainOf(vip))
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return source, err
	}
	for _, a := range all {
		switch own, _ := netip.AddrFromSlice(a.IP); {
		case own.Unmap() == vip, !own.IsGlobalUnicast():
		case a.LinkIndex == link:
			return own.Unmap(), nil
		case !source.IsValid():
			source = own.Unmap()
		}
	}
	if !source.IsValid() {
		return source, fmt.Errorf("the director has no source address other than %s", vip)
	}
	return source, nil
}
