package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var failOpenObject = attribute.NewObject(nil, func(v *spec.FailOpen) attribute.Fields {
	return attribute.Fields{
		"below_percent": attribute.IntField(&v.BelowPercent, "Also fail open while fewer than this percentage of the servers pass: "+
			"0 to 100."),
	}
})

func failOpenAttribute() schema.Attribute {
	return failOpenObject.Single("Keeps sending traffic to servers that fail their health checks while too few pass, because " +
		"servers that all fail together often still work. `{}` does so only while no server passes. Drained servers and those " +
		"with weight 0 get no traffic even then. Not allowed for a service that must cut a failed server off, such as a database " +
		"writer (`on_failure = \"remove\"` with `drain_timeout = \"0s\"`). Disabled by default.")
}
