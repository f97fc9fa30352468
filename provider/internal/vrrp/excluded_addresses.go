package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var excludedAddressType = attribute.NestedType(excludedAddressesAttribute)

func excludedAddressesAttribute() schema.Attribute {
	return schema.ListNestedAttribute{
		Optional: true,
		MarkdownDescription: "Additional addresses that the active director holds but does not list in adverts. They can " +
			"be of either family and on any interface. The limit is 1000 addresses per family, including the virtual " +
			"addresses.",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"address": schema.StringAttribute{
				CustomType:          cidrtypes.IPPrefixType{},
				Required:            true,
				PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualPrefix()},
				MarkdownDescription: "Address with prefix length, such as `198.51.100.1/24` or `2001:db8::1/64`.",
			},
			"interface": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Network interface to assign the address to. Defaults to the instance's interface.",
			},
			"label": schema.StringAttribute{Optional: true, MarkdownDescription: addressLabelDescription},
		}},
	}
}

// excludedAddressesSpec reads the attribute.
func excludedAddressesSpec(v types.List) (addresses []spec.ExcludedAddress) {
	for _, element := range v.Elements() {
		o, _ := element.(types.Object)
		addresses = append(addresses, spec.ExcludedAddress{
			Address:   attribute.ParsePrefix(attribute.Get[cidrtypes.IPPrefix](o, "address")),
			Interface: attribute.Get[types.String](o, "interface").ValueString(),
			Label:     attribute.Get[types.String](o, "label").ValueString(),
		})
	}
	return addresses
}

// excludedAddressesValue returns the attribute. An empty list is null if it is null in prior.
func excludedAddressesValue(v []spec.ExcludedAddress, prior types.List) types.List {
	elements := make([]attr.Value, len(v))
	for i, x := range v {
		had := attribute.ElementOf(prior, i)
		elements[i] = types.ObjectValueMust(excludedAddressType().AttrTypes, map[string]attr.Value{
			"address":   cidrtypes.NewIPPrefixValue(x.Address.String()),
			"interface": attribute.StringValue(x.Interface, had, "interface"),
			"label":     attribute.StringValue(x.Label, had, "label"),
		})
	}
	return attribute.ListOrNull(excludedAddressType(), elements, prior)
}
