package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newBGPPeerResource returns the resource lvs_bgp_peer.
func newBGPPeerResource() resource.Resource {
	return newClusterResource(bgpPeerKind(), bgpPeerSchema, func() *bgpPeerModel { return &bgpPeerModel{} })
}

func bgpPeerSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultBGPPeer()
	return schema.Schema{
		MarkdownDescription: "A router to which directors announce addresses by BGP, so that it spreads connections over " +
			"all of them: see `lvs_anycast_address`. The directors call the router, and take no routes from it.",
		Attributes: map[string]schema.Attribute{
			"name": mutableNameAttribute("BGP peer", "Another name changes in place, and the sessions go on. With another `address` at "+
				"the same time it is another object, and forces replacement."),
			"address": schema.StringAttribute{
				CustomType:    iptypes.IPAddressType{},
				Required:      true,
				PlanModifiers: []planmodifier.String{useStateForEqualAddress()},
				MarkdownDescription: "Address of the router on a network that the directors are on. It hears of addresses " +
					"of the same family: for both, make two peers.",
			},
			"remote_as": schema.Int64Attribute{Required: true,
				MarkdownDescription: "Number of the router's autonomous system, 1 to 4294967295."},
			"local_as": schema.Int64Attribute{Required: true,
				MarkdownDescription: "Number of the directors' autonomous system, the same as the router's or another one."},
			"hold_time": durationAttribute(d.HoldTime, "After so long without a message the other side counts as gone: "+
				"whole seconds, `3s` to `18h12m15s`."),
			"bfd": bfdAttribute(),
			"graceful_restart": optionalDurationAttribute("How long the router keeps the routes of an agent that ends " +
				"without a word, such as one that is upgraded or has crashed, while the kernel goes on forwarding: whole " +
				"seconds, such as `20s`. It needs `bfd`, which notices that a whole director is gone. Left out, an upgrade " +
				"withdraws the director for a moment."),
			"password_wo": secretAttribute("Key of at most 80 bytes that both sides sign TCP segments with (RFC 2385).",
				"password_wo_version"),
			"password_wo_version": secretVersionAttribute("password_wo"),
			"source_addresses": directorAddressesAttribute("Address that the session of single directors comes from, by " +
				"the director's name. Left out, it is the one on the way to the router."),
			"router_ids": directorAddressesAttribute("BGP identifier of single directors, by the director's name, written " +
				"as an IPv4 address. Left out, it is the address of a session, or a number of its own over IPv6."),
			"timeouts":        timeoutsAttribute(ctx),
			"directors":       directorsAttribute(),
			"director_status": directorStatusAttribute(),
		},
	}
}

func directorAddressesAttribute(description string) schema.Attribute {
	return schema.MapAttribute{
		ElementType: iptypes.IPAddressType{},
		Optional:    true,
		// The framework does not call the validation of an element's type.
		Validators:          []validator.Map{mapvalidator.ValueStringsAre(isAddress{})},
		MarkdownDescription: description,
	}
}

var bfdType = nestedType(bfdAttribute)

func bfdAttribute() schema.Attribute {
	d := spec.DefaultBFD()
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Bidirectional forwarding detection (RFC 5880): both sides notice within a moment that the " +
			"way between them is cut, and not after `hold_time`. The router needs it, too. `{}` has the defaults.",
		Attributes: map[string]schema.Attribute{
			"interval":   durationAttribute(d.Interval, "Time between two packets: `10ms` to `10s`."),
			"multiplier": intAttribute(d.Multiplier, "How many packets may be missed, 2 to 50."),
		},
	}
}
