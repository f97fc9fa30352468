package doctor

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// configuredSysctls returns the sysctls of lvs_ipvs_settings, which are all unset without that resource.
func (d *Director) configuredSysctls() spec.IPVSSysctls {
	if v := d.Desired.IPVSSettings; v != nil && v.Sysctls != nil {
		return *v.Sysctls
	}
	return spec.IPVSSysctls{}
}

func isOn(setting *bool) bool { return setting != nil && *setting }

// asDrift rewrites the warning about a sysctl that is off, for a configuration that already enables it.
func (d *Director) asDrift(w spec.Warning, attribute string) spec.Warning {
	w.Message += "; this is drift from " + attribute + " = true in lvs_ipvs_settings"
	w.Fix = d.driftFix()
	return w
}

// driftFix does not advise sysctl -w, because the agent may have a reason to hold back, such as a default route that
// forwarding would remove.
func (d *Director) driftFix() string {
	if reason := d.Status.IPVSSettings.Reason; reason != "" {
		return "fix what the agent reports about its settings: " + reason
	}
	return `find the program that resets it, such as sysctl --system. The agent restores it within resync_interval, unless drift_policy is "report"`
}
