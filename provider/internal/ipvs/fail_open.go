package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var failOpenType = attribute.NestedType(failOpenAttribute)

func failOpenAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Keeps sending traffic to servers that fail their health checks while too few pass. Drained " +
			"and weight-0 servers stay out. `{}` fails open only while no server passes. Not allowed for a fenced " +
			"service (`on_failure = \"remove\"` with `drain_timeout = \"0s\"`). Disabled by default.",
		Attributes: map[string]schema.Attribute{
			"below_percent": attribute.Int(0, "Also fail open while fewer than this percentage of the servers pass: 0 to 100."),
		},
	}
}

// failOpenSpec reads the attribute; nil if it is null or unknown.
func failOpenSpec(o types.Object) *spec.FailOpen {
	if attribute.IsNullOrUnknown(o) {
		return nil
	}
	return &spec.FailOpen{BelowPercent: attribute.IntOr(attribute.Get[types.Int64](o, "below_percent"), 0)}
}

func failOpenValue(v *spec.FailOpen) types.Object {
	if v == nil {
		return types.ObjectNull(failOpenType().AttrTypes)
	}
	return types.ObjectValueMust(failOpenType().AttrTypes, map[string]attr.Value{
		"below_percent": types.Int64Value(int64(v.BelowPercent)),
	})
}
