package ipvssettings

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Forwarding reports whether the host forwards packets of an address family now, and whether it would with these
// settings. A value that cannot be read counts as enabled.
func (r *Reconciler) Forwarding(family spec.Family, v *spec.IPVSSettings) (now, then bool) {
	f := sysctlIPForward
	if family == spec.IPv6 {
		f = sysctlIPv6Forward
	}
	value, err := r.Machine.Sysctl(f.key())
	now = err != nil || value != 0
	if value, set := requested(v)[f]; set {
		return now, value != 0
	}
	originals, _, _ := readOriginals(r.Ledger, r.Identity) // without them, nothing is restored
	if original, restored := originals[f]; restored {
		return now, original.Value != 0
	}
	return now, now
}
