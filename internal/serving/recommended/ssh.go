package recommended

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides which VIPs do not lead to the director's SSH server. A wrong decision locks an operator out, so any doubt leaves
// the port open.

// MayUseSSHPort reports whether a virtual server can match TCP port 22.
func MayUseSSHPort(v *spec.VirtualServer) bool {
	includes := func(r spec.PortRange) bool { return r.First <= spec.SSHPort && spec.SSHPort <= r.Last }
	return v.FirewallMark != 0 || v.Protocol == spec.TCP && (v.Port == 0 || slices.ContainsFunc(v.Ports(), includes))
}

// withoutSSH returns the sorted VIPs of an instance that only balance. Those of an owner are its own addresses.
func (g group) withoutSSH(v spec.VRRPInstance) (closed []netip.Addr) {
	if v.AcceptMode != nil || g.isLocal || g.some(isOwner) || g.facts.CannotFilter {
		return nil
	}

	for iface, addresses := range v.AddressesOn() {
		for _, vip := range addresses {
			a := vip.Addr()
			onlyBalances := g.services.addresses.has(a) && !g.services.sshUsers.has(a) && !g.services.marked.has(spec.FamilyOf(a))
			if onlyBalances && !g.mayBeInnerAddress(v, iface, vip) {
				closed = append(closed, a)
			}
		}
	}

	slices.SortFunc(closed, netip.Addr.Compare)
	return closed
}

// mayBeInnerAddress reports whether the hosts behind the directors may have a VIP as their gateway. That is often the only address
// by which they know the directors.
func (g group) mayBeInnerAddress(v spec.VRRPInstance, iface string, vip netip.Prefix) bool {
	isOnSecondNetwork := iface != v.Interface && !slices.Contains(v.VirtualAddresses, vip)
	isInsideOfRouter := vip.Addr().IsPrivate() && g.forwards() && g.spansInterfaces()

	return isOnSecondNetwork || isInsideOfRouter || g.services.hasGatewayUserIn(vip)
}
