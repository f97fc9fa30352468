package serving

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PointerTo returns the JSON pointer of a VIP in its instance, or "". It identifies the VIP of a duplicate_address warning.
func PointerTo(v spec.VRRPInstance, vip netip.Addr) string {
	if i := slices.IndexFunc(v.VirtualAddresses, func(p netip.Prefix) bool { return p.Addr() == vip }); i >= 0 {
		return fmt.Sprintf("/virtual_addresses/%d", i)
	}
	if i := slices.IndexFunc(v.ExcludedAddresses, func(x spec.ExcludedAddress) bool { return x.Address.Addr() == vip }); i >= 0 {
		return fmt.Sprintf("/excluded_addresses/%d", i)
	}
	return ""
}

// undisputed returns Unknown if another host has one of some VIPs of an instance, because any client may reach either host.
func undisputed(instance spec.Object[spec.VRRPInstance, spec.VRRPInstanceState], vips ...netip.Addr) spec.Answer {
	for _, w := range instance.WarningDetails {
		for _, vip := range vips {
			if w.Code == spec.WarningDuplicateAddress && w.Pointer == PointerTo(instance.Spec, vip) {
				return unknown(DuplicateAddress, "another host also has "+vip.String())
			}
		}
	}
	return yes()
}

// undisputedService is undisputed for the VIP of a virtual server.
func (j *judge) undisputedService(holder, name string) spec.Answer {
	s := j.Cluster[holder]
	vip := s.VirtualServers[j.nameOn(s, name)].Spec.Address

	for _, instance := range s.VRRPInstances {
		if answer := undisputed(instance, vip); answer.Verdict != spec.VerdictYes {
			return answer.On(holder)
		}
	}
	return yes()
}
