package provider

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// carriesInstance reports whether the director is active in a virtual router.
func carriesInstance(s *spec.Snapshot, name string) bool {
	return s.VRRPInstances[name].Status.State == spec.InstanceActive
}

// carriesService reports whether an instance that is active on the director has the service's address.
func carriesService(s *spec.Snapshot, name string) bool {
	service, ok := s.VirtualServers[name]
	return ok && carriesAddress(s, service.Spec.Address)
}

// carriesAnything reports whether any traffic goes through the director. Settings of the machine affect all of it.
func carriesAnything(s *spec.Snapshot, _ string) bool {
	for _, instance := range s.VRRPInstances {
		if instance.Status.State == spec.InstanceActive {
			return true
		}
	}
	return advertises(s, netip.Addr{})
}

// carriesServer reports whether the real server's service has its traffic on the director.
func carriesServer(s *spec.Snapshot, key string) bool {
	k, err := spec.ParseServerKey(key)
	return err == nil && carriesService(s, k.VirtualServer)
}

func carriesAddress(s *spec.Snapshot, a netip.Addr) bool {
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
