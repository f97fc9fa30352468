package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var sourceNATObject = attribute.NewObject(nil, func(v *spec.SourceNAT) attribute.Fields {
	return attribute.Fields{
		"address": attribute.AddressField(&v.Address, "Source address that real servers see, if they cannot reach the VIP. It has "+
			"to move with the VIP: add it to the same VRRP instance, or to one in its `sync_group`."),
	}
})

func sourceNATAttribute() schema.Attribute {
	return sourceNATObject.Single("With `forwarding_method = \"nat\"`, also replaces the client's address, so that real servers " +
		"need no change and can be on any routed network. They do not see client addresses. `{}` uses the VIP as the source. " +
		"Requires nftables. See [Source NAT](../guides/ipvs.md#source-nat). Disabled by default.")
}
