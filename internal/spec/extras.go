package spec

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
)

// ExcludedAddress is an address that moves with a virtual router and is not in its adverts. It may be of any family and
// on any interface.
type ExcludedAddress struct {
	Address   netip.Prefix `json:"address" doc:"address with prefix length, IPv4 or IPv6"`
	Interface string       `json:"interface,omitempty" doc:"network interface for the address; defaults to the instance's"`
	Label     string       `json:"label,omitempty" maxLength:"15" doc:"label that ip and ifconfig show for the address, such as eth0:1; IPv4 only"`
}

// VirtualRoute is a route that a director has while it is active.
type VirtualRoute struct {
	Destination netip.Prefix `json:"destination" doc:"destination network; 0.0.0.0/0 or ::/0 is the default route"`
	Via         netip.Addr   `json:"via,omitzero" doc:"next hop; if omitted, the network is directly connected"`
	OnLink      bool         `json:"onlink,omitzero" doc:"via is on the link, although no address of the interface is in its network"`
	Type        RouteType    `json:"type,omitempty" enum:"blackhole,unreachable,prohibit,throw" required:"false" doc:"instead of a next hop: blackhole drops packets, unreachable and prohibit also notify the sender, and throw continues with the next routing table; if omitted, packets are forwarded"`
	Interface   string       `json:"interface,omitempty" doc:"network interface; defaults to the instance's, or to the one that via is on"`
	Source      netip.Addr   `json:"source,omitzero" doc:"preferred source address, usually a virtual one"`
	Metric      int          `json:"metric,omitempty" minimum:"0" maximum:"4294967295" doc:"lower metrics are preferred; defaults to the kernel's value"`
	Table       int          `json:"table,omitempty" minimum:"0" maximum:"4294967295" doc:"routing table; defaults to the main table"`

	// AnyInterface lets the kernel choose the interface if Via is not on Interface. Only Routes sets it.
	AnyInterface bool `json:"-"`
	// OwnSource makes this a local route to a VIP, by which the host's programs connect from another address of Interface.
	// Only Desired.RunningInstances sets it.
	OwnSource bool `json:"-"`
}

// RouteType is the type of a route that discards packets.
type RouteType string

// The types (rtnetlink(7)).
const (
	RouteBlackhole   RouteType = "blackhole"
	RouteUnreachable RouteType = "unreachable"
	RouteProhibit    RouteType = "prohibit"
	RouteThrow       RouteType = "throw"
)

// RouteTypes lists every RouteType.
func RouteTypes() []string {
	return []string{string(RouteBlackhole), string(RouteUnreachable), string(RouteProhibit), string(RouteThrow)}
}

// MaxAddresses is how many addresses of one family a virtual router may have, excluded ones included. The more
// addresses an interface has, the longer the kernel takes to add one.
const MaxAddresses = 1000

// validateExtras reports what is wrong with excluded addresses and virtual routes.
func (v *VRRPInstance) validateExtras(errs *FieldErrors) {
	taken := map[netip.Addr]bool{}
	for _, p := range v.VirtualAddresses {
		taken[p.Addr()] = true
	}

	for i, x := range v.ExcludedAddresses {
		at := fmt.Sprintf("/excluded_addresses/%d", i)
		if x.Interface != "" {
			errs.interfaceName(at+"/interface", x.Interface)
		}
		if problem := virtualAddress(x.Address); problem != "" {
			errs.add(at+"/address", "%s", problem)
		} else if taken[x.Address.Addr()] {
			errs.add(at+"/address", "%s appears twice among the instance's addresses: remove one", x.Address.Addr())
		}
		taken[x.Address.Addr()] = true
		errs.label(at+"/label", x.Label, x.Address.Addr())
	}

	perFamily := map[Family]int{}
	for a := range taken {
		perFamily[FamilyOf(a)]++
	}
	for family, n := range perFamily {
		if n > MaxAddresses {
			errs.add("/excluded_addresses", "together with the virtual addresses, there are %d %s addresses: "+
				"an instance can have at most %d, so use another instance for the rest", n, family, MaxAddresses)
		}
	}

	v.validateRoutes(errs)
}

func (v *VRRPInstance) validateRoutes(errs *FieldErrors) {
	type key struct {
		destination   netip.Prefix
		metric, table int
	}
	seen := map[key]bool{}

	for i, r := range v.VirtualRoutes {
		at := fmt.Sprintf("/virtual_routes/%d", i)
		switch d := r.Destination; {
		case !d.IsValid():
			errs.add(at+"/destination", "a network is required, such as 198.51.100.0/24")
			continue
		case d.Addr().Is4In6():
			errs.add(at+"/destination", "%s is an IPv4-mapped address: write it as IPv4", d)
		case d != d.Masked():
			errs.add(at+"/destination", "%s has host bits set: write %s", d, d.Masked())
		}

		for name, a := range map[string]netip.Addr{"/via": r.Via, "/source": r.Source} {
			if !a.IsValid() {
				continue
			}
			if problem := unicast(a); problem != "" {
				errs.add(at+name, "%s", problem)
			} else if a.Is4() != r.Destination.Addr().Is4() {
				errs.add(at+name, "%s is not in the address family of %s: use an address of that family", a, r.Destination)
			}
		}

		if r.Interface != "" {
			errs.interfaceName(at+"/interface", r.Interface)
		}
		r.validateRouteType(errs, at)
		errs.within(at+"/metric", r.Metric, 0, math.MaxUint32)
		errs.within(at+"/table", r.Table, 0, math.MaxUint32)

		k := key{r.Destination, r.Metric, r.Table}
		if seen[k] {
			errs.add(at, "%s is listed twice with the same metric and table: remove one", r.Destination)
		}
		seen[k] = true
	}
}

