package ipvssettings

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/objectvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// hasFormerTimeouts reports whether timeouts has the kernel's timeouts, as it had before connection_timeouts did. Without
// any value it is of that kind, too.
func (m *settingsModel) hasFormerTimeouts() bool {
	given := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			v := m.Timeouts.Attributes()[name]
			return v != nil && !v.IsNull()
		})
	}
	return !m.Timeouts.IsNull() && !m.Timeouts.IsUnknown() &&
		(given("tcp", "tcp_fin", "udp") || !given("create", "update", "delete"))
}

// OperationTimeouts returns timeouts, or operation_timeouts, which is its former name.
func (m *settingsModel) OperationTimeouts() (timeouts.Value, string) {
	if !m.FormerOperationTimeouts.IsNull() {
		return m.FormerOperationTimeouts, "operation_timeouts"
	}
	return timeouts.Value{Object: m.Timeouts}, "timeouts"
}

var ipvsTimeoutsType = attribute.NestedType(connectionTimeoutsAttribute)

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
	d := attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, name), none, none)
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
		"tcp": attribute.DurationPointerValue(v.TCP), "tcp_fin": attribute.DurationPointerValue(v.TCPFin),
		"udp": attribute.DurationPointerValue(v.UDP),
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

func connectionTimeoutsAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: "Idle timeouts of IPVS connections: `1s` to `576h`, in whole seconds.",
		Attributes: map[string]schema.Attribute{
			"tcp":     attribute.OptionalDuration("Timeout of an established TCP connection. The kernel default is `15m`."),
			"tcp_fin": attribute.OptionalDuration("Timeout of a TCP connection after a FIN. The kernel default is `2m`."),
			"udp":     attribute.OptionalDuration("Timeout of a UDP flow. The kernel default is `5m`."),
		},
	}
}

// ipvsSettingsTimeoutsAttribute is the usual timeouts, which take the kernel's as well: these had no name of their own
// before.
func ipvsSettingsTimeoutsAttribute(ctx context.Context) schema.Attribute {
	attributes := map[string]schema.Attribute{}
	for _, name := range []string{"tcp", "tcp_fin", "udp"} {
		attributes[name] = schema.StringAttribute{
			CustomType:          timetypes.GoDurationType{},
			Optional:            true,
			PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualDuration()},
			Validators:          []validator.String{stringvalidator.ConflictsWith(path.MatchRoot("connection_timeouts"))},
			MarkdownDescription: attribute.FormerName("connection_timeouts." + name),
		}
	}
	usual := operationTimeoutsAttribute(ctx)
	maps.Copy(attributes, usual.Attributes)
	return schema.SingleNestedAttribute{Optional: true, Attributes: attributes}
}

func formerOperationTimeoutsAttribute(ctx context.Context) schema.Attribute {
	former := operationTimeoutsAttribute(ctx)
	former.MarkdownDescription = attribute.FormerName("timeouts")
	former.Validators = []validator.Object{objectvalidator.ConflictsWith(
		path.MatchRoot("timeouts").AtName("create"), path.MatchRoot("timeouts").AtName("update"),
		path.MatchRoot("timeouts").AtName("delete"))}
	return former
}

func operationTimeoutsAttribute(ctx context.Context) schema.SingleNestedAttribute {
	of, _ := timeouts.Attributes(ctx, timeouts.Opts{
		Create: true, Update: true, Delete: true,
		CreateDescription: "How long to wait for the directors to apply the settings" + lifecycle.TimeoutDefaultText + " " +
			"On timeout, the previous values are restored.",
		UpdateDescription: "How long to wait for the directors to update the settings" + lifecycle.TimeoutDefaultText + " " +
			"On timeout, the state records the progress and the next apply continues.",
		DeleteDescription: "How long to wait for the directors to restore the previous values" + lifecycle.TimeoutDefaultText + " " +
			"On timeout, the destroy fails and the next destroy continues.",
	}).(schema.SingleNestedAttribute)
	return of
}
