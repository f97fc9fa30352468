package staging

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// accountsFor reports whether the plan announces everything that a write changes about the virtual server.
func (p *Plan) accountsFor(before, after spec.Desired) bool {
	if !p.accountsForService(before, after) {
		return false
	}
	if removesVIP(before, after, p.service) && !p.RemovesVIP {
		return false
	}

	return p.accountsForServers(before.RealServers[p.service], after.RealServers[p.service])
}

// accountsForService reports whether the plan fits the virtual server itself, both before and after a write.
func (p *Plan) accountsForService(before, after spec.Desired) bool {
	was, is := before.VirtualServers[p.service], after.VirtualServers[p.service]
	tag := is.EditTag()
	isPlannedResult := p.result == "" || p.result == tag

	if updated := was.EditTag() != tag; updated {
		return p.UpdatePending(before) && isPlannedResult
	}

	// If a planned update is neither done nor pending, another apply has changed the virtual server since the plan.
	return p.Updates == "" || isPlannedResult || p.UpdatePending(before)
}

// removesVIP reports whether a write takes the address of a virtual server from the director.
func removesVIP(before, after spec.Desired, service string) bool {
	vip := before.VirtualServers[service].Address
	return before.SourceOf(vip) != nil && after.SourceOf(vip) == nil
}

// accountsForServers reports whether the plan expects each change of a real server that can affect traffic.
func (p *Plan) accountsForServers(before, after map[netip.AddrPort]spec.RealServer) bool {
	for _, servers := range []map[netip.AddrPort]spec.RealServer{before, after} {
		for address := range servers {
			if affectsTraffic(before[address], after[address]) && !p.expects(address, after) {
				return false
			}
		}
	}
	return true
}

// affectsTraffic reports whether a server gets another primary weight, or has one and is reached differently. A server that
// does not exist is the zero value.
func affectsTraffic(was, is spec.RealServer) bool {
	if was.PrimaryWeight() != is.PrimaryWeight() {
		return true
	}

	return is.PrimaryWeight() > 0 && !was.SameReach(is)
}

// expects reports whether the plan can leave a server as it is after a write.
func (p *Plan) expects(address netip.AddrPort, after map[netip.AddrPort]spec.RealServer) bool {
	server, exists := after[address]
	weight := server.PrimaryWeight()

	writtenAsPlanned := p.written[address] && p.Weights[address] == weight
	removedAsPlanned := p.removed[address] && !exists
	if writtenAsPlanned || removedAsPlanned {
		return true
	}

	// Servers that the plan could not name explain any other change, except the loss of a server that it keeps.
	losesKeptServer := weight == 0 && p.written[address] && !p.removed[address]
	return p.AddsUnknown && !losesKeptServer
}
