package witness

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file judges each VIP by its own ports, so that one that works does not hide one on which nothing listens.

// localPort is an endpoint of the director's own programs, with its evidence.
type localPort struct {
	target
	record
}

// familyPort is a port on all VIPs of one address family.
type familyPort struct {
	ipv6, udp bool
	port      uint16
}

func (p localPort) inFamily() familyPort {
	return familyPort{ipv6: p.endpoint.Addr().Is6(), udp: p.udp, port: p.endpoint.Port()}
}

// isClosedByMistake reports whether a port should be open, and has never been.
func (p localPort) isClosedByMistake(open map[familyPort]bool) bool {
	if p.declared {
		return p.neverOpen
	}

	// The port of a check need not be intended for every VIP. But a program that omits a whole address family is probably bound
	// to the other one's wildcard address. A single refusal may only mean that it is starting.
	own, other := p.inFamily(), p.inFamily()
	other.ipv6 = !own.ipv6
	return p.refusals > 1 && open[other] && !open[own]
}

// noteRefusingVIPs changes the reason in the path of each instance with a VIP whose ports are all closed by mistake.
func noteRefusingVIPs(paths map[spec.Subject]spec.Answer, ports []localPort, d spec.Desired) {
	open := map[familyPort]bool{}
	for _, p := range ports {
		open[p.inFamily()] = open[p.inFamily()] || p.path.Verdict == spec.VerdictYes
	}

	mayServe := map[netip.Addr]bool{}
	for _, p := range ports {
		if !p.isClosedByMistake(open) {
			mayServe[p.endpoint.Addr()] = true
		}
	}

	for _, p := range ports {
		vip, path := p.endpoint.Addr(), paths[p.object]
		isReported := path.Verdict == spec.VerdictNo || path.Reason == spec.ReasonVIPRefuses
		if isReported || mayServe[vip] || belongsToIPVS(d, vip) {
			continue
		}

		path.Reason, path.Detail = spec.ReasonVIPRefuses, p.path.Detail
		paths[p.object] = path
	}
}

func belongsToIPVS(d spec.Desired, vip netip.Addr) bool {
	for _, v := range d.VirtualServers {
		if v.Address == vip || v.SourceAddress() == vip {
			return true
		}
	}
	return false
}
