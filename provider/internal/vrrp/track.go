package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var trackObject = attribute.NewObject(nil, func(v *spec.Track) attribute.Fields {
	return attribute.Fields{
		"weight": attribute.IntField(&v.Weight, "Priority adjustment, -253 to 253. A positive weight raises the priority while the "+
			"tracker passes, and a negative weight lowers it while the tracker fails. With 0, the instance is in `fault` while the "+
			"tracker fails."),
		"inverse": attribute.BoolField(&v.Inverse, "Whether to invert the result. A negative weight then applies while the tracker "+
			"passes and a positive weight while it fails. With weight 0, the instance is in `fault` while the tracker passes."),
		"proves_service": attribute.BoolPointerField(&v.ProvesService, "Whether a director on which the tracker fails cannot serve "+
			"the VIPs. If `true`, status reports them as not served or not redundant, and an apply that makes the tracker fail on "+
			"every director is rejected. Set `false` for a tracker that only selects a role or a preference. Defaults to `true` for "+
			"a check script with probes or a `unit`, unless `inverse` is set. See [VIPs](../guides/serving.md#vips).").
			IfUnknown(func() { v.ProvesService = nil }),
	}
})

// trackAttribute is a map of tracked objects that change the priority. passes describes when one of them passes.
func trackAttribute(description, passes string) schema.Attribute {
	return trackObject.Map(description + " to track, by name. Each adjusts the priority, and passes while " + passes + ".")
}
