package vrrp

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

var virtualRuleType = attribute.NestedType(virtualRulesAttribute)

func virtualRulesAttribute() schema.Attribute {
	network := func(description string) schema.Attribute {
		return schema.StringAttribute{
			CustomType:          cidrtypes.IPPrefixType{},
			Optional:            true,
			PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualPrefix()},
			MarkdownDescription: description,
		}
	}
	return schema.ListNestedAttribute{
		Optional: true,
		MarkdownDescription: "Policy routing rules (`ip rule`) to install on the active director. A packet must match " +
			"every selector of a rule. The rules have protocol number 112, and the agent modifies no others.",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"priority": schema.Int64Attribute{
				Required:            true,
				MarkdownDescription: "Rules are evaluated in ascending order. The rule for the main table has `32766`.",
			},
			"table": schema.Int64Attribute{
				Required:            true,
				MarkdownDescription: "Number of the routing table for matching packets. The main table is `254`.",
			},
			"family": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "`ipv4` or `ipv6`. Defaults to the family of `from` or `to`, or else to that of the instance.",
			},
			"from":          network("Source network, such as `192.0.2.100/32`."),
			"to":            network("Destination network."),
			"firewall_mark": schema.Int64Attribute{Optional: true, MarkdownDescription: "Firewall mark of the packet."},
			"firewall_mask": schema.Int64Attribute{
				Optional:            true,
				MarkdownDescription: "Bits of the mark that are compared. Defaults to all.",
			},
			"input_interface": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Interface that the packet arrived on (`iif`). `lo` matches the director's own packets.",
			},
			"output_interface": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Interface that the sending socket is bound to (`oif`).",
			},
		}},
	}
}

func virtualRulesSpec(v types.List) (rules []spec.VirtualRule) {
	for i, element := range v.Elements() {
		o, _ := element.(types.Object)
		rules = append(rules, spec.VirtualRule{
			Priority:        attribute.IntOr(attribute.Get[types.Int64](o, "priority"), i+1), // unknown ones are no duplicates
			Table:           attribute.IntOr(attribute.Get[types.Int64](o, "table"), 1),
			Family:          attribute.StringOr[spec.Family](attribute.Get[types.String](o, "family"), ""),
			From:            attribute.ParsePrefix(attribute.Get[cidrtypes.IPPrefix](o, "from")),
			To:              attribute.ParsePrefix(attribute.Get[cidrtypes.IPPrefix](o, "to")),
			FirewallMark:    attribute.IntOr(attribute.Get[types.Int64](o, "firewall_mark"), 0),
			FirewallMask:    attribute.IntOr(attribute.Get[types.Int64](o, "firewall_mask"), 0),
			InputInterface:  attribute.Get[types.String](o, "input_interface").ValueString(),
			OutputInterface: attribute.Get[types.String](o, "output_interface").ValueString(),
		})
	}
	return rules
}

// virtualRulesValue returns the attribute. An empty list is null if it is null in prior.
func virtualRulesValue(v []spec.VirtualRule, prior types.List) types.List {
	network := func(p netip.Prefix) attr.Value {
		if !p.IsValid() {
			return cidrtypes.NewIPPrefixNull()
		}
		return cidrtypes.NewIPPrefixValue(p.String())
	}
	elements := make([]attr.Value, len(v))
	for i, r := range v {
		had := attribute.ElementOf(prior, i)
		elements[i] = types.ObjectValueMust(virtualRuleType().AttrTypes, map[string]attr.Value{
			"priority":         types.Int64Value(int64(r.Priority)),
			"table":            types.Int64Value(int64(r.Table)),
			"family":           attribute.StringValue(r.Family, had, "family"),
			"from":             network(r.From),
			"to":               network(r.To),
			"firewall_mark":    attribute.IntOrNull(r.FirewallMark, attribute.Get[types.Int64](had, "firewall_mark")),
			"firewall_mask":    attribute.IntOrNull(r.FirewallMask, attribute.Get[types.Int64](had, "firewall_mask")),
			"input_interface":  attribute.StringValue(r.InputInterface, had, "input_interface"),
			"output_interface": attribute.StringValue(r.OutputInterface, had, "output_interface"),
		})
	}
	return attribute.ListOrNull(virtualRuleType(), elements, prior)
}
