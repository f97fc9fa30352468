package datasources

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type ipvsTableDataSource struct{ clusterDataSource }

// NewIPVSTable returns the data source lvs_ipvs_table.
func NewIPVSTable() datasource.DataSource {
	return &ipvsTableDataSource{clusterDataSource{typeName: "lvs_ipvs_table", title: "IPVS Table"}}
}

type tableFacts struct {
	Services map[string]kernelServiceFacts  `tfsdk:"services"`
	Standby  map[string]standbyServiceFacts `tfsdk:"standby"`
}

type standbyServiceFacts struct {
	VirtualServer string `tfsdk:"virtual_server"`
	Reason        string `tfsdk:"reason"`
}

type kernelServiceFacts struct {
	VirtualServer  *string                           `tfsdk:"virtual_server"`
	Scheduler      string                            `tfsdk:"scheduler"`
	SchedulerFlags []string                          `tfsdk:"scheduler_flags"`
	OnePacket      bool                              `tfsdk:"one_packet"`
	Persistence    *kernelPersistenceFacts           `tfsdk:"persistence"`
	Connections    int64                             `tfsdk:"connections"`
	IncomingBytes  int64                             `tfsdk:"incoming_bytes"`
	OutgoingBytes  int64                             `tfsdk:"outgoing_bytes"`
	Destinations   map[string]kernelDestinationFacts `tfsdk:"destinations"`
}

type kernelPersistenceFacts struct {
	Timeout      string  `tfsdk:"timeout"`
	PrefixLength int64   `tfsdk:"prefix_length"`
	Engine       *string `tfsdk:"engine"`
}

type kernelDestinationFacts struct {
	ForwardingMethod      string  `tfsdk:"forwarding_method"`
	Tunnel                *string `tfsdk:"tunnel"`
	Weight                int64   `tfsdk:"weight"`
	UpperThreshold        int64   `tfsdk:"upper_threshold"`
	LowerThreshold        int64   `tfsdk:"lower_threshold"`
	ActiveConnections     int64   `tfsdk:"active_connections"`
	InactiveConnections   int64   `tfsdk:"inactive_connections"`
	PersistentConnections int64   `tfsdk:"persistent_connections"`
}

func (*ipvsTableDataSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Reads the IPVS table of each director, like `ipvsadm -Ln`, including services that the " +
			"agent does not manage.",
		Attributes: map[string]schema.Attribute{
			"directors": objectMap("Reachable directors, by name.", map[string]schema.Attribute{
				"services": objectMap("Services, by kernel identifier, such as `tcp/192.0.2.100:80`, `udp/[2001:db8::1]:53` or "+
					"`fwmark/5/ipv4`.", kernelServiceAttributes()),
				"standby": objectMap("Services that stay out of the table until the director is active in the VRRP instance that "+
					"they follow, by kernel identifier.", map[string]schema.Attribute{
					"virtual_server": text("Name of the virtual server."),
					"reason":         text("Why the service is not in the table."),
				}),
			}),
		},
	}
}

func kernelServiceAttributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{
		"virtual_server": text("Name of the virtual server (`lvs_virtual_server`). Null for a service that the agent " +
			"does not manage and never modifies."),
		"scheduler":       text("IPVS scheduler."),
		"scheduler_flags": textList("Enabled scheduler flags."),
		"one_packet":      flag("Whether one-packet scheduling is enabled."),
		"persistence": schema.SingleNestedAttribute{
			Computed: true, MarkdownDescription: "Persistence settings. Null if persistence is disabled.",
			Attributes: map[string]schema.Attribute{
				"timeout":       text("How long a client stays assigned to its real server."),
				"prefix_length": number("Prefix length by which client addresses are grouped."),
				"engine":        text("Persistence engine: `sip` or null."),
			},
		},
		"connections":    number("Number of connections since the service was created."),
		"incoming_bytes": number("Bytes sent to the real servers."),
		"outgoing_bytes": number("Bytes returned by the real servers through the director."),
		"destinations": objectMap("Destinations (real servers), by `ADDRESS:PORT`.", map[string]schema.Attribute{
			"forwarding_method": text("Forwarding method: `nat`, `dr` or `tunnel`. Services that the agent does not " +
				"manage can also have `local` or `bypass`."),
			"tunnel": text("Encapsulation with the `tunnel` forwarding method: `ipip`, `gue` or `gre`."),
			"weight": number("Weight of the destination. At 0, it receives no new connections."),
			"upper_threshold": number("Connection count at which the destination stops receiving new connections. 0 " +
				"means no limit."),
			"lower_threshold":        number("Connection count below which the destination receives new connections again."),
			"active_connections":     number("Number of established connections."),
			"inactive_connections":   number("Number of closing connections and UDP flows."),
			"persistent_connections": number("Number of clients assigned to the destination by persistence."),
		}),
	}
}

func (s *ipvsTableDataSource) Read(ctx context.Context, _ datasource.ReadRequest, resp *datasource.ReadResponse) {
	if !s.ready(&resp.Diagnostics) {
		return
	}

	all := map[string]tableFacts{}
	tables := readDirectors(ctx, &s.clusterDataSource, &resp.Diagnostics, s.cluster.DirectorNames(), (*client.Client).IPVSTable)
	for name, table := range tables {
		all[name] = tableFactsOf(table)
	}
	if resp.Diagnostics.HasError() {
		return
	}
	resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root("directors"), all)...)
}

func tableFactsOf(t *spec.IPVSTable) tableFacts {
	facts := tableFacts{Services: map[string]kernelServiceFacts{}, Standby: map[string]standbyServiceFacts{}}
	for key, s := range t.Standby {
		facts.Standby[key] = standbyServiceFacts{s.VirtualServer, s.Reason}
	}

	for key, s := range t.Services {
		f := kernelServiceFacts{
			VirtualServer:  stringPointer(s.VirtualServer),
			Scheduler:      s.Scheduler,
			SchedulerFlags: append([]string{}, s.SchedulerFlags...),
			OnePacket:      s.OnePacket,
			Connections:    int64(s.Traffic.Total.Connections),
			IncomingBytes:  int64(s.Traffic.Total.IncomingBytes),
			OutgoingBytes:  int64(s.Traffic.Total.OutgoingBytes),
			Destinations:   map[string]kernelDestinationFacts{},
		}
		if p := s.Persistence; p != nil {
			f.Persistence = &kernelPersistenceFacts{p.Timeout.String(), int64(p.PrefixLength), stringPointer(p.Engine)}
		}
		for address, d := range s.Destinations {
			f.Destinations[address] = kernelDestinationFactsOf(d)
		}
		facts.Services[key] = f
	}
	return facts
}

func kernelDestinationFactsOf(d spec.KernelDestination) kernelDestinationFacts {
	f := kernelDestinationFacts{
		ForwardingMethod:      d.ForwardingMethod,
		Weight:                int64(d.Weight),
		UpperThreshold:        int64(d.UpperThreshold),
		LowerThreshold:        int64(d.LowerThreshold),
		ActiveConnections:     int64(d.ActiveConnections),
		InactiveConnections:   int64(d.InactiveConnections),
		PersistentConnections: int64(d.PersistentConnections),
	}
	if d.Tunnel != nil {
		f.Tunnel = stringPointer(string(d.Tunnel.Type))
	}
	return f
}
