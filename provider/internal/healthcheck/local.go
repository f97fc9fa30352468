package healthcheck

import (
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// LocalProbes holds the probes of a check script, which are top-level attributes.
type LocalProbes struct {
	TCP        types.Object `tfsdk:"tcp"`
	HTTP       types.Object `tfsdk:"http"`
	DNS        types.Object `tfsdk:"dns"`
	GRPC       types.Object `tfsdk:"grpc"`
	SMTP       types.Object `tfsdk:"smtp"`
	UDP        types.Object `tfsdk:"udp"`
	Ping       types.Object `tfsdk:"ping"`
	PostgreSQL types.Object `tfsdk:"postgresql"`
	MySQL      types.Object `tfsdk:"mysql"`
	Redis      types.Object `tfsdk:"redis"`
}

func (m *LocalProbes) byName() map[string]*types.Object {
	return map[string]*types.Object{
		"tcp": &m.TCP, "http": &m.HTTP, "dns": &m.DNS, "grpc": &m.GRPC, "smtp": &m.SMTP, "udp": &m.UDP, "ping": &m.Ping,
		"postgresql": &m.PostgreSQL, "mysql": &m.MySQL, "redis": &m.Redis,
	}
}

// LocalAttributes returns the schema of LocalProbes: that of health_check, with the defaults of a director.
//
// Both have the same attributes, so validation and not the schema requires a destination. A description that ends in
// "Required." makes templates/list-required.awk list the attribute accordingly.
func LocalAttributes() map[string]schema.Attribute {
	all := map[string]schema.Attribute{}
	for name, f := range probeFields(&spec.Probes{}) {
		a := f.Schema.(schema.SingleNestedAttribute)
		address := a.Attributes["address"].(schema.StringAttribute)
		a.Attributes = maps.Clone(a.Attributes)

		address.MarkdownDescription = "Destination IP address. Required."
		if port, connects := a.Attributes["port"].(schema.Int64Attribute); connects {
			address.MarkdownDescription = "Destination IP address. Defaults to `127.0.0.1`. It cannot be a VIP of an instance " +
				"that tracks the script, because a backup does not have that address."
			port.MarkdownDescription = "Destination port, 1 to 65535. Required."
			a.Attributes["port"] = port
		}

		a.Attributes["address"] = address
		all[name] = a
	}
	return all
}

// ProbesSpec reads the probes. config has the write-only values.
func (m *LocalProbes) ProbesSpec(config LocalProbes) spec.Probes {
	var v spec.Probes
	values, secrets := m.byName(), config.byName()
	for name, f := range probeFields(&v) {
		f.Read(*values[name], *secrets[name])
	}
	return v
}

// SetProbes sets the attributes.
func (m *LocalProbes) SetProbes(p spec.Probes) {
	values := m.byName()
	for name, f := range probeFields(&p) {
		*values[name] = f.Value(*values[name]).(types.Object)
	}
}
