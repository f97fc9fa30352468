package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

func scriptCheckAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "A check script passes: it exits with 0, or its process runs. The server's address and " +
			"port are in its environment.",
		Attributes: map[string]schema.Attribute{
			"name": schema.StringAttribute{Required: true, MarkdownDescription: "Name of the check script " +
				"(`lvs_check_script`)."},
			"dynamic_weight": attribute.Bool(false, "Whether the script says the server's weight: an exit status of 2 "+
				"to 255 passes, too, and is the weight plus 2, as in keepalived's `misc_dynamic`. With 0 the server "+
				"has its own weight; 1 fails."),
		},
	}
}

var scriptCheckType = attribute.NestedType(scriptCheckAttribute)

func scriptCheckSpec(o, _ types.Object) *spec.ScriptCheck {
	return &spec.ScriptCheck{
		Name:          attribute.Get[types.String](o, "name").ValueString(),
		DynamicWeight: attribute.BoolOr(attribute.Get[types.Bool](o, "dynamic_weight"), false),
	}
}

func scriptCheckValue(v spec.ScriptCheck, _ types.Object) types.Object {
	return types.ObjectValueMust(scriptCheckType().AttrTypes, map[string]attr.Value{
		"name": types.StringValue(v.Name), "dynamic_weight": types.BoolValue(v.DynamicWeight),
	})
}
