package ipvs

import (
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var clientsObject = attribute.NewObject(nil, func(v *spec.Clients) attribute.Fields {
	return attribute.Fields{
		// The framework validates a set in quadratic time, so this is a list.
		"allow": attribute.Bind(&v.Allow, schema.ListAttribute{
			ElementType:   cidrtypes.IPPrefixType{},
			Required:      true,
			PlanModifiers: []planmodifier.List{attribute.UseStateForEqualPrefix()},
			MarkdownDescription: "1 to 10,000 networks in the address family of the service, such as `10.0.0.0/8` or " +
				"`192.0.2.7/32`. They may overlap. To limit only the rate, use `0.0.0.0/0` or `::/0`.",
		}, attribute.Unary(allowedNetworks), attribute.Unary(allowedNetworksValue)),
		"rate": clientRateObject.Field(&v.Rate, "Limits the new connections of each client address. Unlimited by default."),
	}
})

var clientRateObject = attribute.NewObject(nil, func(v *spec.ClientRate) attribute.Fields {
	return attribute.Fields{
		"per_second": attribute.RequiredIntField(&v.PerSecond, "Sustained rate of new connections, 1 to 1,000,000."),
		"burst": attribute.OptionalIntField(&v.Burst, "Connections that an idle client can open without delay: at most 600 "+
			"times `per_second`, and at most 1,000,000. Defaults to `per_second`."),
	}
})

func clientsAttribute() schema.Attribute {
	return clientsObject.Single("Drops the packets of all clients outside the listed networks, including those of open connections. " +
		"Requires nftables. See [Allowed clients](../guides/ipvs.md#allowed-clients). By default, all clients are accepted.")
}

func allowedNetworks(list types.List) (all []netip.Prefix) {
	for _, text := range attribute.StringList(list) {
		network, _ := netip.ParsePrefix(text) // its type reports an invalid one
		all = append(all, network)
	}
	return all
}

func allowedNetworksValue(all []netip.Prefix) types.List {
	values := make([]attr.Value, len(all))
	for i, network := range all {
		values[i] = cidrtypes.NewIPPrefixValue(network.String())
	}
	return types.ListValueMust(cidrtypes.IPPrefixType{}, values)
}
