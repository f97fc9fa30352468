package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var ruleObject = attribute.NewObject(nil, func(v *spec.VirtualRule) attribute.Fields {
	return attribute.Fields{
		"priority": attribute.RequiredIntField(&v.Priority, "Rules are evaluated in ascending order. The rule for the main table "+
			"has `32766`."),
		"table": attribute.RequiredIntField(&v.Table, "Number of the routing table for matching packets. The main table is `254`."),
		"family": attribute.OptionalStringField(&v.Family, "`ipv4` or `ipv6`. Defaults to the family of `from` or `to`, or else to "+
			"that of the instance."),
		"from":          attribute.PrefixField(&v.From, "Source network, such as `192.0.2.100/32`."),
		"to":            attribute.PrefixField(&v.To, "Destination network."),
		"firewall_mark": attribute.OptionalIntField(&v.FirewallMark, "Firewall mark of the packet."),
		"firewall_mask": attribute.OptionalIntField(&v.FirewallMask, "Bits of the mark that are compared. Defaults to all."),
		"input_interface": attribute.OptionalStringField(&v.InputInterface, "Interface that the packet arrived on (`iif`). `lo` "+
			"matches the director's own packets."),
		"output_interface": attribute.OptionalStringField(&v.OutputInterface, "Interface that the sending socket is bound to "+
			"(`oif`)."),
	}
})

func virtualRulesAttribute() schema.Attribute {
	return ruleObject.List("Policy routing rules (`ip rule`) to install on the active director. A packet must match every selector " +
		"of a rule. The rules have protocol number 112, and the agent modifies no others.")
}

// virtualRulesSpec reads the attribute. Unknown priorities and tables get valid placeholders that are not duplicates.
func virtualRulesSpec(list types.List) []spec.VirtualRule {
	rules := ruleObject.ReadList(list)
	for i := range rules {
		o := attribute.ElementOf(list, i)
		rules[i].Priority = attribute.IntOr(attribute.Get[types.Int64](o, "priority"), i+1)
		rules[i].Table = attribute.IntOr(attribute.Get[types.Int64](o, "table"), 1)
	}
	return rules
}
