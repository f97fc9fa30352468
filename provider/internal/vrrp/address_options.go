package vrrp

import (
	"cmp"
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var addressOptionsObject = attribute.NewObject(nil, func(v *spec.AddressOptions) attribute.Fields {
	return attribute.Fields{
		"interface": attribute.OptionalStringField(&v.Interface, "Network interface to assign the address to, if it is not the one "+
			"that sends adverts. While it is down, the instance is in `fault`, unless `track_interfaces` gives it a weight. "+
			"Defaults to the instance's interface."),
		"label": attribute.OptionalStringField(&v.Label, addressLabelDescription),
	}
})

const addressLabelDescription = "Address label shown by `ip` and `ifconfig`, such as `eth0:1`. Up to 15 characters, IPv4 only."

func addressOptionsAttribute() schema.Attribute {
	return addressOptionsObject.Map("Options for individual `virtual_addresses`, keyed by the address as written in that list, " +
		"such as `{ \"192.0.2.100/24\" = { interface = \"eth2\" } }`.")
}

func addressOptionsSpec(of types.Map) map[netip.Prefix]spec.AddressOptions {
	var all map[netip.Prefix]spec.AddressOptions
	for address := range of.Elements() {
		if all == nil {
			all = map[netip.Prefix]spec.AddressOptions{}
		}
		p, _ := netip.ParsePrefix(address) // validation reports that an invalid one is not a virtual address
		all[p] = addressOptionsObject.Read(attribute.Entry(of, address))
	}
	return all
}

// addressOptionsValue returns the attribute. An address is written as in prior. Without options the attribute is null,
// or an empty map if prior is one.
func addressOptionsValue(options map[netip.Prefix]spec.AddressOptions, prior types.Map) types.Map {
	written := map[netip.Prefix]string{}
	for address := range prior.Elements() {
		if p, err := netip.ParsePrefix(address); err == nil {
			written[p] = address
		}
	}

	byAddress := map[string]spec.AddressOptions{}
	for p, o := range options {
		byAddress[cmp.Or(written[p], p.String())] = o
	}
	return addressOptionsObject.MapValue(byAddress, prior)
}
