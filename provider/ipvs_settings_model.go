package provider

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type ipvsSettingsModel struct {
	modelDefaults[spec.IPVSSettings]
	placementModel
	meantModel
	ConnectionSync     types.Object   `tfsdk:"connection_sync"`
	ConnectionTimeouts types.Object   `tfsdk:"connection_timeouts"`
	Sysctls            types.Object   `tfsdk:"sysctls"`
	Timeouts           types.Object   `tfsdk:"timeouts"`
	OperationTimeouts  timeouts.Value `tfsdk:"operation_timeouts"`
}

func ipvsSettingsKind() objectKind[spec.IPVSSettings, spec.IPVSSettingsState] {
	return objectKind[spec.IPVSSettings, spec.IPVSSettingsState]{
		specKind: spec.KindIPVSSettings, typeName: "lvs_ipvs_settings", title: "IPVS Settings",
		identity:   byID("IPVS settings", spec.IPVSSettingsKey),
		collection: (*client.Client).IPVSSettings,
		find: func(s *spec.Snapshot, _ string) (spec.IPVSSettings, bool) {
			if s.IPVSSettings == nil {
				return spec.IPVSSettings{}, false
			}
			return s.IPVSSettings.Spec, true
		},
		keys: func(s *spec.Snapshot) []string {
			if s.IPVSSettings == nil {
				return nil
			}
			return []string{spec.IPVSSettingsKey}
		},
		rules:   ipvsSettingsRules,
		rollout: backupsFirst[spec.IPVSSettings](carriesAnything),
	}
}

// key is a constant, because each director has one such object.
func (m *ipvsSettingsModel) key() string { return spec.IPVSSettingsKey }

// toSpec returns the settings for a director, with the interface that it may have of its own.
func (m *ipvsSettingsModel) toSpec(director string) spec.IPVSSettings {
	v := spec.IPVSSettings{ConnectionSync: connectionSyncSpec(m.ConnectionSync),
		Timeouts: ipvsTimeoutsSpec(m.ConnectionTimeouts), Sysctls: ipvsSysctlsSpec(m.Sysctls)}
	if m.hasFormerTimeouts() {
		v.Timeouts = ipvsTimeoutsSpec(m.Timeouts)
	}
	if own, ok := m.interfaces()[director]; ok && v.ConnectionSync != nil {
		v.ConnectionSync.Interface = own
	}
	return v
}

// interfaces returns the interfaces of directors that differ from the common one, by director.
func (m *ipvsSettingsModel) interfaces() map[string]string {
	own := map[string]string{}
	for name, v := range attribute[types.Map](m.ConnectionSync, "interfaces").Elements() {
		own[name] = stringOf(v)
	}
	return own
}

// fromSpecs sets the attributes from the values that all directors agree on, and the interfaces of single directors.
func (m *ipvsSettingsModel) fromSpecs(actual map[string]spec.IPVSSettings) {
	shared := m.toSpec("")
	own := m.interfaces()
	common := map[string]spec.IPVSSettings{}
	for name, v := range actual {
		if _, has := own[name]; has && v.ConnectionSync != nil && shared.ConnectionSync != nil {
			own[name] = v.ConnectionSync.Interface
			of := *v.ConnectionSync
			of.Interface = shared.ConnectionSync.Interface
			v.ConnectionSync = &of
		}
		common[name] = v
	}
	v := mergeAgreed(shared, common)
	m.ConnectionSync = connectionSyncValue(v.ConnectionSync, own, m.ConnectionSync)
	if m.hasFormerTimeouts() {
		m.Timeouts = formerTimeoutsValue(v.Timeouts, m.Timeouts)
	} else {
		m.ConnectionTimeouts = ipvsTimeoutsValue(v.Timeouts)
	}
	m.Sysctls = ipvsSysctlsValue(v.Sysctls)
}

// hasFormerTimeouts reports whether timeouts has the kernel's timeouts, as it had before connection_timeouts did. Without
// any value it is of that kind, too.
func (m *ipvsSettingsModel) hasFormerTimeouts() bool {
	given := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			v := m.Timeouts.Attributes()[name]
			return v != nil && !v.IsNull()
		})
	}
	return !m.Timeouts.IsNull() && !m.Timeouts.IsUnknown() &&
		(given("tcp", "tcp_fin", "udp") || !given("create", "update", "delete"))
}

