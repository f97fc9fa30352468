package ipvssettings

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type settingsModel struct {
	lifecycle.Defaults[spec.IPVSSettings]
	placement.Model
	lifecycle.MeantModel
	lifecycle.TimeoutsModel
	ConnectionSync     types.Object `tfsdk:"connection_sync"`
	ConnectionTimeouts types.Object `tfsdk:"connection_timeouts"`
	Sysctls            types.Object `tfsdk:"sysctls"`
}

// Key is a constant, because each director has one such object.
func (m *settingsModel) Key() string { return spec.IPVSSettingsKey }

// ToSpec returns the settings for a director, with the interface that it may have of its own.
func (m *settingsModel) ToSpec(director string) spec.IPVSSettings {
	v := spec.IPVSSettings{Timeouts: timeoutsObject.ReadKnown(m.ConnectionTimeouts), Sysctls: sysctlsObject.ReadKnown(m.Sysctls)}

	if s := connectionSyncObject.ReadKnown(m.ConnectionSync); s != nil {
		v.ConnectionSync = &s.ConnectionSync
		if own, ok := s.interfaces[director]; ok {
			v.ConnectionSync.Interface = own
		}
	}
	return v
}

// interfaces returns the interfaces of directors that differ from the common one, by director.
func (m *settingsModel) interfaces() map[string]string {
	return connectionSyncObject.Read(m.ConnectionSync).interfaces
}

// FromSpecs sets the attributes from the values that all directors agree on, and the interfaces of single directors.
func (m *settingsModel) FromSpecs(actual map[string]spec.IPVSSettings) {
	shared := m.ToSpec("")
	own := m.interfaces()
	common := map[string]spec.IPVSSettings{}
	for name, v := range actual {
		if _, has := own[name]; has && v.ConnectionSync != nil && shared.ConnectionSync != nil {
			own[name] = v.ConnectionSync.Interface
			withShared := *v.ConnectionSync
			withShared.Interface = shared.ConnectionSync.Interface
			v.ConnectionSync = &withShared
		}
		common[name] = v
	}

	v := drift.MergeAgreed(shared, common)
	m.ConnectionSync = connectionSyncValue(v.ConnectionSync, own, m.ConnectionSync)
	m.ConnectionTimeouts = timeoutsObject.Value(v.Timeouts, m.ConnectionTimeouts)
	m.Sysctls = sysctlsObject.Value(v.Sysctls, m.Sysctls)
}

// DirectorsToValidate returns any director, and those with an interface of their own.
func (m *settingsModel) DirectorsToValidate() []string {
	return append([]string{""}, slices.Sorted(maps.Keys(m.interfaces()))...)
}

func (m *settingsModel) Validate(director string) spec.FieldErrors {
	v := m.ToSpec(director)
	return v.Validate()
}

// ConfigPointer leads to interfaces for a director that is listed there.
func (m *settingsModel) ConfigPointer(director, pointer string) string {
	if _, own := m.interfaces()[director]; own && pointer == "/connection_sync/interface" {
		return "/connection_sync/interfaces/" + director
	}
	if of, isTimeout := strings.CutPrefix(pointer, "/timeouts/"); isTimeout {
		return "/connection_timeouts/" + of
	}
	return pointer
}

// TargetDirectors also reports unknown directors in interfaces.
func (m *settingsModel) TargetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.Model.TargetDirectors(all)
	if !known {
		return targets, known, errs
	}
	named := slices.Sorted(maps.Keys(m.interfaces()))
	return targets, known, append(errs, placement.UnknownDirectors("/connection_sync/interfaces", named, all)...)
}

// PrepareImport sets the common interface to the one that most directors have.
func (m *settingsModel) PrepareImport(actual map[string]spec.IPVSSettings, _ []string) {
	count := map[string]int{}
	most := ""
	for _, name := range slices.Sorted(maps.Keys(actual)) {
		if s := actual[name].ConnectionSync; s != nil {
			count[s.Interface]++
			if count[s.Interface] > count[most] {
				most = s.Interface
			}
		}
	}
	if most == "" {
		return
	}

	shared := spec.DefaultConnectionSync()
	own := map[string]string{}
	shared.Interface = most
	for name, v := range actual {
		if s := v.ConnectionSync; s != nil && s.Interface != most {
			own[name] = s.Interface
		}
	}
	m.ConnectionSync = connectionSyncValue(&shared, own, m.ConnectionSync)
}

func ipvsSettingsSchema(ctx context.Context) schema.Schema {
	return schema.Schema{
		MarkdownDescription: "Manages host-wide IPVS settings: connection sync, connection timeouts and sysctls. Each " +
			"director has one such object. Omitted settings are not modified. Removing a setting or destroying the " +
			"resource restores the previous value. The exceptions are `ip_forward`, `ipv6_forward` and `conntrack`, which " +
			"stay on until a reboot unless you set them to `false`.",
		Attributes: map[string]schema.Attribute{
			"connection_sync":     connectionSyncAttribute(),
			"connection_timeouts": connectionTimeoutsAttribute(),
			"sysctls":             ipvsSysctlsAttribute(),
			"timeouts":            lifecycle.TimeoutsAttribute(ctx, lifecycle.TimeoutNotes{}),
			"directors":           placement.DirectorsAttribute(),
			"director_status":     placement.StatusAttribute(),
			"meant":               suppressible.Attribute(),
		},
	}
}

// suppressible lists the codes that lvs_ipvs_settings accepts in meant.
var suppressible = lifecycle.Suppressible{
	spec.WarningConnReuseMode: "has no effect, because no warning has this code",
}
