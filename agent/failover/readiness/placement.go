package readiness

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A holder cannot notice a virtual server that is placed only on other directors. A backup that has one requests a review.

// Exclusive reports whether a backup instance has a virtual server whose placement omits some partner.
func Exclusive(d spec.Desired, states map[string]spec.InstanceState, partners spec.Partners) bool {
	others := slices.Collect(maps.Keys(partners))
	for name := range d.VirtualServers {
		if !slices.ContainsFunc(others, d.OwnershipOf(spec.KindVirtualServer, name).Omits) {
			continue
		}

		service := d.VirtualServers[name]
		for instance, v := range d.VRRPInstances {
			if states[instance] != spec.InstanceBackup {
				continue
			}
			if service.Follow == instance || slices.Contains(v.VIPs(), service.Address) {
				return true
			}
		}
	}

	return false
}

// excludedHolders returns the holders that this director demotes, and that a virtual server is not placed on.
func (f facts) excludedHolders() (names []string) {
	for instance := range f.own.VRRPInstances {
		r := f.rank(spec.KindVRRPInstance.Named(instance))
		own, _ := r.Own()
		for _, holder := range r.Holders() {
			if holder.ExcludedUnlike(own) != "" {
				names = append(names, holder.Name)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}
