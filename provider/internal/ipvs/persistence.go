package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var persistenceType = attribute.NestedType(persistenceAttribute)

func persistenceAttribute() schema.Attribute {
	d := spec.DefaultPersistence()
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Enables session persistence: new connections from a client go to the same real server. If " +
			"unset, each connection is scheduled independently. `{}` uses the defaults.",
		Attributes: map[string]schema.Attribute{
			"timeout": attribute.Duration(d.Timeout, "How long a client stays assigned to its server after its last "+
				"connection: `1s` to `744h`, in whole seconds."),
			"prefix_length": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Prefix length by which client addresses are grouped: 1 to 32 for IPv4, or 1 to 128 " +
					"for IPv6. If unset, each address is a separate client.",
			},
			"engine": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Persistence engine. `sip` (UDP only) identifies clients by SIP Call-ID. If unset, " +
					"clients are identified only by address.",
			},
		},
	}
}

// persistenceSpec reads the attribute; nil if it is null. An unknown one counts as present.
func persistenceSpec(o types.Object) *spec.Persistence {
	if o.IsNull() {
		return nil
	}
	v := spec.DefaultPersistence()
	v.Timeout = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "timeout"), v.Timeout, v.Timeout)
	v.PrefixLength = attribute.IntOr(attribute.Get[types.Int64](o, "prefix_length"), 0)
	v.Engine = attribute.StringOr(attribute.Get[types.String](o, "engine"), "")
	return &v
}

func persistenceValue(v *spec.Persistence, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(persistenceType().AttrTypes)
	}
	return types.ObjectValueMust(persistenceType().AttrTypes, map[string]attr.Value{
		"timeout":       attribute.DurationValue(v.Timeout),
		"prefix_length": attribute.IntOrNull(v.PrefixLength, attribute.Get[types.Int64](prior, "prefix_length")),
		"engine":        attribute.StringValue(v.Engine, prior, "engine"),
	})
}
