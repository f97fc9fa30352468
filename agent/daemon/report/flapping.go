package report

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// flappingWarnings reports the trackers that fail repeatedly, of the instances that yield on them. Between two failures,
// nothing else would show the problem.
func (r *Reporter) flappingWarnings() (all spec.Warnings) {
	d := r.Running()

	var tracked []string
	for _, v := range d.VRRPInstances {
		if v.YieldsOn(spec.YieldOnService) {
			scripts, _ := d.ProvingTrackersOf(v)
			tracked = append(tracked, scripts...)
		}
	}
	slices.Sort(tracked)

	for _, name := range slices.Compact(tracked) {
		// A demotion counts as a failure too, but a replica has no VIPs to take back.
		if state := r.Checker.ScriptState(name); state.FlappingUntil.IsZero() || state.Standby {
			continue
		}
		all = append(all, spec.Warning{
			Code:    spec.WarningCheckFlapping,
			Object:  spec.KindCheckScript.Named(name),
			Message: fmt.Sprintf("check script %s has failed repeatedly, so this director does not take its VIPs back from a working one yet", name),
			Fix:     "look for crashes or overload in the log of the service; the warning clears at most 8 minutes after the last failure",
		})
	}
	return all
}
