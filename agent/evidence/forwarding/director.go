// Package forwarding sends real servers a SYN the way IPVS would, and explains why a client would get no response. A health
// check cannot show that, because it goes from the director's own address to the server's.
//
// The package changes nothing, and must not depend on the running components of the agent: lvs-agent doctor uses it too.
package forwarding

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Director is what the probes need to know about the host that sends them.
type Director struct {
	// Desired has the real servers to probe, their virtual servers and the VRRP instances.
	Desired    spec.Desired
	Interfaces map[string]spec.NetworkInterface
	// Health has the results of the health checks. A server that it lacks is probed like a healthy one.
	Health map[string]spec.VirtualServerStatus
	// Translating means that a service has source NAT, or had it since the boot, although Desired may omit that service.
	Translating bool
}

// ownAddresses maps each of this host's addresses, including VIPs, to its interface.
func (d Director) ownAddresses() map[netip.Addr]string { return spec.InterfacesByAddress(d.Interfaces) }

// isServer reports whether a real server has this address.
func (d Director) isServer(address netip.Addr) bool {
	for key := range d.Desired.RealServers.All() {
		if key.Address.Addr() == address {
			return true
		}
	}
	return false
}
