package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var grpcCheckType = attribute.NestedType(grpcCheckAttribute)

func grpcCheckAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "gRPC check. Passes if the server's health service " +
			"([`grpc.health.v1`](https://grpc.io/docs/guides/health-checking/)) returns `SERVING`.",
		Attributes: map[string]schema.Attribute{
			"address": probeAddressAttribute(),
			"port":    probePortAttribute(),
			"service": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Name of the service to check, such as `shop.v1.Cart`. If unset, the overall health " +
					"of the server is checked.",
			},
			"tls": tlsCheckAttribute("Enables TLS. `tls = {}` verifies the server's certificate. If unset, the call is " +
				"unencrypted."),
		},
	}
}

// grpcCheckSpec reads the attribute. config is the same attribute in the configuration, which has the write-only
// values.
func grpcCheckSpec(o, config types.Object) *spec.GRPCCheck {
	return &spec.GRPCCheck{
		Address: attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address")),
		Port:    attribute.IntPointer(attribute.Get[types.Int64](o, "port")),
		Service: attribute.Get[types.String](o, "service").ValueString(),
		TLS:     tlsCheckSpec(attribute.Get[types.Object](o, "tls"), attribute.Get[types.Object](config, "tls")),
	}
}

func grpcCheckValue(v spec.GRPCCheck, prior types.Object) types.Object {
	return types.ObjectValueMust(grpcCheckType().AttrTypes, map[string]attr.Value{
		"address": attribute.AddressOrNull(v.Address), "port": attribute.IntPointerValue(v.Port),
		"service": attribute.StringValue(v.Service, prior, "service"),
		"tls":     tlsCheckValue(v.TLS, attribute.Get[types.Object](prior, "tls")),
	})
}