// operationTimeouts returns timeouts, or operation_timeouts, which is its former name.
func (m *ipvsSettingsModel) operationTimeouts() (timeouts.Value, string) {
	if !m.OperationTimeouts.IsNull() {
		return m.OperationTimeouts, "operation_timeouts"
	}
	return timeouts.Value{Object: m.Timeouts}, "timeouts"
}

// directorsToValidate returns any director, and those with an interface of their own.
func (m *ipvsSettingsModel) directorsToValidate() []string {
	return append([]string{""}, slices.Sorted(maps.Keys(m.interfaces()))...)
}

func (m *ipvsSettingsModel) validate(director string) spec.FieldErrors {
	v := m.toSpec(director)
	return v.Validate()
}

// configWarnings reports a setting that another one takes the effect from (ip_vs_in in the kernel's ip_vs_core.c).
func (m *ipvsSettingsModel) configWarnings() spec.FieldErrors {
	v := ipvsSysctlsSpec(m.Sysctls)
	if m.isMeant(meantConnReuseMode) || v == nil || v.ConnReuseMode == nil || *v.ConnReuseMode != 0 || v.ExpireNodestConn == nil || !*v.ExpireNodestConn {
		return nil
	}
	return spec.FieldErrors{{Pointer: "/sysctls", Detail: "sysctls.conn_reuse_mode = 0 keeps a client that uses its " +
		"port again with a real server of weight 0, whatever expire_nodest_conn says: use 1, the kernel's own." + howToAnswer(meantConnReuseMode)}}
}

// configPointer leads to interfaces for a director that is listed there.
func (m *ipvsSettingsModel) configPointer(director, pointer string) string {
	if _, own := m.interfaces()[director]; own && pointer == "/connection_sync/interface" {
		return "/connection_sync/interfaces/" + director
	}
	if of, isTimeout := strings.CutPrefix(pointer, "/timeouts/"); isTimeout && !m.hasFormerTimeouts() {
		return "/connection_timeouts/" + of
	}
	return pointer
}

// targetDirectors also reports unknown directors in interfaces.
func (m *ipvsSettingsModel) targetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.placementModel.targetDirectors(all)
	if !known {
		return targets, known, errs
	}
	named := slices.Sorted(maps.Keys(m.interfaces()))
	return targets, known, append(errs, unknownDirectors("/connection_sync/interfaces", named, all)...)
}

// prepareImport sets the common interface to the one that most directors have.
func (m *ipvsSettingsModel) prepareImport(actual map[string]spec.IPVSSettings, _ []string) {
	count, most := map[string]int{}, ""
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
	shared, own := spec.DefaultConnectionSync(), map[string]string{}
	shared.Interface = most
	for name, v := range actual {
		if s := v.ConnectionSync; s != nil && s.Interface != most {
			own[name] = s.Interface
		}
	}
	m.ConnectionSync = connectionSyncValue(&shared, own, m.ConnectionSync)
}

var connectionSyncType = nestedType(connectionSyncAttribute)

// connectionSyncSpec reads the attribute; nil if it is null or unknown.
func connectionSyncSpec(o types.Object) *spec.ConnectionSync {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	v := spec.DefaultConnectionSync()
	v.Interface = attribute[types.String](o, "interface").ValueString()
	v.Follow = attribute[types.String](o, "follow").ValueString()
	v.SyncID = intOr(attribute[types.Int64](o, "sync_id"), v.SyncID)
	if group := attribute[iptypes.IPAddress](o, "group"); !group.IsNull() && !group.IsUnknown() {
		v.Group = parseAddress(group)
	}
	v.Port = intOr(attribute[types.Int64](o, "port"), v.Port)
	v.TTL = intOr(attribute[types.Int64](o, "ttl"), v.TTL)
	v.Refresh = optionalDuration(o, "refresh")
	v.MaxLength = intOr(attribute[types.Int64](o, "max_length"), 0)
	return &v
}

// connectionSyncValue returns the attribute, with the interfaces of single directors. Without any, interfaces is null,
// or an empty map if prior has one.
func connectionSyncValue(v *spec.ConnectionSync, own map[string]string, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(connectionSyncType().AttrTypes)
	}
	interfaces := types.MapNull(types.StringType)
	if len(own) > 0 || !attribute[types.Map](prior, "interfaces").IsNull() && !prior.IsNull() {
		values := map[string]attr.Value{}
		for name, iface := range own {
			values[name] = types.StringValue(iface)
		}
		interfaces = types.MapValueMust(types.StringType, values)
	}
	return types.ObjectValueMust(connectionSyncType().AttrTypes, map[string]attr.Value{
		"interface":  types.StringValue(v.Interface),
		"interfaces": interfaces,
		"follow":     stringValue(v.Follow, prior, "follow"),
		"sync_id":    types.Int64Value(int64(v.SyncID)),
		"group":      iptypes.NewIPAddressValue(v.Group.String()),
		"port":       types.Int64Value(int64(v.Port)),
		"ttl":        types.Int64Value(int64(v.TTL)),
		"refresh":    durationPointerValue(v.Refresh),
		"max_length": intOrNull(v.MaxLength, attribute[types.Int64](prior, "max_length")),
	})
}

