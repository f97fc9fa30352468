package keepalived

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// isOf reports whether an advert belongs to the instance's virtual router.
func (v expectedInstance) isOf(a Advert) bool {
	return a.Interface == v.Interface && a.RouterID == v.VirtualRouterID && spec.FamilyOf(a.Source) == v.Family()
}

func (x *Expected) compareInstances(m Machine) {
	active := false
	for _, v := range x.instances {
		var sent, received []Advert
		for _, a := range m.Adverts {
			switch {
			case !v.isOf(a):
			case a.Sent:
				sent = append(sent, a)
			default:
				received = append(received, a)
			}
		}

		here := x.compareAddresses(v, m)
		x.compareRole(v, m, here, sent, received)
		for _, a := range sent {
			x.compareAdvert(v, a)
		}
		for _, a := range received {
			x.compareAdvert(v, a)
		}
		if here {
			active = true
			x.compareRoutes(v, m)
		}
	}

	x.unexpectedAdverts(m)
	if active || len(x.instances) == 0 {
		x.unexpectedRoutes(m)
	}
}

// location is an address on an interface.
type location struct {
	on string
	netip.Prefix
}

// locations returns where the addresses of an instance are while it is active.
func (v expectedInstance) locations() []location {
	var all []location
	for _, p := range v.VirtualAddresses {
		all = append(all, location{cmp.Or(v.AddressOptions[p].Interface, v.Interface), p})
	}
	for _, e := range v.ExcludedAddresses {
		all = append(all, location{cmp.Or(e.Interface, v.Interface), e.Address})
	}
	return all
}

// statementOf returns the line of an address.
func (m member) statementOf(p netip.Prefix) *statement {
	for _, a := range m.addresses {
		if a.Prefix == p {
			return a.at
		}
	}
	return m.at
}

// compareAddresses reports addresses that are on the wrong interface, or missing while others of the instance are present.
// It returns whether any is on this host.
func (x *Expected) compareAddresses(v expectedInstance, m Machine) (here bool) {
	type found struct {
		location
		on string // "" if not found
		as netip.Prefix
	}

	var all []found
	for _, want := range v.locations() {
		f := found{location: want}
		for on, addresses := range m.Addresses {
			for _, p := range addresses {
				// A virtual MAC is on an interface of its own.
				preferred := f.on == "" || on == want.on
				if p.Addr() == want.Addr() && preferred {
					f.on = on
					f.as = p
					here = true
				}
			}
		}
		all = append(all, f)
	}
	if !here {
		return false
	}

	for _, f := range all {
		at := v.statementOf(f.Prefix)
		switch {
		case f.on == "":
			x.todo(at, "%s is on no interface, and other addresses of the instance are: %s", f.Prefix, reread)
		case f.on != f.location.on && !v.VirtualMAC:
			x.todo(at, "%s is on %s, and an agent puts it on %s", f.Prefix, f.on, f.location.on)
		case f.as != f.Prefix:
			x.todo(at, "%s is present as %s: an agent treats that as the host's own address, and rejects the instance while it is present", f.Prefix, f.as)
		}
	}
	return true
}

// compareRole adds a remark on whether the director is active.
func (x *Expected) compareRole(v expectedInstance, m Machine, here bool, sent, received []Advert) {
	stopped := slices.ContainsFunc(sent, func(a Advert) bool { return a.Priority == 0 })
	mayBeActive := m.Adverts == nil || len(sent) > 0

	switch {
	case len(v.locations()) == 0 && mayBeActive:
	case m.Adverts == nil && here:
	case m.Adverts == nil:
		x.note(v.at, "none of its addresses is here: the director is backup, or the instance is in fault")
	case stopped:
		x.note(v.at, "the director is giving up the active role right now")
	case here && len(received) > 0 && len(sent) > 0:
		x.todo(v.at, "%s also sends adverts: two directors are active", received[0].Source)
	case here && len(received) > 0:
		x.todo(v.at, "its addresses are here, and %s is active: they were added manually, or keepalived exited without removing them", received[0].Source)
	case here && len(sent) == 0:
		x.todo(v.at, "its addresses are here, and no router sends adverts: keepalived exited without removing them, or has another virtual_router_id")
	case len(sent) > 0 && !here:
		x.todo(v.at, "keepalived sends adverts, and none of the addresses is here: another program removed them; an agent restores them")
	case len(received) > 0 && !here:
		x.note(v.at, "the director is backup: %s is active", received[0].Source)
	case !here:
		x.todo(v.at, "no router sends adverts for it, and its addresses are not here: the instance is in fault (keepalived's log says why), or keepalived has not read it")
	}
}

