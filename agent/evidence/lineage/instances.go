package lineage

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Instances returns the VRRP instances whose VIPs follow the primary that a check script selects, in any order.
func Instances(d spec.Desired, script string) (names []string) {
	for name, v := range d.VRRPInstances {
		if tracksPrimary(d, v, script) {
			names = append(names, name)
		}
	}
	return names
}

func tracksPrimary(d spec.Desired, v spec.VRRPInstance, name string) bool {
	if track, tracks := v.TrackScripts[name]; !tracks || track.Inverse {
		return false
	}

	// A deleted script keeps its last result while an instance tracks it, so it keeps its verdict too.
	script, exists := d.CheckScripts[name]
	return !exists || script.SelectsPrimary()
}
