package lineage

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Warnings reports the databases that "superseded" in yield_on cannot protect. Their checks still pass, so nothing else shows it.
// failure is check.Checker.ReplicationFailure.
func Warnings(d spec.Desired, failure func(script string) string) (all spec.Warnings) {
	yields := func(instance string) bool { return d.GroupYieldsOn(d.VRRPInstances[instance], spec.YieldOnSuperseded) }

	for _, script := range slices.Sorted(maps.Keys(d.CheckScripts)) {
		cause := failure(script)
		if cause == "" || !slices.ContainsFunc(Instances(d, script), yields) {
			continue
		}

		all = append(all, spec.Warning{
			Code:    spec.WarningLineageUnreadable,
			Object:  spec.KindCheckScript.Named(script),
			Message: fmt.Sprintf("check script %s cannot read the replication state (%s), so a superseded primary is not recognized", script, cause),
			Fix:     "let its user run INFO in Redis 4 or later, or pg_control_system() in PostgreSQL 10 or later; it retries within 1,024 runs",
		})
	}
	return all
}
