package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// probes has the kinds of check, by the name of their attribute.
var probes = map[string]probe{
	"tcp":        newProbe(tcpCheckAttribute, tcpCheckSpec, tcpCheckValue, func(c *spec.HealthCheck) **spec.TCPCheck { return &c.TCP }),
	"http":       newProbe(httpCheckAttribute, httpCheckSpec, httpCheckValue, func(c *spec.HealthCheck) **spec.HTTPCheck { return &c.HTTP }),
	"dns":        newProbe(dnsCheckAttribute, dnsCheckSpec, dnsCheckValue, func(c *spec.HealthCheck) **spec.DNSCheck { return &c.DNS }),
	"grpc":       newProbe(grpcCheckAttribute, grpcCheckSpec, grpcCheckValue, func(c *spec.HealthCheck) **spec.GRPCCheck { return &c.GRPC }),
	"smtp":       newProbe(smtpCheckAttribute, smtpCheckSpec, smtpCheckValue, func(c *spec.HealthCheck) **spec.SMTPCheck { return &c.SMTP }),
	"udp":        newProbe(udpCheckAttribute, udpCheckSpec, udpCheckValue, func(c *spec.HealthCheck) **spec.UDPCheck { return &c.UDP }),
	"ping":       newProbe(pingCheckAttribute, pingCheckSpec, pingCheckValue, func(c *spec.HealthCheck) **spec.PingCheck { return &c.Ping }),
	"postgresql": databaseProbe(spec.PostgreSQL, func(c *spec.HealthCheck) **spec.DatabaseCheck { return &c.PostgreSQL }),
	"mysql":      databaseProbe(spec.MySQL, func(c *spec.HealthCheck) **spec.DatabaseCheck { return &c.MySQL }),
	"redis":      databaseProbe(spec.Redis, func(c *spec.HealthCheck) **spec.DatabaseCheck { return &c.Redis }),
	"script":     newProbe(scriptCheckAttribute, scriptCheckSpec, scriptCheckValue, func(c *spec.HealthCheck) **spec.ScriptCheck { return &c.Script }),
}

// probe converts one kind of check between its attribute and its field in a spec.HealthCheck.
type probe struct {
	schema   func() schema.Attribute
	toSpec   func(into *spec.HealthCheck, given, config types.Object)
	fromSpec func(from *spec.HealthCheck, prior types.Object) types.Object
}

// newProbe describes a kind of check. read also gets the attribute from the configuration, for its write-only values.
// write also gets the prior value, to preserve its spelling.
func newProbe[T any](describe func() schema.Attribute, read func(given, config types.Object) *T,
	write func(v T, prior types.Object) types.Object, field func(*spec.HealthCheck) **T,
) probe {
	of := attribute.NestedType(describe)
	return probe{
		schema: describe,
		toSpec: func(into *spec.HealthCheck, given, config types.Object) { *field(into) = read(given, config) },
		fromSpec: func(from *spec.HealthCheck, prior types.Object) types.Object {
			if v := *field(from); v != nil {
				return write(*v, prior)
			}
			return types.ObjectNull(of().AttrTypes)
		},
	}
}

// probeAddressAttribute is the destination of a probe, if it is not the server's own address.
func probeAddressAttribute() schema.Attribute {
	return schema.StringAttribute{
		CustomType:          iptypes.IPAddressType{},
		Optional:            true,
		PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualAddress()},
		MarkdownDescription: "Destination IP address. Defaults to the real server's address.",
	}
}

// probePortAttribute is the destination port of a probe, if it is not the server's own.
func probePortAttribute() schema.Attribute {
	return schema.Int64Attribute{
		Optional:            true,
		MarkdownDescription: "Destination port, 1 to 65535. Defaults to the real server's port.",
	}
}
