package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var trackType = attribute.NestedType(func() schema.Attribute { return trackAttribute("", "") })

// trackAttribute is a map of tracked objects that change the priority. passes says when one of them passes.
func trackAttribute(description, passes string) schema.Attribute {
	return schema.MapNestedAttribute{
		Optional:            true,
		MarkdownDescription: description + " to track, by name. Each adjusts the priority, and passes while " + passes + ".",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"weight": attribute.Int(0, "Priority adjustment, -253 to 253. A positive weight raises the priority while "+
				"the tracker passes, and a negative weight lowers it while the tracker fails. With 0, the instance is in "+
				"`fault` while the tracker fails."),
			"inverse": attribute.Bool(false, "Whether to invert the result. A negative weight then applies while the "+
				"tracker passes and a positive weight while it fails. With weight 0, the instance is in `fault` while "+
				"the tracker passes."),
			"proves_service": attribute.OptionalBool("Whether a director on which the tracker fails cannot serve the VIPs. If " +
				"`true`, status reports them as not served or not redundant, and an apply that makes the tracker fail on every " +
				"director is rejected. Set `false` for a tracker that only selects a role or a preference. Defaults to `true` " +
				"for a check script with probes or a `unit`, unless `inverse` is set. See [VIPs](../guides/serving.md#vips)."),
		}},
	}
}

func tracksSpec(of types.Map) map[string]spec.Track {
	var all map[string]spec.Track
	for name := range of.Elements() {
		if all == nil {
			all = map[string]spec.Track{}
		}
		track := attribute.Entry(of, name)
		all[name] = spec.Track{
			Weight:        attribute.IntOr(attribute.Get[types.Int64](track, "weight"), 0),
			Inverse:       attribute.BoolOr(attribute.Get[types.Bool](track, "inverse"), false),
			ProvesService: provesService(attribute.Get[types.Bool](track, "proves_service")),
		}
	}
	return all
}

// tracksValue returns the attribute. Without tracks it is null, or an empty map if prior is one.
func tracksValue(tracks map[string]spec.Track, prior types.Map) types.Map {
	if len(tracks) == 0 && prior.IsNull() {
		return types.MapNull(trackType())
	}
	values := map[string]attr.Value{}
	for name, track := range tracks {
		values[name] = types.ObjectValueMust(trackType().AttrTypes, map[string]attr.Value{
			"weight": types.Int64Value(int64(track.Weight)), "inverse": types.BoolValue(track.Inverse),
			"proves_service": types.BoolPointerValue(track.ProvesService),
		})
	}
	return types.MapValueMust(trackType(), values)
}

func provesService(v types.Bool) *bool {
	if v.IsUnknown() {
		return nil
	}
	return v.ValueBoolPointer()
}
