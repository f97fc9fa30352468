package ipvs

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// realServerWarnings says that a real server is in maintenance.
func realServerWarnings(s *spec.Snapshot, key string) []lifecycle.ReadWarning {
	k, err := spec.ParseServerKey(key)
	if err != nil {
		return nil
	}
	server := s.VirtualServers[k.VirtualServer].RealServers[k.Address.String()]
	if !inMaintenance(server.Status) {
		return nil
	}
	return []lifecycle.ReadWarning{{Text: maintenanceText(s, k.VirtualServer, k.Address.String())}}
}

// realServerGroupWarnings says which servers of a group are in maintenance.
func realServerGroupWarnings(s *spec.Snapshot, service string) (all []lifecycle.ReadWarning) {
	servers := s.VirtualServers[service].RealServers
	for _, address := range slices.Sorted(maps.Keys(servers)) {
		if inMaintenance(servers[address].Status) {
			all = append(all, lifecycle.ReadWarning{Text: maintenanceText(s, service, address)})
		}
	}
	return all
}

func inMaintenance(s spec.RealServerState) bool {
	return s.Drain != nil && s.Drain.Kind == spec.DrainMaintenance
}

func maintenanceText(s *spec.Snapshot, service, address string) string {
	v := s.VirtualServers[service].Spec
	return fmt.Sprintf("%s is in maintenance and gets no new connections%s: lvs-agent drain --undo %s %s ends that.",
		address, v.StillComing(), service, address)
}

// virtualServerWarnings says what a director warns of, and that no VRRP instance has the address of a service.
func virtualServerWarnings(s *spec.Snapshot, name string) (all []lifecycle.ReadWarning) {
	for _, warning := range s.VirtualServers[name].Warnings {
		all = append(all, lifecycle.ReadWarning{Text: warning.Detail + "."})
	}
	if lost := addressWarning(s, name); lost != "" {
		all = append(all, lifecycle.ReadWarning{Text: lost, Answer: lifecycle.MeantAddressAbsent})
	}
	return all
}

// addressWarning says that no VRRP instance has the address of a service. A director without any instance gets its
// traffic in another way, and so does one with an instance without addresses, whose hooks move them.
func addressWarning(s *spec.Snapshot, name string) string {
	address := s.VirtualServers[name].Spec.Address
	if len(s.VRRPInstances) == 0 || !address.IsValid() || isAnycast(s, address) {
		return ""
	}
	for _, instance := range s.VRRPInstances {
		if len(instance.Spec.VirtualAddresses) == 0 {
			return ""
		}
		for _, prefixes := range instance.Spec.AddressesOn() {
			if slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Addr() == address }) {
				return ""
			}
		}
	}
	return fmt.Sprintf("no VRRP instance has the address %s: unless it comes to the director in another way, nobody "+
		"reaches the service.", address)
}

// isAnycast reports whether an address belongs to an anycast address of the director.
func isAnycast(s *spec.Snapshot, a netip.Addr) bool {
	for _, v := range s.AnycastAddresses {
		if slices.Contains(v.Spec.Addresses, a) {
			return true
		}
	}
	return false
}
