package impact

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// poolMember is a real server of a service. service is the name that the director has now.
type poolMember struct {
	service string
	address netip.AddrPort
	spec    spec.RealServer
}

// membersByHost has the real servers of one director, by their IP address: those of its snapshot, updated by the resources
// that are planned so far. Entries are never removed, because the pools know which servers leave.
type membersByHost map[netip.Addr][]poolMember

func newMembersByHost(s *spec.Snapshot) membersByHost {
	all := membersByHost{}
	for _, service := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		for _, m := range membersOf(service, spec.Specs(s.VirtualServers[service].RealServers)) {
			all[m.address.Addr()] = append(all[m.address.Addr()], m)
		}
	}
	return all
}

func (all membersByHost) set(m poolMember) {
	host := m.address.Addr()
	isSame := func(other poolMember) bool { return other.address == m.address && other.service == m.service }
	all[host] = append(slices.DeleteFunc(all[host], isSame), m)
}

// membersOf returns servers in the order of their addresses. Validation reports an invalid one.
func membersOf(service string, servers map[string]spec.RealServer) (all []poolMember) {
	for _, text := range slices.Sorted(maps.Keys(servers)) {
		if address, err := netip.ParseAddrPort(text); err == nil {
			all = append(all, poolMember{service, address, servers[text]})
		}
	}
	return all
}

// SharedNATServer records some real servers of a service, and warns of the first that another nat service has too. A client may
// use one source port for both services, and neither the server nor IPVS can then tell the two connections apart. Source NAT does
// not help, because IPVS looks a response up by the client's address.
func (p *Plan) SharedNATServer(c Change[spec.RealServerGroup], pointer string) (first spec.Warnings) {
	defer p.touch()()

	name := cluster.NameIn(c.Key)
	for _, director := range slices.Sorted(maps.Keys(c.After)) {
		s, service := c.Snapshots[director], p.presentName(director, name)
		if p.members[director] == nil {
			p.members[director] = newMembersByHost(s)
		}

		servers := c.After[director].Servers
		if c.After[director].Discovery != nil {
			servers = spec.Specs(s.VirtualServers[service].RealServers)
		}

		for _, m := range membersOf(service, servers) {
			p.members[director].set(m)
			if first != nil {
				continue
			}
			if other, isShared := p.sharingService(director, s, m); isShared {
				first = spec.Warnings{sharedServerWarning(name, other, m.address, pointer)}
			}
		}
	}
	return first
}

// sharingService returns the planned name of another service whose connections look like those of m to the server.
func (p *Plan) sharingService(director string, s *spec.Snapshot, m poolMember) (name string, found bool) {
	_, own := p.plannedService(director, s, m.service)
	if m.spec.Method(&own) != spec.NAT {
		return "", false
	}

	for _, other := range p.members[director][m.address.Addr()] {
		portsDiffer := m.address.Port() != other.address.Port() && m.address.Port() != 0 && other.address.Port() != 0
		if portsDiffer || other.service == m.service || p.leaves(director, other) {
			continue
		}

		// A service with the same endpoint is the predecessor of this one.
		name, theirs := p.plannedService(director, s, other.service)
		isRival := other.spec.Method(&theirs) == spec.NAT && theirs.Protocol == own.Protocol && theirs.Endpoint() != own.Endpoint()
		if isRival && own.SharesServerPort(m.address.Port(), &theirs, other.address.Port()) {
			return name, true
		}
	}
	return "", false
}

// plannedService returns the name and the spec that a service has after the plan. The spec is empty if it is not known yet.
func (p *Plan) plannedService(director string, s *spec.Snapshot, presentName string) (string, spec.VirtualServer) {
	name := presentName
	if of := p.pools[poolID{director, presentName}]; of != nil {
		name = cmp.Or(of.plannedName, name)
	}

	proposal := p.state.Proposal(plan.Service(name))
	planned, isPlanned := proposal.On[director].VirtualServers[name]
	switch {
	case !isPlanned:
		return name, s.VirtualServers[presentName].Spec
	case !proposal.Known("protocol", "forwarding_method", "port", "additional_ports"):
		return name, spec.VirtualServer{}
	}
	return name, planned
}

// leaves reports whether the resources that are planned so far remove a server, or its service.
func (p *Plan) leaves(director string, m poolMember) bool {
	of := p.pools[poolID{director, m.service}]
	if of == nil {
		return false
	}

	_, isReleased := of.released[m.address.String()]
	_, isPlanned := of.weights[m.address.String()]
	serverGoes, serviceGoes := isReleased && !isPlanned, of.destroyed && !of.kept
	return serverGoes || serviceGoes
}

func sharedServerWarning(service, other string, server netip.AddrPort, pointer string) spec.Warning {
	return spec.Warning{
		Code: spec.WarningNATServerShared, Object: spec.KindVirtualServer.Named(service), Pointer: pointer,
		Message: fmt.Sprintf("virtual servers %q and %q both forward to %s with nat. Unless this plan changes that, a client that "+
			"uses one source port for both breaks its own connections, as a busy proxy will", service, other, server),
		Fix: `give each service its own port or address on the servers, or use forwarding_method "dr" or "tunnel"`,
	}
}