var ipvsTimeoutsType = nestedType(connectionTimeoutsAttribute)

// ipvsTimeoutsSpec reads the attribute; nil if it is null or unknown.
func ipvsTimeoutsSpec(o types.Object) *spec.IPVSTimeouts {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	return &spec.IPVSTimeouts{
		TCP: optionalDuration(o, "tcp"), TCPFin: optionalDuration(o, "tcp_fin"), UDP: optionalDuration(o, "udp"),
	}
}

// optionalDuration reads a duration of an object; nil if it is null, unknown or invalid, which its type reports.
func optionalDuration(o types.Object, name string) *spec.Duration {
	const none = spec.Duration(-1)
	d := durationOr(attribute[timetypes.GoDuration](o, name), none, none)
	if d == none {
		return nil
	}
	return &d
}

func ipvsTimeoutsValue(v *spec.IPVSTimeouts) types.Object {
	if v == nil {
		return types.ObjectNull(ipvsTimeoutsType().AttrTypes)
	}
	return types.ObjectValueMust(ipvsTimeoutsType().AttrTypes, ipvsTimeoutsValues(*v))
}

func ipvsTimeoutsValues(v spec.IPVSTimeouts) map[string]attr.Value {
	return map[string]attr.Value{
		"tcp": durationPointerValue(v.TCP), "tcp_fin": durationPointerValue(v.TCPFin),
		"udp": durationPointerValue(v.UDP),
	}
}

// formerTimeoutsValue returns timeouts with those of the kernel. The others stay as they are.
func formerTimeoutsValue(v *spec.IPVSTimeouts, prior types.Object) types.Object {
	values := maps.Clone(prior.Attributes())
	if v == nil {
		v = &spec.IPVSTimeouts{}
	}
	maps.Copy(values, ipvsTimeoutsValues(*v))
	return types.ObjectValueMust(prior.AttributeTypes(context.Background()), values)
}

var ipvsSysctlsType = nestedType(ipvsSysctlsAttribute)

// ipvsSysctlsSpec reads the attribute; nil if it is null or unknown.
func ipvsSysctlsSpec(o types.Object) *spec.IPVSSysctls {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	on := func(name string) *bool { return attribute[types.Bool](o, name).ValueBoolPointer() }
	v := spec.IPVSSysctls{
		ExpireNodestConn: on("expire_nodest_conn"), ExpireQuiescentTemplate: on("expire_quiescent_template"),
		SloppyTCP: on("sloppy_tcp"), Conntrack: on("conntrack"), IPForward: on("ip_forward"),
		IPv6Forward: on("ipv6_forward"), ScheduleICMP: on("schedule_icmp"),
	}
	if mode := attribute[types.Int64](o, "conn_reuse_mode"); !mode.IsNull() && !mode.IsUnknown() {
		v.ConnReuseMode = new(int(mode.ValueInt64()))
	}
	return &v
}

func ipvsSysctlsValue(v *spec.IPVSSysctls) types.Object {
	if v == nil {
		return types.ObjectNull(ipvsSysctlsType().AttrTypes)
	}
	mode := types.Int64Null()
	if v.ConnReuseMode != nil {
		mode = types.Int64Value(int64(*v.ConnReuseMode))
	}
	return types.ObjectValueMust(ipvsSysctlsType().AttrTypes, map[string]attr.Value{
		"expire_nodest_conn":        types.BoolPointerValue(v.ExpireNodestConn),
		"expire_quiescent_template": types.BoolPointerValue(v.ExpireQuiescentTemplate),
		"conn_reuse_mode":           mode,
		"sloppy_tcp":                types.BoolPointerValue(v.SloppyTCP),
		"schedule_icmp":             types.BoolPointerValue(v.ScheduleICMP),
		"conntrack":                 types.BoolPointerValue(v.Conntrack),
		"ip_forward":                types.BoolPointerValue(v.IPForward),
		"ipv6_forward":              types.BoolPointerValue(v.IPv6Forward),
	})
}
