package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const grpcDescription = "gRPC check. Passes if the server's health service " +
	"([`grpc.health.v1`](https://grpc.io/docs/guides/health-checking/)) returns `SERVING`."

var grpcCheck = attribute.NewObject(nil, func(v *spec.GRPCCheck) attribute.Fields {
	return attribute.Fields{
		"address": addressField(&v.Address),
		"port":    portField(&v.Port),
		"service": attribute.OptionalStringField(&v.Service, "Name of the service to check, such as `shop.v1.Cart`. If unset, the "+
			"overall health of the server is checked."),
		"tls": tlsCheck.Field(&v.TLS, "Enables TLS. `tls = {}` verifies the server's certificate. If unset, the call is "+
			"unencrypted."),
	}
})
