package ipvssettings

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/objectvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// hasFormerTimeouts reports whether timeouts is used as the deprecated name of connection_timeouts. An empty object counts
// as that use too.
func (m *settingsModel) hasFormerTimeouts() bool {
	if m.Timeouts.IsNull() || m.Timeouts.IsUnknown() {
		return false
	}

	given := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			v := m.Timeouts.Attributes()[name]
			return v != nil && !v.IsNull()
		})
	}
	return given("tcp", "tcp_fin", "udp") || !given("create", "update", "delete")
}

// OperationTimeouts returns timeouts, or operation_timeouts, which is its former name.
func (m *settingsModel) OperationTimeouts() (timeouts.Value, string) {
	if !m.FormerOperationTimeouts.IsNull() {
		return m.FormerOperationTimeouts, "operation_timeouts"
	}
	return timeouts.Value{Object: m.Timeouts}, "timeouts"
}

var timeoutsObject = attribute.NewObject(nil, func(v *spec.IPVSTimeouts) attribute.Fields {
	return attribute.Fields{
		"tcp":     attribute.DurationPointerField(&v.TCP, "Timeout of an established TCP connection. The kernel default is `15m`."),
		"tcp_fin": attribute.DurationPointerField(&v.TCPFin, "Timeout of a TCP connection after a FIN. The kernel default is `2m`."),
		"udp":     attribute.DurationPointerField(&v.UDP, "Timeout of a UDP flow. The kernel default is `5m`."),
	}
})

// formerTimeoutsValue returns timeouts with those of the kernel. The others stay as they are.
func formerTimeoutsValue(v *spec.IPVSTimeouts, prior types.Object) types.Object {
	values := maps.Clone(prior.Attributes())
	maps.Copy(values, timeoutsObject.Value(cmp.Or(v, &spec.IPVSTimeouts{}), prior).Attributes())
	return types.ObjectValueMust(prior.AttributeTypes(context.Background()), values)
}

func connectionTimeoutsAttribute() schema.Attribute {
	return timeoutsObject.Single("Idle timeouts of IPVS connections: `1s` to `576h`, in whole seconds.")
}

// ipvsSettingsTimeoutsAttribute returns the usual timeouts attribute, extended by the deprecated names of the kernel's timeouts.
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
