package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var tunnelType = attribute.NestedType(func() schema.Attribute { return tunnelAttribute("") })

func tunnelAttribute(description string) schema.Attribute {
	d := spec.DefaultTunnelOptions()
	return schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: description,
		Attributes: map[string]schema.Attribute{
			"type": attribute.String(string(d.Type), "Encapsulation type: "+attribute.CodeList(spec.TunnelTypes())+"."),
			"port": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "UDP port on which the real servers receive `gue` packets, 1 to 65535. Required " +
					"with `gue`, and not allowed otherwise.",
			},
			"checksum": attribute.String(string(d.Checksum), "Checksum of the outer header: `none`, `checksum` or "+
				"`remote_checksum` (`gue` only), which offloads the inner checksum to the real server. `ipip` has no "+
				"checksum."),
		},
	}
}

// tunnelSpec reads the attribute; nil if it is null or unknown.
func tunnelSpec(o types.Object) *spec.TunnelOptions {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	v := spec.DefaultTunnelOptions()
	v.Port = attribute.IntOr(attribute.Get[types.Int64](o, "port"), 0)
	v.Checksum = attribute.StringOr(attribute.Get[types.String](o, "checksum"), v.Checksum)
	kind := attribute.Get[types.String](o, "type")
	if v.Type = attribute.StringOr(kind, v.Type); kind.IsUnknown() {
		v.Type = "" // the other attributes may be valid with the type that is still unknown
	}
	return &v
}

func tunnelValue(v *spec.TunnelOptions, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(tunnelType().AttrTypes)
	}
	return types.ObjectValueMust(tunnelType().AttrTypes, map[string]attr.Value{
		"type": types.StringValue(string(v.Type)), "port": attribute.IntOrNull(v.Port, attribute.Get[types.Int64](prior, "port")),
		"checksum": types.StringValue(string(v.Checksum)),
	})
}
