package datasources

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

type virtualServerDataSource struct{ clusterDataSource }

// NewVirtualServer returns the data source lvs_virtual_server.
func NewVirtualServer() datasource.DataSource {
	return &virtualServerDataSource{clusterDataSource{typeName: "lvs_virtual_server", title: "Virtual Server"}}
}

type virtualServerFacts struct {
	Name      string                  `tfsdk:"name"`
	Directors map[string]serviceFacts `tfsdk:"directors"`
}

type serviceFacts struct {
	State           string                 `tfsdk:"state"`
	LiveWeight      int64                  `tfsdk:"live_weight"`
	SorryServer     bool                   `tfsdk:"sorry_server"`
	FailingOpen     bool                   `tfsdk:"failing_open"`
	BackupsActive   bool                   `tfsdk:"backups_active"`
	Standby         *string                `tfsdk:"standby"`
	AllowedNetworks int64                  `tfsdk:"allowed_networks"`
	DiscoveryError  *string                `tfsdk:"discovery_error"`
	Connections     int64                  `tfsdk:"connections"`
	IncomingBytes   int64                  `tfsdk:"incoming_bytes"`
	OutgoingBytes   int64                  `tfsdk:"outgoing_bytes"`
	RealServers     map[string]serverFacts `tfsdk:"real_servers"`
}

type serverFacts struct {
	Healthy             bool    `tfsdk:"healthy"`
	Backup              bool    `tfsdk:"backup"`
	Weight              int64   `tfsdk:"weight"`
	Reason              *string `tfsdk:"reason"`
	ActiveConnections   int64   `tfsdk:"active_connections"`
	InactiveConnections int64   `tfsdk:"inactive_connections"`
}

func (*virtualServerDataSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Reads the status of a virtual server on each director: its real servers, their health, and " +
			"the kernel's counters.",
		Attributes: map[string]schema.Attribute{
			"name": schema.StringAttribute{Required: true, MarkdownDescription: "Name of the virtual server."},
			"directors": objectMap("Reachable directors that have the service, by name. The active director carries the traffic.",
				map[string]schema.Attribute{
					"state":          text("`up` while the real servers meet the quorum, otherwise `down`."),
					"live_weight":    number("Sum of the weights of the servers that are up."),
					"sorry_server":   flag("Whether the sorry server is serving in place of the real servers."),
					"failing_open":   flag("Whether unhealthy servers get traffic because too few pass their health checks."),
					"backups_active": flag("Whether backup servers get traffic because the primary servers are below quorum."),
					"standby": text("Why the service is intentionally absent from the IPVS table: the director is not active in the " +
						"VRRP instance that the service follows. Null otherwise."),
					"discovery_error":  text("Why the list of discovered real servers is stale. Null otherwise."),
					"allowed_networks": number("Number of networks in `clients.allow`, or 0 if all clients are accepted."),
					"connections":      number("Number of connections since the service was created."),
					"incoming_bytes":   number("Bytes sent to the real servers."),
					"outgoing_bytes":   number("Bytes returned by the real servers through the director."),
					"real_servers": objectMap("The listed or discovered real servers, by `ADDRESS:PORT`.", map[string]schema.Attribute{
						"healthy":              flag("Whether the server passes its health checks."),
						"backup":               flag("Whether this is a backup server."),
						"weight":               number("Weight in the IPVS table, or 0 if the server is not in the table."),
						"reason":               text("Result of the last health check."),
						"active_connections":   number("Number of established connections."),
						"inactive_connections": number("Number of closing connections and UDP flows."),
					}),
				}),
		},
	}
}

func (s *virtualServerDataSource) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	m := virtualServerFacts{Directors: map[string]serviceFacts{}}
	resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root("name"), &m.Name)...)
	if resp.Diagnostics.HasError() || !s.ready(&resp.Diagnostics) {
		return
	}

	statuses := readDirectors(ctx, &s.clusterDataSource, &resp.Diagnostics, s.cluster.DirectorNames(), (*client.Client).Status)
	for name, status := range statuses {
		service, ok := status.VirtualServers[m.Name]
		if !ok {
			continue
		}

		f := serviceFacts{
			State:           service.State,
			LiveWeight:      int64(service.LiveWeight),
			SorryServer:     service.SorryServer,
			FailingOpen:     service.FailingOpen,
			BackupsActive:   service.BackupsActive,
			Standby:         stringPointer(service.Standby),
			AllowedNetworks: int64(service.AllowedNetworks),
			Connections:     int64(service.Traffic.Total.Connections),
			IncomingBytes:   int64(service.Traffic.Total.IncomingBytes),
			OutgoingBytes:   int64(service.Traffic.Total.OutgoingBytes),
			RealServers:     map[string]serverFacts{},
		}
		if service.Discovery != nil {
			f.DiscoveryError = stringPointer(service.Discovery.Error)
		}

		for address, server := range service.RealServers {
			f.RealServers[address] = serverFacts{
				Healthy:             server.Healthy,
				Backup:              server.Backup,
				Weight:              int64(server.Weight),
				Reason:              stringPointer(server.Reason),
				ActiveConnections:   int64(server.ActiveConnections),
				InactiveConnections: int64(server.InactiveConnections),
			}
		}
		m.Directors[name] = f
	}

	if len(m.Directors) == 0 {
		s.addNotFound(&resp.Diagnostics, m.Name)
	}
	if resp.Diagnostics.HasError() {
		return
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}
