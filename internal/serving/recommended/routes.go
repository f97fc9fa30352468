package recommended

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// otherTableMetric makes a route in another table lose a tie, because its policy rule may not apply to the servers.
const otherTableMetric = 1<<31 - 1

// HostRoutes looks up the routes that a director has now.
type HostRoutes interface {
	// InterfaceTo returns the interface of the route to a server, or "" if there is none or the server is this host.
	InterfaceTo(server netip.Addr) string
	// RouteRank returns the prefix length and the metric of that route.
	RouteRank(server netip.Addr) (bits, metric int)
}

// Routes finds the interfaces that lead to a server. A backup lacks the routes that come with the active role, so those of the
// configuration compete with the host's, as they will in the kernel.
type Routes struct {
	host HostRoutes
	// virtual has the networks of the VIPs, and the virtual routes. lengths has their prefix lengths, the longest first.
	virtual map[netip.Prefix][]route
	lengths []int
	// twins pairs an interface with its virtual MACs. Packets to those arrive on their macvlans, and all others on the parent.
	twins map[string][]string
}

type route struct {
	iface        string
	bits, metric int
}

// compareRoutes sorts the route that the kernel prefers first.
func compareRoutes(a, b route) int {
	return cmp.Or(cmp.Compare(b.bits, a.bits), cmp.Compare(a.metric, b.metric))
}

// RoutesOf returns the routes of a director with a configuration.
func RoutesOf(d spec.Desired, host HostRoutes) Routes {
	r := Routes{host: host, virtual: map[netip.Prefix][]route{}, twins: map[string][]string{}}

	var virtualRoutes []spec.VirtualRoute
	for _, v := range d.VRRPInstances {
		for iface, addresses := range v.AddressesOn() {
			for _, network := range addresses {
				r.add(network, iface, 0)
			}
		}
		if l, has := v.VirtualLink(); has {
			r.twins[l.Parent] = append(r.twins[l.Parent], l.Name)
			r.twins[l.Name] = []string{l.Parent}
		}
		virtualRoutes = append(virtualRoutes, v.Routes()...)
	}

	// A next hop is on an attached network, so it is looked up before any virtual route is known.
	for i, v := range virtualRoutes {
		if !v.AnyInterface {
			continue
		}
		if attached := r.Toward(v.Via); len(attached) > 0 {
			virtualRoutes[i].Interface = attached[0]
		}
	}

	for _, v := range virtualRoutes {
		if !v.InMainTable() {
			v.Metric = otherTableMetric
		}
		if v.Interface != "" {
			r.add(v.Destination, v.Interface, v.Metric)
		}
	}
	return r
}

func (r *Routes) add(network netip.Prefix, iface string, metric int) {
	network = network.Masked()
	if added := (route{iface, network.Bits(), metric}); !slices.Contains(r.virtual[network], added) {
		r.virtual[network] = append(r.virtual[network], added)
	}

	longestFirst := func(a, b int) int { return cmp.Compare(b, a) }
	if i, known := slices.BinarySearchFunc(r.lengths, network.Bits(), longestFirst); !known {
		r.lengths = slices.Insert(r.lengths, i, network.Bits())
	}
}

// Toward returns the interfaces on which the responses of a server arrive, or will once the director is active.
func (r Routes) Toward(server netip.Addr) []string {
	candidates := r.virtualTo(server)

	if iface := r.host.InterfaceTo(server); iface != "" {
		// The rank costs a system call, and only matters if the routes disagree.
		own := route{iface: iface}
		if slices.ContainsFunc(candidates, func(c route) bool { return c.iface != iface }) {
			own.bits, own.metric = r.host.RouteRank(server)
		}
		candidates = append(candidates, own)
	}
	if len(candidates) == 0 {
		return nil
	}

	best := slices.MinFunc(candidates, compareRoutes)
	return r.interfacesOf(slices.DeleteFunc(candidates, func(c route) bool { return compareRoutes(c, best) != 0 }))
}

// Bypassed returns the interfaces that have a virtual route to some of these servers, but lead to none, because other routes win.
func (r Routes) Bypassed(servers []netip.Addr) []string {
	isUsed := map[string]bool{}
	var routed []route
	for _, server := range servers {
		routed = append(routed, r.virtualTo(server)...)
		for _, iface := range r.Toward(server) {
			isUsed[iface] = true
		}
	}

	return slices.DeleteFunc(r.interfacesOf(routed), func(iface string) bool { return isUsed[iface] })
}

func (r Routes) virtualTo(server netip.Addr) (all []route) {
	for _, bits := range r.lengths {
		// A length of the other address family has no prefix.
		if network, err := server.Prefix(bits); err == nil {
			all = append(all, r.virtual[network]...)
		}
	}
	return all
}

func (r Routes) interfacesOf(routes []route) (all []string) {
	for _, route := range routes {
		all = append(append(all, route.iface), r.twins[route.iface]...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
