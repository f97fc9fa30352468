package attribute

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// This file has the attributes whose default depends on the resource's attribute recommended. A null default leaves the value to
// the directors. The other one is that of 0.9.0, so that recommended = false plans no change.

// RecommendedString is a string with two defaults.
func RecommendedString(recommended types.String, plain, description string) schema.Attribute {
	defaults := twoDefaults[types.String]{recommended, types.StringValue(plain), types.StringUnknown()}
	return schema.StringAttribute{
		Optional: true, Computed: true, MarkdownDescription: description,
		PlanModifiers: []planmodifier.String{stringDefaults{defaults}},
	}
}

// DerivedInt is a number that the directors derive with recommended, and that is otherwise 0.
func DerivedInt(description string) schema.Attribute {
	defaults := twoDefaults[types.Int64]{types.Int64Null(), types.Int64Value(0), types.Int64Unknown()}
	return schema.Int64Attribute{
		Optional: true, Computed: true, MarkdownDescription: description,
		PlanModifiers: []planmodifier.Int64{intDefaults{defaults}},
	}
}

// DerivedBool is a boolean that the directors derive with recommended, and that is otherwise plain.
func DerivedBool(plain bool, description string) schema.Attribute {
	defaults := twoDefaults[types.Bool]{types.BoolNull(), types.BoolValue(plain), types.BoolUnknown()}
	return schema.BoolAttribute{
		Optional: true, Computed: true, MarkdownDescription: description,
		PlanModifiers: []planmodifier.Bool{boolDefaults{defaults}},
	}
}

type twoDefaults[V attr.Value] struct{ recommended, plain, unknown V }

func (twoDefaults[V]) Description(context.Context) string {
	return "The default depends on recommended."
}

func (d twoDefaults[V]) MarkdownDescription(ctx context.Context) string { return d.Description(ctx) }

func (d twoDefaults[V]) plan(ctx context.Context, plan tfsdk.Plan, configured V, planned *V, diags *diag.Diagnostics) {
	if !configured.IsNull() {
		return
	}

	var recommended types.Bool
	diags.Append(plan.GetAttribute(ctx, path.Root("recommended"), &recommended)...)

	switch {
	case recommended.IsUnknown():
		*planned = d.unknown
	case recommended.ValueBool():
		*planned = d.recommended
	default:
		*planned = d.plain
	}
}

type (
	stringDefaults struct{ twoDefaults[types.String] }
	intDefaults    struct{ twoDefaults[types.Int64] }
	boolDefaults   struct{ twoDefaults[types.Bool] }
)

func (d stringDefaults) PlanModifyString(ctx context.Context, req planmodifier.StringRequest, resp *planmodifier.StringResponse) {
	d.plan(ctx, req.Plan, req.ConfigValue, &resp.PlanValue, &resp.Diagnostics)
}

func (d intDefaults) PlanModifyInt64(ctx context.Context, req planmodifier.Int64Request, resp *planmodifier.Int64Response) {
	d.plan(ctx, req.Plan, req.ConfigValue, &resp.PlanValue, &resp.Diagnostics)
}

func (d boolDefaults) PlanModifyBool(ctx context.Context, req planmodifier.BoolRequest, resp *planmodifier.BoolResponse) {
	d.plan(ctx, req.Plan, req.ConfigValue, &resp.PlanValue, &resp.Diagnostics)
}
