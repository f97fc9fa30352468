package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/objectdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var quorumType = attribute.ObjectType(quorumAttributes)

func quorumAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		Computed: true,
		Default:  objectdefault.StaticValue(quorumValue(spec.DefaultQuorum())),
		MarkdownDescription: "Total weight of healthy real servers that the service requires to be up. The service comes " +
			"up at `weight` + `hysteresis`, and goes down below `weight` - `hysteresis` or when no server is left. " +
			"`track_virtual_servers` of `lvs_vrrp_instance` uses this state.",
		Attributes: quorumAttributes(),
	}
}

func quorumAttributes() map[string]schema.Attribute {
	d := spec.DefaultQuorum()
	return map[string]schema.Attribute{
		"weight": attribute.Int(d.Weight, "Minimum total weight of the servers that are up, 1 to 2147483647."),
		"hysteresis": attribute.Int(d.Hysteresis, "Margin above and below `weight`, so that one flapping server does not "+
			"make the service flap. Must be at least 0 and less than `weight`."),
	}
}

func quorumSpec(o types.Object) spec.Quorum {
	q := spec.DefaultQuorum()
	if o.IsNull() || o.IsUnknown() {
		return q
	}
	weight, hysteresis := attribute.Get[types.Int64](o, "weight"), attribute.Get[types.Int64](o, "hysteresis")
	q.Hysteresis = attribute.IntOr(hysteresis, q.Hysteresis)
	if weight.IsUnknown() {
		q.Weight = max(q.Weight, q.Hysteresis+1) // the hysteresis may be valid with the weight that is still unknown
		return q
	}
	q.Weight = attribute.IntOr(weight, q.Weight)
	return q
}

func quorumValue(q spec.Quorum) types.Object {
	return types.ObjectValueMust(quorumType().AttrTypes, map[string]attr.Value{
		"weight":     types.Int64Value(int64(q.Weight)),
		"hysteresis": types.Int64Value(int64(q.Hysteresis)),
	})
}

var sorryServerType = attribute.NestedType(sorryServerAttribute)

func sorryServerAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Fallback server that replaces the real servers while the quorum is lost. Their established " +
			"connections are treated like those of a failed server. The sorry server is not health-checked. If unset, " +
			"the real servers are left as they are.",
		Attributes: map[string]schema.Attribute{
			"address": schema.StringAttribute{
				CustomType:          iptypes.IPAddressType{},
				Required:            true,
				PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "IP address of the sorry server. It must not be one of the service's real servers.",
			},
			"port": schema.Int64Attribute{
				Required: true,
				MarkdownDescription: "Port of the sorry server. With the `dr` and `tunnel` forwarding methods, it must " +
					"match the service's port.",
			},
			"forwarding_method": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Forwarding method for the sorry server: " +
					attribute.CodeList(spec.ForwardingMethods()) + ". Defaults to the virtual server's setting.",
			},
		},
	}
}

// sorryServerSpec reads the attribute; nil if it is null or unknown.
func sorryServerSpec(o types.Object) *spec.SorryServer {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	return &spec.SorryServer{
		Address:          attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address")),
		Port:             attribute.IntOr(attribute.Get[types.Int64](o, "port"), 0),
		ForwardingMethod: attribute.StringOr[spec.ForwardingMethod](attribute.Get[types.String](o, "forwarding_method"), ""),
	}
}

func sorryServerValue(v *spec.SorryServer, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(sorryServerType().AttrTypes)
	}
	return types.ObjectValueMust(sorryServerType().AttrTypes, map[string]attr.Value{
		"address":           iptypes.NewIPAddressValue(v.Address.String()),
		"port":              types.Int64Value(int64(v.Port)),
		"forwarding_method": attribute.StringValue(v.ForwardingMethod, prior, "forwarding_method"),
	})
}
