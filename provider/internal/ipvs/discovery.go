package ipvs

import (
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var discoveryObject = attribute.NewObject(spec.DefaultDiscovery, func(v *spec.Discovery) attribute.Fields {
	return attribute.Fields{
		"dns": dnsDiscoveryObject.Field(&v.DNS, "DNS records that list the servers. Exactly one of `dns` and `file` is required."),
		"file": attribute.OptionalStringField(&v.File, "Path of a JSON file in Prometheus's `file_sd` format on each director. It must be "+
			"in `tracked_files` in `agent.hcl`.").IfUnknown(func() { v.File = "/unknown" }),
		"networks": attribute.Bind(&v.Networks, schema.ListAttribute{ElementType: types.StringType, Required: true,
			MarkdownDescription: "Networks that contain the servers, such as `10.1.0.0/16`: 1 to 100. Other addresses are rejected."},
			attribute.Unary(readNetworks), networksValue),
		"weight": attribute.IntField(&v.Weight, "Weight of each server, or of the heaviest one with SRV records: 1 to 65535. The virtual "+
			"server's `slow_start` ramps up to it, and its `quorum` counts it."),
		"interval":     attribute.DurationField(&v.Interval, "Time between lookups: `1s` to `1h`."),
		"remove_after": attribute.DurationField(&v.RemoveAfter, "How long successful lookups must omit a server before it drains: `1s` to `24h`."),
	}
})

var dnsDiscoveryObject = attribute.NewObject(spec.DefaultDNSDiscovery, func(v *spec.DNSDiscovery) attribute.Fields {
	return attribute.Fields{
		"name": attribute.RequiredStringField(&v.Name, "Fully qualified domain name. Search domains do not apply."),
		"type": attribute.StringField(&v.Type, "Record type: `A`, `AAAA` or `SRV`.").IfUnknown(func() { v.Type = "" }),
		"port": attribute.OptionalIntField(&v.Port, "Port of the servers, for `A` and `AAAA` records. Omit it only if the virtual "+
			"server has several ports."),
		"resolvers": attribute.StringListField(&v.Resolvers, "Up to three DNS servers to try in order, over TCP, such as "+
			"`127.0.0.1:8600`. Defaults to those in the director's `/etc/resolv.conf`."),
	}
})

func readNetworks(list types.List) (networks []netip.Prefix) {
	for _, text := range attribute.StringList(list) {
		network, _ := netip.ParsePrefix(text) // validation reports the zero value
		networks = append(networks, network)
	}
	return networks
}

func networksValue(networks []netip.Prefix, prior types.List) types.List {
	if len(networks) > 0 && slices.Equal(readNetworks(prior), networks) {
		return prior
	}
	return attribute.StringListValue(spec.Strings(networks), prior)
}
