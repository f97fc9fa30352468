// Package ipvssettings implements the resource lvs_ipvs_settings.
package ipvssettings

import (
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// NewResource returns the resource lvs_ipvs_settings.
func NewResource() resource.Resource {
	return lifecycle.NewResource(ipvsSettingsKind(), ipvsSettingsSchema, func() *settingsModel { return &settingsModel{} })
}

func ipvsSettingsKind() lifecycle.Kind[spec.IPVSSettings, spec.IPVSSettingsState] {
	k := lifecycle.NewKind(spec.IPVSSettingsKind)
	k.Identity = lifecycle.Singleton("IPVS settings", spec.IPVSSettingsKey)
	k.Suppressible = suppressible
	k.NetImpact = settingsImpact
	k.Rules = conflicts.IPVSSettings
	k.Rollout = planRollout
	return k
}
