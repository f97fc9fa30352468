package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var excludedAddressObject = attribute.NewObject(nil, func(v *spec.ExcludedAddress) attribute.Fields {
	return attribute.Fields{
		"address": attribute.PrefixField(&v.Address, "Address with prefix length, such as `198.51.100.1/24` or `2001:db8::1/64`.").Required(),
		"interface": attribute.OptionalStringField(&v.Interface, "Network interface to assign the address to. Defaults to the "+
			"instance's interface."),
		"label": attribute.OptionalStringField(&v.Label, addressLabelDescription),
	}
})

func excludedAddressesAttribute() schema.Attribute {
	return excludedAddressObject.List("Additional addresses that the active director holds but does not list in adverts. They " +
		"can be of either family and on any interface. The limit is 1000 addresses per family, including the virtual addresses.")
}
