package recommended

import (
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides which VIPs do not lead to the director's SSH server. A wrong decision locks an operator out, so any doubt leaves
// the port open.

// sshRule is what the virtual servers of a configuration mean for that.
type sshRule struct {
	// balanced has the addresses of virtual servers, and needed those on which one may use the port.
	balanced, needed map[netip.Addr]bool
	// marked has the families with a firewall mark, which may match any port of any VIP.
	marked map[spec.Family]bool
	// gatewayUsers returns the nat servers that route their responses through a VIP.
	gatewayUsers func() []netip.Addr
}

func sshRuleOf(d spec.Desired) sshRule {
	r := sshRule{balanced: map[netip.Addr]bool{}, needed: map[netip.Addr]bool{}, marked: map[spec.Family]bool{}}
	for _, v := range d.VirtualServers {
		if v.FirewallMark != 0 {
			r.marked[v.AddressFamily()] = true
			continue
		}

		r.balanced[v.Address] = true
		r.needed[v.Address] = r.needed[v.Address] || MayUseSSHPort(&v)
	}

	r.gatewayUsers = sync.OnceValue(func() (all []netip.Addr) {
		for name, v := range d.VirtualServers {
			if v.SourceNAT == nil {
				all = append(all, NATServers(d, name)...)
			}
		}
		return all
	})
	return r
}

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
			onlyBalances := g.ssh.balanced[a] && !g.ssh.needed[a] && !g.ssh.marked[spec.FamilyOf(a)]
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

	return isOnSecondNetwork || isInsideOfRouter || slices.ContainsFunc(g.ssh.gatewayUsers(), vip.Contains)
}
