package vrrp

import (
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var addressOptionsType = attribute.NestedType(addressOptionsAttribute)

const addressLabelDescription = "Address label shown by `ip` and `ifconfig`, such as `eth0:1`. Up to 15 characters, IPv4 only."

func addressOptionsAttribute() schema.Attribute {
	return schema.MapNestedAttribute{
		Optional: true,
		MarkdownDescription: "Options for individual `virtual_addresses`, keyed by the address as written in that list, " +
			"such as `{ \"192.0.2.100/24\" = { interface = \"eth2\" } }`.",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"interface": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Network interface to assign the address to, if it is not the one that sends " +
					"adverts. While it is down, the instance is in `fault`, unless `track_interfaces` gives it a weight. " +
					"Defaults to the instance's interface.",
			},
			"label": schema.StringAttribute{Optional: true, MarkdownDescription: addressLabelDescription},
		}},
	}
}

func addressOptionsSpec(of types.Map) map[netip.Prefix]spec.AddressOptions {
	var all map[netip.Prefix]spec.AddressOptions
	for address := range of.Elements() {
		if all == nil {
			all = map[netip.Prefix]spec.AddressOptions{}
		}
		p, err := netip.ParsePrefix(address)
		if err != nil {
			p = netip.Prefix{} // it is none of the virtual addresses, which is reported
		}
		o := attribute.Entry(of, address)
		all[p] = spec.AddressOptions{
			Interface: attribute.Get[types.String](o, "interface").ValueString(),
			Label:     attribute.Get[types.String](o, "label").ValueString(),
		}
	}
	return all
}

// addressOptionsValue returns the attribute. An address is written as in prior. Without options the attribute is null,
// or an empty map if prior is one.
func addressOptionsValue(options map[netip.Prefix]spec.AddressOptions, prior types.Map) types.Map {
	if len(options) == 0 && prior.IsNull() {
		return types.MapNull(addressOptionsType())
	}
	written := map[netip.Prefix]string{}
	for address := range prior.Elements() {
		if p, err := netip.ParsePrefix(address); err == nil {
			written[p] = address
		}
	}
	values := map[string]attr.Value{}
	for p, o := range options {
		address, known := written[p]
		if !known {
			address = p.String()
		}
		had := attribute.Entry(prior, address)
		values[address] = types.ObjectValueMust(addressOptionsType().AttrTypes, map[string]attr.Value{
			"interface": attribute.StringValue(o.Interface, had, "interface"),
			"label":     attribute.StringValue(o.Label, had, "label"),
		})
	}
	return types.MapValueMust(addressOptionsType(), values)
}
