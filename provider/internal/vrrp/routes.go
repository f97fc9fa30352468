package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var virtualRouteType = attribute.NestedType(virtualRoutesAttribute)

func virtualRoutesAttribute() schema.Attribute {
	return schema.ListNestedAttribute{
		Optional: true,
		MarkdownDescription: "Routes to install on the active director. They have protocol number 112, and the agent " +
			"modifies no other routes.",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"destination": schema.StringAttribute{
				CustomType:    cidrtypes.IPPrefixType{},
				Required:      true,
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualPrefix()},
				MarkdownDescription: "Destination network, such as `198.51.100.0/24`. Use `0.0.0.0/0` or `::/0` for a " +
					"default route.",
			},
			"via": schema.StringAttribute{
				CustomType:          iptypes.IPAddressType{},
				Optional:            true,
				PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "Address of the next hop. If unset, the destination is directly connected.",
			},
			"onlink": schema.BoolAttribute{
				Optional:            true,
				MarkdownDescription: "Whether to treat `via` as directly connected even if it is outside the interface's networks.",
			},
			"type": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Type of a route that does not forward packets. `blackhole` drops them, " +
					"`unreachable` and `prohibit` also return an ICMP error, and `throw` continues the lookup in the " +
					"next routing table. Conflicts with `via`, `interface` and `source`.",
			},
			"interface": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Outgoing network interface. Defaults to the instance's interface, or to the one " +
					"that `via` is on.",
			},
			"source": schema.StringAttribute{
				CustomType:          iptypes.IPAddressType{},
				Optional:            true,
				PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "Preferred source address, usually a VIP.",
			},
			"metric": schema.Int64Attribute{
				Optional:            true,
				MarkdownDescription: "Route metric. Lower values are preferred. If unset, the kernel default applies.",
			},
			"table": schema.Int64Attribute{
				Optional:            true,
				MarkdownDescription: "Number of the routing table. Defaults to the main table.",
			},
		}},
	}
}

// virtualRoutesSpec reads the attribute.
func virtualRoutesSpec(v types.List) (routes []spec.VirtualRoute) {
	for _, element := range v.Elements() {
		o, _ := element.(types.Object)
		routes = append(routes, spec.VirtualRoute{
			Destination: attribute.ParsePrefix(attribute.Get[cidrtypes.IPPrefix](o, "destination")),
			Via:         attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "via")),
			Interface:   attribute.Get[types.String](o, "interface").ValueString(),
			OnLink:      attribute.BoolOr(attribute.Get[types.Bool](o, "onlink"), false),
			Type:        attribute.StringOr[spec.RouteType](attribute.Get[types.String](o, "type"), ""),
			Source:      attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "source")),
			Metric:      attribute.IntOr(attribute.Get[types.Int64](o, "metric"), 0),
			Table:       attribute.IntOr(attribute.Get[types.Int64](o, "table"), 0),
		})
	}
	return routes
}

// virtualRoutesValue returns the attribute. An empty list is null if it is null in prior.
func virtualRoutesValue(v []spec.VirtualRoute, prior types.List) types.List {
	elements := make([]attr.Value, len(v))
	for i, r := range v {
		had := attribute.ElementOf(prior, i)
		elements[i] = types.ObjectValueMust(virtualRouteType().AttrTypes, map[string]attr.Value{
			"destination": cidrtypes.NewIPPrefixValue(r.Destination.String()),
			"via":         attribute.AddressOrNull(r.Via),
			"interface":   attribute.StringValue(r.Interface, had, "interface"),
			"onlink":      attribute.TrueValue(r.OnLink, had, "onlink"),
			"type":        attribute.StringValue(r.Type, had, "type"),
			"source":      attribute.AddressOrNull(r.Source),
			"metric":      attribute.IntOrNull(r.Metric, attribute.Get[types.Int64](had, "metric")),
			"table":       attribute.IntOrNull(r.Table, attribute.Get[types.Int64](had, "table")),
		})
	}
	return attribute.ListOrNull(virtualRouteType(), elements, prior)
}
