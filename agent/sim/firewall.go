package sim

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
)

// Firewall shows the agent the director's rules. They drop no simulated packet, so a test injects the matching fault.
func (h *host) Firewall() *flows.Watch {
	return &flows.Watch{Rules: h.director.rules.Load, Host: func() (flows.Director, error) {
		interfaces, err := h.Interfaces()
		return flows.Director{Interfaces: interfaces, Routes: lanRoutes{h.address()}}, err
	}}
}

// lanRoutes implements flows.Routes for a host that reaches everything through eth0.
type lanRoutes struct{ own netip.Addr }

func (r lanRoutes) To(a netip.Addr) (string, netip.Addr, bool) { return "eth0", r.own, a != r.own }
func (lanRoutes) Gateways(netip.Addr) []string                 { return []string{"eth0"} }
func (lanRoutes) InVRF(string) bool                            { return false }
func (lanRoutes) ReceivesNoTraffic(iface string) bool          { return iface == "lo" }
