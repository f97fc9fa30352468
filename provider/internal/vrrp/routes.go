package vrrp

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var routeObject = attribute.NewObject(nil, func(v *spec.VirtualRoute) attribute.Fields {
	return attribute.Fields{
		"destination": attribute.PrefixField(&v.Destination, "Destination network, such as `198.51.100.0/24`. Use `0.0.0.0/0` or "+
			"`::/0` for a default route.").Required(),
		"via": attribute.AddressField(&v.Via, "Address of the next hop. If unset, the destination is directly connected."),
		"onlink": attribute.OptionalBoolField(&v.OnLink, "Whether to treat `via` as directly connected even if it is outside the "+
			"interface's networks."),
		"type": attribute.OptionalStringField(&v.Type, "Type of a route that does not forward packets. `blackhole` drops them, "+
			"`unreachable` and `prohibit` also return an ICMP error, and `throw` continues the lookup in the next routing table. "+
			"Conflicts with `via`, `interface` and `source`."),
		"interface": attribute.OptionalStringField(&v.Interface, "Outgoing network interface. Defaults to the instance's interface, "+
			"or to the one that `via` is on."),
		"source": attribute.AddressField(&v.Source, "Preferred source address, usually a VIP."),
		"metric": attribute.OptionalIntField(&v.Metric, "Route metric. Lower values are preferred. If unset, the kernel default "+
			"applies."),
		"table": attribute.OptionalIntField(&v.Table, "Number of the routing table. Defaults to the main table."),
	}
})

func virtualRoutesAttribute() schema.Attribute {
	return routeObject.List("Routes to install on the active director. They have protocol number 112, and the agent modifies no " +
		"other routes.")
}
