package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/listvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newAnycastAddressResource returns the resource lvs_anycast_address.
func newAnycastAddressResource() resource.Resource {
	return newClusterResource(anycastAddressKind(), anycastAddressSchema, func() *anycastAddressModel { return &anycastAddressModel{} })
}

func anycastAddressSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultAnycastAddress()
	return schema.Schema{
		MarkdownDescription: "Addresses that all directors serve at the same time. Each announces them while it can, and " +
			"routers spread connections over the directors (ECMP). A pair on one network segment is better served by " +
			"`lvs_vrrp_instance`.",
		Attributes: map[string]schema.Attribute{
			"name": mutableNameAttribute("anycast address", "Another name changes in place, and routers notice nothing. With other "+
				"`addresses` at the same time it is another object, and forces replacement."),
			"addresses": schema.ListAttribute{
				ElementType:   iptypes.IPAddressType{},
				Required:      true,
				PlanModifiers: []planmodifier.List{useStateForEqualAddress()},
				// The framework does not call the validation of an element's type.
				Validators: []validator.List{listvalidator.ValueStringsAre(isAddress{})},
				MarkdownDescription: "The addresses, IPv4 or IPv6, without a prefix length. They are on no interface, and " +
					"in no network that the directors are on.",
			},
			"advertise_by": stringAttribute(string(d.AdvertiseBy), "Who tells routers: `bgp`, the agent itself; "+
				"`kernel_route`, a routing daemon on the director that redistributes kernel routes, by BGP or OSPF; "+
				"`none`, where the routers have static routes."),
			"peers":       nameSetAttribute("BGP peers (`lvs_bgp_peer`) that the addresses are announced to. `bgp` needs one."),
			"communities": nameSetAttribute("BGP communities that go with the announcement, such as `65000:100`."),
			"on_failure": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "What a director does that cannot serve: `prepend` goes on announcing with a longer AS " +
					"path, so that routers use it only when no other director is left; `withdraw` ends the announcement. The " +
					"default is `prepend` with `bgp`, so that a wrong health check, which all directors apply, does not take " +
					"the address off the network, and otherwise `withdraw`.",
			},
			"withdraw_delay": durationAttribute(d.WithdrawDelay, "How long an agent that stops goes on after it has "+
				"withdrawn the addresses, so that all routers have heard of it: `0s` to `5m`."),
			"track_virtual_servers": nameSetAttribute("Virtual servers that have to be up. Left out, one of those at the " +
				"addresses is enough."),
			"track_scripts": nameSetAttribute("Check scripts (`lvs_check_script`) that have to pass."),
			"notify": notifyAttribute("the address", spec.AnycastStates(), "What a program is given: `event`, nothing "+
				"after its own arguments, for the notification is its input as JSON."),
			"timeouts":        timeoutsAttribute(ctx),
			"directors":       directorsAttribute(),
			"director_status": directorStatusAttribute(),
		},
	}
}

func nameSetAttribute(description string) schema.Attribute {
	return schema.SetAttribute{ElementType: types.StringType, Optional: true, MarkdownDescription: description}
}
