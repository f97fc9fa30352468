package spec

import (
	"fmt"
	"net/netip"
)

// PrefixWarnings reports a VIP whose subnet encloses that of the host's own address on the same interface. The active
// director would look for routed clients on the local network. subnets returns the host's own addresses on an interface.
func (v *VRRPInstance) PrefixWarnings(subnets func(iface string) []netip.Prefix) Warnings {
	for i, vip := range v.VirtualAddresses {
		var enclosed netip.Prefix
		for _, own := range subnets(v.InterfaceOf(vip)) {
			// The host already treats the VIP's whole subnet as local, so the VIP changes no route.
			if own.Bits() <= vip.Bits() && own.Contains(vip.Addr()) {
				enclosed = netip.Prefix{}
				break
			}
			if own.Contains(vip.Addr()) && !own.IsSingleIP() {
				enclosed = own
			}
		}

		if enclosed.IsValid() {
			return Warnings{{
				Code: WarningPrefixTooShort, Pointer: fmt.Sprintf("/virtual_addresses/%d", i),
				Message: fmt.Sprintf("%s has a shorter prefix than the host's own %s, "+
					"so the active director cannot reach routed hosts in %s", vip, enclosed, vip.Masked()),
				Fix: fmt.Sprintf("write %s", netip.PrefixFrom(vip.Addr(), enclosed.Bits())),
			}}
		}
	}
	return nil
}
