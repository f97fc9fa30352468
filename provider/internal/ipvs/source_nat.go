package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var sourceNATType = attribute.NestedType(sourceNATAttribute)

func sourceNATAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "With `forwarding_method = \"nat\"`, also replaces the client's address, so that real " +
			"servers need no change and can be on any routed network. They do not see client addresses. `{}` uses the " +
			"VIP as the source. Requires nftables. See [Source NAT](../guides/source-nat.md). Disabled by default.",
		Attributes: map[string]schema.Attribute{
			"address": schema.StringAttribute{
				CustomType:    iptypes.IPAddressType{},
				Optional:      true,
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "Source address that real servers see, if they cannot reach the VIP. It has to move with " +
					"the VIP: add it to the same VRRP instance, or to one in its `sync_group`.",
			},
		},
	}
}

// sourceNATSpec reads the attribute; nil if it is null or unknown.
func sourceNATSpec(o types.Object) *spec.SourceNAT {
	if attribute.IsNullOrUnknown(o) {
		return nil
	}
	return &spec.SourceNAT{Address: attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address"))}
}

func sourceNATValue(v *spec.SourceNAT) types.Object {
	if v == nil {
		return types.ObjectNull(sourceNATType().AttrTypes)
	}
	return types.ObjectValueMust(sourceNATType().AttrTypes, map[string]attr.Value{"address": attribute.AddressOrNull(v.Address)})
}
