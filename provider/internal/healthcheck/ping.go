package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var pingCheckType = attribute.NestedType(pingCheckAttribute)

func pingCheckAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Ping check. Passes if the host replies to an ICMP or ICMPv6 echo request. This does not " +
			"test the service, so combine it with another check type.",
		Attributes: map[string]schema.Attribute{"address": probeAddressAttribute()},
	}
}

func pingCheckSpec(o, _ types.Object) *spec.PingCheck {
	return &spec.PingCheck{Address: attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address"))}
}

func pingCheckValue(v spec.PingCheck, _ types.Object) types.Object {
	return types.ObjectValueMust(pingCheckType().AttrTypes, map[string]attr.Value{"address": attribute.AddressOrNull(v.Address)})
}
