package serving

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addDefaultRoutes reports the directors that lack a default route that a partner has. It changes no verdict, and so moves
// no VIP: all clients may be on the local network.
func (r *reporter) addDefaultRoutes(c Cluster) {
	for _, name := range c.names() {
		for _, family := range []spec.Family{spec.IPv4, spec.IPv6} {
			switch gap := c.defaultRouteGap(name, family); {
			case gap.partner == "":
			case gap.affectsClients():
				r.ofDirectors = append(r.ofDirectors, gap.problem())
			default:
				r.report.Advice = append(r.report.Advice, gap.advice())
			}
		}
	}
}

// routeGap is a default route that a director lacks. Without a partner that has one, there is nothing to report.
type routeGap struct {
	director, partner string
	family            spec.Family
	route             spec.DefaultRoute
	holdsVIP          bool
}

// defaultRouteGap compares a director with those that share a VIP of the family with it.
func (c Cluster) defaultRouteGap(director string, family spec.Family) routeGap {
	s := c[director]
	if s == nil {
		return routeGap{}
	}
	route, known := s.DefaultRoutes[family]
	if !known || route.State == spec.DefaultRoutePresent {
		return routeGap{}
	}

	gap := routeGap{director: director, family: family, route: route}
	for _, partner := range c.names() {
		if c[partner] == nil || c[partner].DefaultRoutes[family].State != spec.DefaultRoutePresent {
			continue
		}
		for name, instance := range s.VRRPInstances {
			if _, shared := c[partner].VRRPInstances[name]; shared && hasVIPOfFamily(instance.Spec, family) {
				gap.partner = partner
				gap.holdsVIP = gap.holdsVIP || instance.Status.State == spec.InstanceActive
			}
		}
	}
	return gap
}

func hasVIPOfFamily(v spec.VRRPInstance, family spec.Family) bool {
	for _, addresses := range v.AddressesOn() {
		if slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return spec.FamilyOf(p.Addr()) == family }) {
			return true
		}
	}
	return false
}

// affectsClients is false for a host that booted without the route, which may be intended, and while a virtual default route
// carries the responses.
func (g routeGap) affectsClients() bool {
	return g.holdsVIP && g.route.State == spec.DefaultRouteLost && !g.route.Virtual
}

func (g routeGap) problem() spec.Warning {
	w := spec.Warning{
		Code:     spec.WarningDefaultRouteLost,
		Director: g.director,
		Object:   spec.Subject{Name: "director " + g.director},
		Message: fmt.Sprintf("it holds a VIP and has lost its %s default route, while %s has one, so clients behind a router may get no response",
			g.family, g.partner),
	}
	if g.route.NoCarrier {
		w.Message += ": " + cmp.Or(g.route.Interface, "each interface of the route") + " has no carrier"
		return w.InspectWith("check the cable and the switch port", "ip link")
	}
	if !g.route.Via.IsValid() || g.route.Interface == "" {
		return w.InspectWith("restore the route from the host's network configuration", g.family.IPCommand()+" route")
	}

	restore := fmt.Sprintf("%s route add default via %s dev %s", g.family.IPCommand(), g.route.Via, g.route.Interface)
	w.Step = spec.Offer("unless the route was removed on purpose", restore)
	w.Fix = spec.FixByRunning(w.Step.Condition+", run on "+g.director, restore)
	return w
}

func (g routeGap) advice() spec.Warning {
	lacks := "has no"
	if g.route.State == spec.DefaultRouteLost {
		lacks = "has lost its"
	}
	fix := "check the host's network configuration"
	if g.route.NoCarrier {
		fix = "restore the carrier of " + cmp.Or(g.route.Interface, "the route's interfaces")
	}

	return spec.Warning{
		Code:     spec.WarningDefaultRouteDiffers,
		Director: g.director,
		Object:   spec.Subject{Name: "director " + g.director},
		Message:  fmt.Sprintf("it %s %s default route, while %s has one (virtual routes do not count)", lacks, g.family, g.partner),
		Fix:      "if it has to reach clients behind a router, " + fix,
	}
}
