package ruleset

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// desired translates virtual servers into elements. An update costs time for the changed services only.
type desired struct {
	services map[string]service
	tables   map[spec.Family]*contents
	// catchAll has the services with port 0, whose elements depend on the other services of their address.
	catchAll map[string]bool
	// sourceMarks has the source NAT address of each mark that was handed out.
	sourceMarks map[uint32]netip.Addr
}

type service struct {
	family   spec.Family
	elements []element
	// feature is the attribute that cannot work without the elements, or "".
	feature string
}

// contents is what the table of one family should have.
type contents struct {
	// users counts the services that need each element.
	users map[element]int
	sizes map[list]int
	// pending has the elements that were added (true) or removed since the last write.
	pending map[element]bool
}

func newDesired() *desired {
	d := &desired{
		services:    map[string]service{},
		tables:      map[spec.Family]*contents{},
		catchAll:    map[string]bool{},
		sourceMarks: map[uint32]netip.Addr{},
	}
	for _, f := range families {
		d.tables[f.name] = &contents{users: map[element]int{}, sizes: map[list]int{}, pending: map[element]bool{}}
	}
	return d
}

// update takes over the named services, or all if there are no names.
func (d *desired) update(state spec.Desired, names ...string) {
	if len(names) == 0 {
		names = slices.AppendSeq(slices.Sorted(maps.Keys(state.VirtualServers)), maps.Keys(d.services))
		clear(d.sourceMarks)
	}

	for _, name := range slices.AppendSeq(slices.Clone(names), maps.Keys(d.catchAll)) {
		old := d.services[name]
		for _, e := range old.elements {
			d.tables[old.family].count(e, -1)
		}

		delete(d.services, name)
		delete(d.catchAll, name)
		if _, exists := state.VirtualServers[name]; exists {
			d.add(state, name)
		}
	}
}

func (d *desired) add(state spec.Desired, name string) {
	v := state.VirtualServers[name]
	s := service{family: v.AddressFamily()}
	mark := v.Mark()
	if source := v.SourceAddress(); source.IsValid() {
		if mark == 0 {
			mark = d.markOf(source)
		}
		s.feature = "source_nat"
		s.elements = []element{sourceElement(mark, source)}
	}
	if v.HasAdditionalPorts() {
		s.feature = "additional_ports"
	}

	ports := v.Ports()
	bypassed := hasDirectServers(state, name)
	switch {
	case !bypassed:
	case v.FirewallMark != 0:
		s.elements = append(s.elements, element{list: directMarks, key: markKey(mark)})
	case v.Port == 0:
		d.catchAll[name] = true
		ports = unclaimedPorts(state, &v)
	}

	for _, r := range ports {
		if s.feature != "" {
			s.elements = append(s.elements, portElement(marks, &v, r, markValue(mark)))
		}
		if bypassed {
			s.elements = append(s.elements, portElement(direct, &v, r, ""))
		}
	}

	for _, e := range s.elements {
		d.tables[s.family].count(e, +1)
	}
	d.services[name] = s
}

// markOf returns the mark that selects a source NAT address. It belongs to no IPVS service, so directors may differ.
func (d *desired) markOf(source netip.Addr) uint32 {
	for key := source.String(); ; key += "+" {
		mark := spec.ManagedMark(spec.SourceMarks, key)
		if other, taken := d.sourceMarks[mark]; !taken || other == source {
			d.sourceMarks[mark] = source
			return mark
		}
	}
}

// translates reports whether a service has source NAT.
func (d *desired) translates() bool {
	return slices.ContainsFunc(families, func(f family) bool { return d.tables[f.name].sizes[sourceMap] > 0 })
}

// hasDirectServers reports whether the director sees only the client's half of some connections of a service.
func hasDirectServers(state spec.Desired, name string) bool {
	v := state.VirtualServers[name]
	if v.ForwardingMethod != spec.NAT || v.SourceNAT != nil {
		return v.SourceNAT == nil
	}
	if v.SorryServer != nil && cmp.Or(v.SorryServer.ForwardingMethod, spec.NAT) != spec.NAT {
		return true
	}
	for _, server := range state.RealServers[name] {
		if server.Method(&v) != spec.NAT {
			return true
		}
	}
	return false
}

// unclaimedPorts returns the ports that are left for a service with port 0.
func unclaimedPorts(state spec.Desired, v *spec.VirtualServer) (free []spec.PortRange) {
	var claimed []spec.PortRange
	for _, other := range state.VirtualServers {
		if other.Address == v.Address && other.Protocol == v.Protocol {
			claimed = append(claimed, other.Ports()...)
		}
	}
	slices.SortFunc(claimed, func(a, b spec.PortRange) int { return int(a.First) - int(b.First) })

	rest := spec.AllPorts()
	for _, r := range claimed {
		if r.First > rest.First {
			free = append(free, spec.PortRange{First: rest.First, Last: r.First - 1})
		}
		if r.Last == rest.Last {
			return free
		}
		rest.First = max(rest.First, r.Last+1)
	}
	return append(free, rest)
}

// count adds or removes a user of an element.
func (c *contents) count(e element, users int) {
	had := c.users[e] > 0
	c.users[e] += users
	if c.users[e] == 0 {
		delete(c.users, e)
	}
	has := c.users[e] > 0
	if has == had {
		return
	}

	c.sizes[e.list] += users
	if _, undone := c.pending[e]; undone {
		delete(c.pending, e)
	} else {
		c.pending[e] = has
	}
}
