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
		MarkdownDescription: "Script check. Passes if the check script exits with status 0, or its process is running. " +
			"The server's address and port are passed in the environment.",
		Attributes: map[string]schema.Attribute{
			"name": schema.StringAttribute{Required: true, MarkdownDescription: "Name of the check script " +
				"(`lvs_check_script`)."},
			"dynamic_weight": attribute.Bool(false, "Whether the exit status sets the server's weight, like "+
				"`misc_dynamic` in keepalived. A status of 2 to 255 passes and sets the weight to the status minus 2. "+
				"Status 0 passes with the configured weight, and status 1 fails."),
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
