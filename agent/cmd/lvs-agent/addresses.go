package main

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
)

// parseAddress reads ADDRESS or ADDRESS:PORT from --address. "" is the host's first address.
func parseAddress(text string, port uint16) (netip.AddrPort, error) {
	if text == "" {
		all, err := hostAddresses()
		if err != nil {
			return netip.AddrPort{}, err
		}
		return netip.AddrPortFrom(all[0], port), nil
	}

	both, err := netip.ParseAddrPort(text)
	if err != nil {
		var address netip.Addr
		address, err = netip.ParseAddr(text)
		both = netip.AddrPortFrom(address, port)
	}

	if err != nil || both.Addr().IsUnspecified() {
		return netip.AddrPort{}, fmt.Errorf(
			"--address: %q is not an address that other hosts can reach: use a form such as 192.0.2.11 or [2001:db8::1]:%d",
			text, port,
		)
	}
	return both, nil
}

// hostAddresses returns this host's reachable addresses: the default source address first, then IPv4 before IPv6.
func hostAddresses() ([]netip.Addr, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list this host's addresses: %w", err)
	}

	var v4, v6 []netip.Addr
	for _, i := range interfaces {
		list, err := i.Addrs()
		if err != nil || i.Flags&net.FlagLoopback != 0 {
			continue
		}

		for _, a := range list {
			prefix, err := netip.ParsePrefix(a.String())
			switch {
			case err != nil || !prefix.Addr().IsGlobalUnicast():
			case prefix.Addr().Is4():
				v4 = append(v4, prefix.Addr())
			default:
				v6 = append(v6, prefix.Addr())
			}
		}
	}

	all := slices.Concat(v4, v6)
	if len(all) == 0 {
		return nil, errors.New("this host has no address that other hosts can reach: specify --address")
	}
	return defaultSourceFirst(all), nil
}

// defaultSourceFirst moves the source address of the default route to the front.
func defaultSourceFirst(all []netip.Addr) []netip.Addr {
	for _, anywhere := range []string{"192.0.2.1", "2001:db8::1"} {
		routes, err := netlink.RouteGet(net.ParseIP(anywhere)) // only a route lookup; sends no packet
		if err != nil || len(routes) == 0 {
			continue
		}

		source, _ := netip.AddrFromSlice(routes[0].Src)
		if i := slices.Index(all, source.Unmap()); i >= 0 {
			return slices.Insert(slices.Delete(all, i, i+1), 0, source.Unmap())
		}
	}
	return all
}
