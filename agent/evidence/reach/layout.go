package reach

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxRouters bounds the probes of one network.
const maxRouters = 4

// attachment is one address family of an interface.
type attachment struct {
	iface  string
	family spec.Family
}

// usage is what the instances have on one network.
type usage struct {
	// vips has one VIP of each instance.
	vips map[string]netip.Addr
	// vipCount is the number of VIPs of all instances.
	vipCount int
	// advertisers are the instances that exchange their adverts here.
	advertisers []string
	// gateways are those of the virtual routes, which a backup does not have in its kernel.
	gateways []netip.Addr
	// yields means that some instance moves its VIPs if this network fails.
	yields bool
	// linkMayBeLost is the result of mayLoseLink for some instance.
	linkMayBeLost bool
}

// group is a sync group, or an instance without one.
type group struct {
	instances []string
	networks  []attachment
	yields    bool
}

// layout is what follows from the instances. It is never modified.
type layout struct {
	networks map[attachment]*usage
	groups   map[spec.Subject]*group
	vips     map[netip.Addr]bool
}

func layoutOf(instances map[string]spec.VRRPInstance) *layout {
	l := &layout{networks: map[attachment]*usage{}, groups: map[spec.Subject]*group{}, vips: map[netip.Addr]bool{}}
	for _, name := range slices.Sorted(maps.Keys(instances)) {
		l.add(name, instances[name])
	}

	for _, g := range l.groups {
		hasOwner := slices.ContainsFunc(g.instances, func(name string) bool { return instances[name].Priority == spec.OwnerPriority })
		g.yields = g.yields && !hasOwner

		for _, on := range g.networks {
			l.networks[on].yields = l.networks[on].yields || g.yields
		}
	}
	return l
}

func (l *layout) add(name string, v spec.VRRPInstance) {
	key := spec.GroupKey(name, v)
	if l.groups[key] == nil {
		l.groups[key] = &group{}
	}
	g := l.groups[key]
	g.instances = append(g.instances, name)
	g.yields = g.yields || v.YieldsOn(spec.YieldOnNetwork)

	addresses, routes := v.AddressesOn(), v.Routes()
	for _, iface := range slices.Sorted(maps.Keys(addresses)) {
		for _, vip := range addresses[iface] {
			on := attachment{iface, spec.FamilyOf(vip.Addr())}
			l.addVIP(name, on, vip, routes)
			l.networks[on].linkMayBeLost = l.networks[on].linkMayBeLost || mayLoseLink(v, iface, vip)
			if !slices.Contains(g.networks, on) {
				g.networks = append(g.networks, on)
			}
		}
	}

	if u := l.networks[attachment{v.Interface, v.Family()}]; u != nil {
		u.advertisers = append(u.advertisers, name)
	}
}

func (l *layout) addVIP(instance string, on attachment, vip netip.Prefix, routes []spec.VirtualRoute) {
	if l.networks[on] == nil {
		l.networks[on] = &usage{vips: map[string]netip.Addr{}}
	}
	u := l.networks[on]
	u.vipCount++
	l.vips[vip.Addr().WithZone(on.iface)] = true

	// Several networks may have the same link-local VIP, so any other one identifies this network better.
	if known := u.vips[instance]; !known.IsValid() || known.IsLinkLocalUnicast() {
		u.vips[instance] = vip.Addr()
	}

	for _, r := range routes {
		isHere := r.Via.IsValid() && r.Interface == on.iface
		if r.AnyInterface {
			isHere = vip.Contains(r.Via)
		}
		if isHere && !slices.Contains(u.gateways, r.Via) {
			u.gateways = append(u.gateways, r.Via)
		}
	}
}

// neighbors returns the first distinct addresses that can be probed on a network. A VIP cannot, because it responds only to
// the directors that do not hold it.
func (l *layout) neighbors(on attachment, addresses []netip.Addr, limit int) (all []netip.Addr) {
	for _, a := range addresses {
		a = a.WithZone("")
		usable := a.IsValid() && spec.FamilyOf(a) == on.family && !l.vips[a.WithZone(on.iface)]
		if usable && len(all) < limit && !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	return all
}

// counterpart returns a partner's view of the network, unless it has none or several that match.
func (u *usage) counterpart(partner *spec.Neighborhood) (match spec.AttachedNetwork, found bool) {
	own := slices.Collect(maps.Values(u.vips))
	for _, n := range partner.Networks {
		if !spec.SameVirtualRouter(own, n.VIPs) {
			continue
		}
		if found {
			return spec.AttachedNetwork{}, false
		}
		match, found = n, true
	}
	return match, found
}
