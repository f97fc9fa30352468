package neighbor

import (
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// selectedBy returns the routes whose table a rule selects for responses from the VIPs.
//
// Whether a response has a rule's mark or port is unknown. Such a rule counts only for a route that has moved to its table,
// because the table of a VPN or a container network would otherwise hide every loss.
func selectedBy(rules []netlink.Rule, routes []defaultRoute, vips []netip.Addr, former spec.DefaultRoute) (selected []defaultRoute) {
	for _, route := range routes {
		hasMoved := former.State == spec.DefaultRoutePresent && route.via == former.Via && route.iface == former.Interface
		selects := func(rule netlink.Rule) bool {
			return rule.Table == route.table && maySelect(rule, vips) && (hasMoved || dependsOnlyOnSource(rule))
		}
		if slices.ContainsFunc(rules, selects) {
			selected = append(selected, route)
		}
	}
	return selected
}

// maySelect reports whether a rule may lead from a VIP to a default route, whatever the client's address.
func maySelect(rule netlink.Rule, vips []netip.Addr) bool {
	switch suppressesDefault := rule.SuppressPrefixlen >= 0; {
	case suppressesDefault:
		return false
	case rule.Invert:
		return true
	case rule.Dst != nil:
		return false
	}
	return rule.Src == nil || slices.ContainsFunc(vips, func(vip netip.Addr) bool { return rule.Src.Contains(vip.AsSlice()) })
}

func dependsOnlyOnSource(rule netlink.Rule) bool {
	byMark := rule.Mark != 0 || rule.Mask != nil
	byInterface := rule.IifName != "" || rule.OifName != ""
	byHeader := rule.Tos != 0 || rule.IPProto != 0 || rule.Sport != nil || rule.Dport != nil
	return !rule.Invert && !byMark && !byInterface && !byHeader && rule.UIDRange == nil
}
