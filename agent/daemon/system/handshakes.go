package system

import (
	"context"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Handshakes implements relay.Handshakes. It sends the probes of a witness, so the same setting turns it off.
type Handshakes struct{ *System }

// Endpoint prefers a port of the director's own programs to a virtual server.
func (h Handshakes) Endpoint(instance string) (_ netip.AddrPort, found bool) {
	d := h.Running()
	vips := slices.DeleteFunc(slices.Clone(d.VRRPInstances[instance].VIPs()), netip.Addr.IsLinkLocalUnicast)
	if len(vips) == 0 {
		return netip.AddrPort{}, false
	}

	for _, port := range d.ServicePortsOf(instance) {
		if port.Protocol == spec.TCP {
			return netip.AddrPortFrom(vips[0], uint16(port.Port)), true
		}
	}
	for _, service := range d.VirtualServers {
		if service.Protocol == spec.TCP && service.Port != 0 && slices.Contains(vips, service.Address) {
			return netip.AddrPortFrom(service.Address, uint16(service.Port)), true
		}
	}
	return netip.AddrPort{}, false
}

// Probe begins a handshake, which no program sees.
func (h Handshakes) Probe(ctx context.Context, iface string, to netip.AddrPort) spec.HandshakeOutcome {
	if h.Host.Visit == nil || h.Reloaded.Load().NoWitness {
		return spec.HandshakeUnusable
	}

	virtual := map[netip.Addr]bool{}
	for _, v := range h.Running().VRRPInstances {
		for _, vip := range v.VIPs() {
			virtual[vip] = true
		}
	}
	return h.Host.Visit(ctx, vipprobe.Visit{To: to, Interface: iface, Handshakes: 1, Virtual: virtual}).Outcome
}
