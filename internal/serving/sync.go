package serving

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// HasUnsyncedConnections reports whether a virtual server on the VIPs of an instance lacks connection sync on a director. A derived
// sync counts only while it works, because it steps aside where it cannot.
func HasUnsyncedConnections(s *spec.Snapshot, instance string) bool {
	d := s.Desired()
	if d.IPVSSettings != nil && d.IPVSSettings.ConnectionSync != nil {
		return false
	}

	derivesSync := d.DerivesSync()
	return slices.ContainsFunc(balancedOn(d, instance), func(v spec.VirtualServer) bool {
		isSynced := derivesSync(v) && s.DerivedSync.Receives()
		return v.TracksConnections() && !isSynced
	})
}