// compareAdvert reports how an advert differs from those that the agent will send.
func (x *Expected) compareAdvert(v expectedInstance, a Advert) {
	if a.Priority == 0 {
		return // priority 0 only signals that the sender is stopping
	}

	who, and := "keepalived sends", "and an agent sends"
	if !a.Sent {
		who = a.Source.String() + " sends"
		and = "and an agent here sends"
	}
	if a.Version != v.Version {
		x.todo(v.at.find("version"), "%s version %d, %s %d: routers drop adverts of another version, and both are active", who, a.Version, and, v.Version)
		return
	}

	if mine := v.AdvertisementInterval.Std(); a.Interval != mine {
		x.todo(v.at.find("advert_int"), "%s an advert every %s, %s one every %s: version 2 drops adverts with another interval", who, a.Interval, and, mine)
	}

	mine := make([]netip.Addr, len(v.VirtualAddresses))
	for i, p := range v.VirtualAddresses {
		mine[i] = p.Addr()
	}
	extra := sets.Difference(a.Addresses, mine)
	missing := sets.Difference(mine, a.Addresses)
	if len(extra)+len(missing) > 0 || len(mine) != len(a.Addresses) {
		x.todo(v.at.find("virtual_ipaddress"), "%s the addresses %s, %s %s: keepalived up to 2.3.2 drops adverts with another list, and both are active",
			who, listed(a.Addresses), and, listed(mine))
	}

	if a.Version == spec.VRRPv2 && a.Password != v.AuthPass {
		x.todo(v.at.find("authentication"), "%s %s, %s %s: routers drop adverts with another one, and both are active",
			who, describePassword(a.Password, v.AuthPass), and, describePassword(v.AuthPass, ""))
	}
	hasFixedChecksum := a.Version == spec.VRRPv3 && a.Source.Is4() && !v.FollowsChecksum()
	if hasFixedChecksum && a.PseudoHeader != (v.ChecksumCompatibility == spec.ChecksumRFC5798) {
		x.todo(v.at.find("v3_checksum_as_v2"), "%s a different checksum than checksum_compatibility = %q selects: keepalived drops adverts with the other checksum", who, v.ChecksumCompatibility)
	}

	if !a.Sent {
		return
	}
	if a.Destination.IsMulticast() == (len(v.UnicastPeers) > 0) {
		x.todo(v.at.find("unicast_peer"), "%s to %s, and in the file it has %d unicast peers: routers that expect the other kind receive no adverts", who, a.Destination, len(v.UnicastPeers))
	}

	switch {
	case a.Priority == v.Priority:
	case v.hasWeightedTracker():
		x.note(v.at.find("priority"), "it is %d right now, because of what the instance tracks", a.Priority)
	default:
		x.todo(v.at.find("priority"), "%s the priority %d, %s %d", who, a.Priority, and, v.Priority)
	}
}

// hasWeightedTracker reports whether a tracker can change the instance's priority.
func (v expectedInstance) hasWeightedTracker() bool {
	for _, tracks := range []map[string]spec.Track{v.TrackScripts, v.TrackInterfaces} {
		for _, t := range tracks {
			if t.Weight != 0 {
				return true
			}
		}
	}
	return false
}

// describePassword describes a password without showing it.
func describePassword(password, other spec.Secret) string {
	switch {
	case password == "":
		return "no password"
	case other != "":
		return "another password"
	}
	return "the file's password"
}

func listed(addresses []netip.Addr) string {
	if len(addresses) == 0 {
		return "none"
	}
	return join(addresses)
}

// unexpectedAdverts reports virtual routers that keepalived runs but the configuration lacks.
func (x *Expected) unexpectedAdverts(m Machine) {
	for _, a := range m.Adverts {
		if !a.Sent || slices.ContainsFunc(x.instances, func(v expectedInstance) bool { return v.isOf(a) }) {
			continue
		}
		statement := ""
		for _, v := range x.of.instances {
			if v.VirtualRouterID == a.RouterID && v.Interface == a.Interface {
				statement = strings.Join(v.at.words, " ")
			}
		}
		x.unexpected("keepalived sends adverts on "+a.Interface+" with the virtual_router_id "+itoa(a.RouterID), statement,
			"no instance of the file has it: keepalived has not read the file since")
	}
}

// normalizeRoute returns a route with all defaults made explicit.
func normalizeRoute(r spec.VirtualRoute, on string) spec.VirtualRoute {
	if r.Type != "" {
		return spec.VirtualRoute{Destination: r.Destination, Type: r.Type, Metric: r.Metric, Table: r.Table}
	}
	r.Interface = cmp.Or(r.Interface, on)
	return r
}

func (x *Expected) compareRoutes(v expectedInstance, m Machine) {
	for i, r := range v.VirtualRoutes {
		want := normalizeRoute(r, v.Interface)
		at := v.at.find("virtual_routes")
		if i < len(v.routes) {
			at = v.routes[i].at
		}
		same := slices.IndexFunc(m.Routes, func(o spec.VirtualRoute) bool { return sameRoute(o, want) })
		switch {
		case same < 0:
			x.todo(at, "the kernel does not have this keepalived route: %s", reread)
		case m.Routes[same] != want:
			x.todo(at, "the kernel has the route %s, and an agent sets %s", shownRoute(m.Routes[same]), shownRoute(want))
		}
	}
}

func shownRoute(r spec.VirtualRoute) string {
	return render(newDefaults().without(fieldsOf(r), object{{"metric", numeral("0")}, {"table", numeral("0")}}))
}

// sameRoute reports whether the kernel considers two routes identical.
func sameRoute(a, b spec.VirtualRoute) bool {
	return a.Destination == b.Destination && a.Metric == b.Metric && a.Table == b.Table
}

// unexpectedRoutes reports routes that keepalived added but no instance declares.
func (x *Expected) unexpectedRoutes(m Machine) {
	for _, r := range m.Routes {
		known := slices.ContainsFunc(x.instances, func(v expectedInstance) bool {
			return slices.ContainsFunc(v.VirtualRoutes, func(o spec.VirtualRoute) bool { return sameRoute(o, r) })
		})
		if !known {
			x.unexpected("keepalived has added the route "+shownRoute(r), "static_routes",
				"it is not in virtual_routes, so no agent adds it: add it to the host's network configuration")
		}
	}
}
