package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var failOpenObject = attribute.NewObject(nil, func(v *spec.FailOpen) attribute.Fields {
	return attribute.Fields{
		"below_percent": attribute.IntField(&v.BelowPercent, "Also fail open while fewer than this percentage of the servers pass: "+
			"0 to 100."),
		"enabled": attribute.Bind(&v.Disabled, attribute.OptionalBool("With `false`, the service never fails open, even with `recommended`. "+
			"Defaults to `true`."), isDisabled, enabledValue),
	}
})

func isDisabled(enabled types.Bool, _ bool) bool { return !attribute.BoolOr(enabled, true) }

// enabledValue keeps the default null, as it is in the states of 0.9.0.
func enabledValue(disabled bool, prior types.Bool) types.Bool {
	if !disabled && !prior.ValueBool() {
		return types.BoolNull()
	}
	return types.BoolValue(!disabled)
}

func failOpenAttribute() schema.Attribute {
	return failOpenObject.Single("Keeps sending traffic to servers that fail their health checks while too few pass, because " +
		"servers that all fail together often still work. `{}` does so only while no server passes. Drained servers and those " +
		"with weight 0 get no traffic even then. Not allowed for a service that must cut a failed server off, such as a database " +
		"writer (`on_failure = \"remove\"` with `drain_timeout = \"0s\"`). If unset, `recommended` derives a [narrow " +
		"form](../guides/guarantee.md#defaults), which keeps only the servers that passed last, and only if their check may be at fault.")
}
