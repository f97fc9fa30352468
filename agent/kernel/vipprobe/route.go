package vipprobe

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

var (
	// errNotForwarded means that the server is this host, or that there is no route to it.
	errNotForwarded = errors.New("IPVS does not forward to this server")
	// ErrNoSource means that this host has no address to send the request from.
	ErrNoSource = errors.New("the director has no source address")
)

// route is how IPVS reaches a server: without a mark, and outside of VRFs.
type route struct {
	server, nextHop, source netip.Addr
	link, mtu               int
}

func routeTo(req Request) (route, error) {
	server := req.Server
	found, err := netlink.RouteGetWithOptions(server.AsSlice(), &netlink.RouteGetOptions{Oif: req.iface})
	// These are the errors for no route, and for the types unreachable, prohibit and blackhole.
	missing := slices.ContainsFunc([]error{unix.ENETUNREACH, unix.EHOSTUNREACH, unix.EACCES, unix.EINVAL},
		func(target error) bool { return errors.Is(err, target) })
	switch {
	case err != nil && !missing:
		return route{}, err
	case len(found) == 0, found[0].Type == unix.RTN_LOCAL:
		return route{}, errNotForwarded
	}

	r := route{server: server, nextHop: nextHopOf(found[0], server), link: found[0].LinkIndex, mtu: found[0].MTU}
	switch source, _ := netip.AddrFromSlice(found[0].Src); {
	case req.Client.IsValid():
		r.source = req.Client
	case req.canSendFrom(source.Unmap()):
		r.source = source.Unmap()
	default:
		r.source, err = otherSource(r.link, req)
	}
	return r, err
}

// canSendFrom rejects the addresses that the server would respond to locally.
func (r Request) canSendFrom(own netip.Addr) bool {
	return own.BitLen() == r.To.Addr().BitLen() && own != r.To.Addr() && !r.Virtual[own]
}

// otherSource returns an address of this host to send from. It prefers the outgoing interface.
func otherSource(link int, req Request) (source netip.Addr, err error) {
	all, err := netlink.AddrList(nil, domainOf(req.To.Addr()))
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return source, err
	}

	for _, a := range all {
		switch own, _ := netip.AddrFromSlice(a.IP); {
		case !req.canSendFrom(own.Unmap()), !own.IsGlobalUnicast():
		case a.LinkIndex == link:
			return own.Unmap(), nil
		case !source.IsValid():
			source = own.Unmap()
		}
	}

	if !source.IsValid() {
		return source, fmt.Errorf("%w other than %s", ErrNoSource, req.To.Addr())
	}
	return source, nil
}

// MTU returns that of the path to the server.
func (r Result) MTU() (int, error) {
	link, err := netlink.LinkByIndex(r.route.link)
	if err != nil {
		return 0, fmt.Errorf("find the interface to %s: %w", r.route.server, err)
	}
	return cmp.Or(r.route.mtu, link.Attrs().MTU), nil
}
