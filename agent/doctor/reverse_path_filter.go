package doctor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func reversePathFilter() Cause {
	return Cause{
		Name:    "rp_filter",
		Symptom: "Clients on the local network are served, but those behind a router are not: `rp_filter` drops their packets",
		Remedy:  "On directors, set `rp_filter = 2` for the interface, or move the default route to the interface of the VIPs",
		find:    findReversePathFilter,
	}
}

func findReversePathFilter(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	dropped, err := reversePathDrops()
	if err != nil || dropped == 0 {
		return nil, err
	}

	carriers := d.carriers()
	for _, iface := range slices.Sorted(maps.Keys(carriers)) {
		if !slices.ContainsFunc(carriers[iface], func(p netip.Prefix) bool { return p.Addr().Is4() }) {
			continue
		}

		strict, err := interfaceSetting(iface, "rp_filter")
		if err != nil {
			return all, err
		}
		if strict != 1 {
			continue
		}

		elsewhere, err := defaultRouteElsewhere(iface)
		if err != nil {
			return all, err
		}
		if elsewhere != "" {
			all = append(all, spec.Warning{
				Object: spec.Subject{Name: fmt.Sprintf("net.ipv4.conf.%s.rp_filter", iface)},
				Message: fmt.Sprintf("the value is 1 for this interface or for all, and the default route uses %s: packets from "+
					"clients behind a router to VIPs on %s are dropped",
					elsewhere, iface),
				Fix: sysctlFix(fmt.Sprintf("net.ipv4.conf.%s.rp_filter=2", strings.ReplaceAll(iface, ".", "/"))),
			})
		}
	}
	return all, nil
}

// reversePathDrops returns how many packets rp_filter has dropped since boot.
func reversePathDrops() (int, error) {
	self, err := procfs.Self()
	if err != nil {
		return 0, err
	}
	counters, err := self.Netstat()
	if err != nil {
		return 0, err
	}
	if counters.IPReversePathFilter == nil {
		return 0, errors.New("/proc/net/netstat has no IPReversePathFilter")
	}
	return int(*counters.IPReversePathFilter), nil
}

// defaultRouteElsewhere returns the interface of the IPv4 default route if none leaves by iface, and "" otherwise.
func defaultRouteElsewhere(iface string) (other string, err error) {
	routes, err := netlink.RouteListFiltered(netlink.FAMILY_V4, &netlink.Route{Dst: nil}, netlink.RT_FILTER_DST)
	if err != nil {
		return "", fmt.Errorf("list the default routes: %w", err)
	}

	for _, r := range routes {
		link, err := netlink.LinkByIndex(r.LinkIndex)
		if err != nil {
			continue // a multipath route, or an interface that was just removed
		}
		if link.Attrs().Name == iface {
			return "", nil
		}
		other = link.Attrs().Name
	}
	return other, nil
}
