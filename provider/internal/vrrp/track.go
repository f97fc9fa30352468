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
		MarkdownDescription: description + " that move the priority, by name. One passes while " + passes + ".",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"weight": attribute.Int(0, "-253 to 253. Above 0 it is added to the priority while this passes; below 0 "+
				"it is subtracted while it fails; with 0 the instance is in `fault` while it fails."),
			"inverse": attribute.Bool(false, "Whether the sign is turned round: subtracted while it passes, added "+
				"while it fails, or in `fault` while it passes."),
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
			Weight:  attribute.IntOr(attribute.Get[types.Int64](track, "weight"), 0),
			Inverse: attribute.BoolOr(attribute.Get[types.Bool](track, "inverse"), false),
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
		})
	}
	return types.MapValueMust(trackType(), values)
}
