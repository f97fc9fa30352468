package datasources

import (
	"context"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type vrrpInstanceDataSource struct{ clusterDataSource }

// NewVRRPInstance returns the data source lvs_vrrp_instance.
func NewVRRPInstance() datasource.DataSource {
	return &vrrpInstanceDataSource{clusterDataSource{typeName: "lvs_vrrp_instance", title: "VRRP Instance"}}
}

type vrrpInstanceFacts struct {
	Name           string                 `tfsdk:"name"`
	ActiveDirector *string                `tfsdk:"active_director"`
	Directors      map[string]routerFacts `tfsdk:"directors"`
}

type routerFacts struct {
	State             string  `tfsdk:"state"`
	Reason            *string `tfsdk:"reason"`
	Since             *string `tfsdk:"since"`
	Priority          int64   `tfsdk:"priority"`
	EffectivePriority int64   `tfsdk:"effective_priority"`
	ActiveRouter      *string `tfsdk:"active_router"`
	Failover          bool    `tfsdk:"failover"`
}

func (*vrrpInstanceDataSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Reads the state of a VRRP instance on each director, including which director is active.",
		Attributes: map[string]schema.Attribute{
			"name": schema.StringAttribute{Required: true,
				MarkdownDescription: "Name of the VRRP instance."},
			"active_director": text("Name of the active director. Null if no director is active, or if more than one is, as during " +
				"a handover."),
			"directors": objectMap("Reachable directors that have the instance, by name.", map[string]schema.Attribute{
				"state":              text("`initialize`, `backup`, `active` or `fault`."),
				"reason":             text("Why the instance is in `fault`, or what a backup is waiting for."),
				"since":              text("Time of the last state transition (RFC 3339)."),
				"priority":           number("Configured priority."),
				"effective_priority": number("Priority after tracking weights are applied."),
				"active_router":      text("Address of the router that this director considers active."),
				"failover":           flag("Whether the director stays backup because of a manual failover."),
			}),
		},
	}
}

func (s *vrrpInstanceDataSource) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	m := vrrpInstanceFacts{Directors: map[string]routerFacts{}}
	resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root("name"), &m.Name)...)
	if resp.Diagnostics.HasError() || !s.ready(&resp.Diagnostics) {
		return
	}

	active := []string{}
	snapshots := readDirectors(ctx, &s.clusterDataSource, &resp.Diagnostics, s.cluster.DirectorNames(), (*client.Client).Snapshot)
	for name, snapshot := range snapshots {
		instance, ok := snapshot.VRRPInstances[m.Name]
		if !ok {
			continue
		}
		if instance.Status.State == spec.InstanceActive {
			active = append(active, name)
		}
		m.Directors[name] = routerOf(instance)
	}

	if len(m.Directors) == 0 {
		s.addNotFound(&resp.Diagnostics, m.Name)
	}
	if resp.Diagnostics.HasError() {
		return
	}

	if len(active) == 1 {
		m.ActiveDirector = &active[0]
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

func routerOf(instance spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]) routerFacts {
	s := instance.Status
	f := routerFacts{
		State:             string(s.State),
		Reason:            stringPointer(s.Reason),
		Priority:          int64(instance.Spec.Priority),
		EffectivePriority: int64(s.EffectivePriority),
		ActiveRouter:      stringPointer(s.ActiveRouter),
		Failover:          s.Failover,
	}
	if !s.Since.IsZero() {
		f.Since = stringPointer(s.Since.UTC().Format(time.RFC3339))
	}
	return f
}
