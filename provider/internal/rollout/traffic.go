package rollout

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// advertises reports whether routers send a director connections to an address; any address if a is not valid.
func advertises(s *spec.Snapshot, a netip.Addr) bool {
	for _, v := range s.AnycastAddresses {
		if v.Status.State.Serves() && (!a.IsValid() || slices.Contains(v.Spec.Addresses, a)) {
			return true
		}
	}
	return false
}

// CarriesAnything reports whether any traffic goes through the director. Settings of the machine affect all of it.
func CarriesAnything(s *spec.Snapshot, _ string) bool {
	for _, instance := range s.VRRPInstances {
		if instance.Status.State == spec.InstanceActive {
			return true
		}
	}
	return advertises(s, netip.Addr{})
}

// CarriesAddress reports whether the director holds or announces a VIP.
func CarriesAddress(s *spec.Snapshot, a netip.Addr) bool {
	if a.IsValid() && advertises(s, a) {
		return true
	}
	for _, instance := range s.VRRPInstances {
		if instance.Status.State != spec.InstanceActive {
			continue
		}
		for _, addresses := range instance.Spec.AddressesOn() {
			if slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Addr() == a }) {
				return true
			}
		}
	}
	return false
}

// TrafficTest reports whether the traffic of an object goes through a director.
type TrafficTest func(s *spec.Snapshot, key string) bool
