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
		MarkdownDescription: "Routes that the active director has. In its kernel they are marked with the protocol " +
			"number 112; routes of others are left alone.",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"destination": schema.StringAttribute{
				CustomType:    cidrtypes.IPPrefixType{},
				Required:      true,
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualPrefix()},
				MarkdownDescription: "Network that the route leads to, such as `198.51.100.0/24`; `0.0.0.0/0` and " +
					"`::/0` are default routes.",
			},
			"via": schema.StringAttribute{
				CustomType:          iptypes.IPAddressType{},
				Optional:            true,
				PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "Address of the next router. Left out, the network is on the link.",
			},
			"onlink": schema.BoolAttribute{
				Optional: true,
				MarkdownDescription: "Whether `via` is on the link although no address of the interface is in its " +
					"network.",
			},
			"type": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "What becomes of packets that the route does not forward: `blackhole` drops " +
					"them, `unreachable` and `prohibit` also tell the sender, and `throw` goes on with the next " +
					"routing table. Such a route has neither `via` nor `interface` nor `source`.",
			},
			"interface": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Network interface of the directors. Defaults to the instance's, or to the one that `via` is on.",
			},
			"source": schema.StringAttribute{
				CustomType:          iptypes.IPAddressType{},
				Optional:            true,
				PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "Preferred source address, usually a virtual one.",
			},
			"metric": schema.Int64Attribute{
				Optional:            true,
				MarkdownDescription: "Metric: lower ones are preferred. Left out, the kernel's default.",
			},
			"table": schema.Int64Attribute{
				Optional:            true,
				MarkdownDescription: "Number of the routing table. Left out, the main one.",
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
