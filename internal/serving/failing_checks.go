package serving

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// failingChecks returns the unit checks that fail. A status lacks their configuration, from which the step is made.
func (c Cluster) failingChecks() (all spec.Warnings) {
	for _, director := range c.names() {
		if c[director] == nil {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(c[director].CheckScripts)) {
			if script := c[director].CheckScripts[name]; script.Status.IsTrouble() && script.Spec.Unit != "" {
				all = append(all, spec.Warning{
					Code: spec.WarningScriptFailing, Object: spec.KindCheckScript.Named(name), Message: script.Status.Reason,
					Director: director, Step: spec.Inspect("", "systemctl status "+script.Spec.Unit),
				})
			}
		}
	}
	return all
}