// validateRouteType reports fields that are incompatible with the route's type or with onlink.
func (r VirtualRoute) validateRouteType(errs *FieldErrors, at string) {
	if r.OnLink && !r.Via.IsValid() {
		errs.add(at+"/onlink", "onlink requires a gateway: set via, or remove onlink")
	}
	if r.Type == "" {
		return
	}

	errs.oneOf(at+"/type", string(r.Type), RouteTypes())
	for _, way := range []struct {
		name  string
		given bool
	}{{"via", r.Via.IsValid()}, {"interface", r.Interface != ""}, {"source", r.Source.IsValid()}} {
		if way.given {
			errs.add(at+"/"+way.name, "a route of type %s does not forward packets: remove %s or type", r.Type, way.name)
		}
	}
}

// virtualAddress reports why an address cannot move between directors, or "".
func virtualAddress(p netip.Prefix) string {
	switch problem := unicast(p.Addr()); {
	case problem != "":
		return problem
	case p.Addr().IsLoopback():
		return fmt.Sprintf("%s is a loopback address: it cannot move between directors", p)
	case p.Bits() == 0:
		return fmt.Sprintf("%s has an invalid prefix length: use that of the subnet, or that of a single host", p)
	}
	return ""
}

// interfaceName reports a name that no network interface can have.
func (e *FieldErrors) interfaceName(pointer, name string) {
	if !isInterfaceName(name) {
		e.add(pointer, "%s", notAnInterface(name))
	}
}

// on is the interface that carries the address, in an instance on iface.
func (x ExcludedAddress) on(iface string) string {
	if x.Interface == "" {
		return iface
	}
	return x.Interface
}

// AddressesOn returns all addresses of the instance by the interface that carries them.
func (v *VRRPInstance) AddressesOn() map[string][]netip.Prefix {
	all := map[string][]netip.Prefix{v.Interface: make([]netip.Prefix, 0, len(v.VirtualAddresses))}
	for _, p := range v.VirtualAddresses {
		iface := v.InterfaceOf(p)
		all[iface] = append(all[iface], p)
	}
	for _, x := range v.ExcludedAddresses {
		iface := x.on(v.Interface)
		all[iface] = append(all[iface], x.Address)
	}
	return all
}

// hasOn reports whether an address is one of the instance's. A link-local IPv6 address matches only on the same interface.
func (v *VRRPInstance) hasOn(iface string, a netip.Addr) bool {
	same := func(p netip.Prefix, on string) bool {
		if p.Addr() != a {
			return false
		}
		return on == iface || !linkLocal6(a)
	}
	return slices.ContainsFunc(v.VirtualAddresses, func(p netip.Prefix) bool { return same(p, v.InterfaceOf(p)) }) ||
		slices.ContainsFunc(v.ExcludedAddresses, func(x ExcludedAddress) bool { return same(x.Address, x.on(v.Interface)) })
}

// has reports whether an address is one of the instance's on any interface.
func (v *VRRPInstance) has(a netip.Addr) bool {
	return v.carries(a) || slices.ContainsFunc(v.ExcludedAddresses, func(x ExcludedAddress) bool { return x.Address.Addr() == a })
}

// Routes returns the virtual routes with the interface and table of each. Those with a type have no interface.
func (v *VRRPInstance) Routes() []VirtualRoute {
	routes := make([]VirtualRoute, len(v.VirtualRoutes))
	for i, r := range v.VirtualRoutes {
		if r.Interface == "" && r.Type == "" {
			r.Interface = v.Interface
			r.AnyInterface = r.Via.IsValid() && !r.OnLink && !linkLocal6(r.Via)
		}
		if r.Table == 0 {
			r.Table = mainTable
		}
		routes[i] = r
	}
	return routes
}

// InMainTable reports whether a result of Routes applies without a policy rule.
func (r VirtualRoute) InMainTable() bool { return r.Table == mainTable }

// mainTable is RT_TABLE_MAIN (linux/rtnetlink.h).
const mainTable = 254

// localTable is RT_TABLE_LOCAL.
const localTable = 255

// AcceptsLocalClients reports whether sysctls.accept_local is true.
func (d Desired) AcceptsLocalClients() bool {
	s := d.IPVSSettings
	if s == nil || s.Sysctls == nil {
		return false
	}
	return s.Sysctls.AcceptLocal != nil && *s.Sysctls.AcceptLocal
}

// RunningInstances returns the VRRP instances with the routes that sysctls.accept_local adds. Without them, the kernel may
// choose a VIP as the source of a local connection to it, and a real server that has the VIP would keep the response.
func (d Desired) RunningInstances() map[string]VRRPInstance {
	if !d.AcceptsLocalClients() {
		return d.VRRPInstances
	}

	all := make(map[string]VRRPInstance, len(d.VRRPInstances))
	for name, v := range d.VRRPInstances {
		v.VirtualRoutes = slices.Clone(v.VirtualRoutes)
		for _, vip := range v.VIPs() {
			if vip.Is4() {
				v.VirtualRoutes = append(v.VirtualRoutes, VirtualRoute{Destination: netip.PrefixFrom(vip, 32), Table: localTable, OwnSource: true})
			}
		}
		all[name] = v
	}
	return all
}
