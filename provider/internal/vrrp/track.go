package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var trackObject = attribute.NewObject(nil, func(v *spec.Track) attribute.Fields {
	return attribute.Fields{
		"weight": weightField(v),
		"inverse": attribute.BoolField(&v.Inverse, "Whether to invert the result. A negative weight then applies while the tracker "+
			"passes and a positive weight while it fails. With weight 0, the instance is in `fault` while the tracker passes."),
		"proves_service": attribute.BoolPointerField(&v.ProvesService, "Whether this tracker tests the service that clients use, "+
			"so that a director on which it fails cannot serve them. If `true`, status reports a failure on the active director "+
			"as an outage, and one on a backup as lost redundancy. `yield_on` can act on it, and an apply that makes it fail on "+
			"every director is rejected. Set `false` for a tracker that only selects a role or expresses a preference. Defaults "+
			"to `true` for a check script with probes or a `unit`, unless `inverse` is set. With `recommended`, it is also `true` for "+
			"the `process` of a known proxy, and `false` for a probe of another host that has a weight. For other trackers, [status cannot "+
			"tell](../guides/serving.md#vips) until you set it.").
			IfUnknown(func() { v.ProvesService = nil }),
	}
})

// trackAttribute is a map of tracked objects that change the priority. passes describes when one of them passes.
func trackAttribute(description, passes string) schema.Attribute {
	return trackObject.Map(description + " to track, by name. Each entry is a *tracker*, which adjusts the director's priority by " +
		"its `weight`. It passes while " + passes + ".")
}

// weightField tells an omitted weight from 0.
func weightField(v *spec.Track) attribute.Field {
	a := attribute.DerivedInt("Priority adjustment, -253 to 253. A positive weight raises the priority while the tracker passes, " +
		"and a negative weight lowers it while the tracker fails. It causes a failover only if it outweighs the gap between the " +
		"members' priorities, or through `yield_on`. With 0, a failure puts the instance in `fault`, where this director does not " +
		"take the VIPs even if no other one can. Defaults to `0`. With `recommended`, the failed check of a stateless service " +
		"that still runs [drops the priority to 1](../guides/guarantee.md#defaults) instead.")

	read := func(value types.Int64, _ spec.Track) spec.Track {
		t := *v
		t.Weight, t.WeightOmitted = attribute.IntOr(value, 0), value.IsNull()
		return t
	}
	write := func(t spec.Track, _ types.Int64) types.Int64 {
		if t.WeightOmitted {
			return types.Int64Null()
		}
		return types.Int64Value(int64(t.Weight))
	}
	return attribute.Bind(v, a, read, write)
}
