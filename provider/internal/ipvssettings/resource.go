// Package ipvssettings implements the resource lvs_ipvs_settings.
package ipvssettings

import (
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// NewResource returns the resource lvs_ipvs_settings.
func NewResource() resource.Resource {
	return lifecycle.NewResource(ipvsSettingsKind(), ipvsSettingsSchema, func() *settingsModel { return &settingsModel{} })
}

func ipvsSettingsKind() lifecycle.Kind[spec.IPVSSettings, spec.IPVSSettingsState] {
	return lifecycle.Kind[spec.IPVSSettings, spec.IPVSSettingsState]{
		SpecKind: spec.KindIPVSSettings, TypeName: "lvs_ipvs_settings", Title: "IPVS Settings",
		Identity:   lifecycle.Singleton("IPVS settings", spec.IPVSSettingsKey),
		Collection: (*client.Client).IPVSSettings,
		Find: func(s *spec.Snapshot, _ string) (spec.IPVSSettings, bool) {
			if s.IPVSSettings == nil {
				return spec.IPVSSettings{}, false
			}
			return s.IPVSSettings.Spec, true
		},
		Keys: func(s *spec.Snapshot) []string {
			if s.IPVSSettings == nil {
				return nil
			}
			return []string{spec.IPVSSettingsKey}
		},
		Suppressible: suppressible,
		Rules:        conflicts.IPVSSettings,
		Rollout:      rollout.BackupsFirst[spec.IPVSSettings](rollout.CarriesAnything),
	}
}
