package datasources

import (
	"context"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// directorDataSource shows one director, directorsDataSource all of them.
type directorDataSource struct{ clusterDataSource }

type directorsDataSource struct{ clusterDataSource }

// NewDirector returns the data source lvs_director.
func NewDirector() datasource.DataSource {
	return &directorDataSource{clusterDataSource{typeName: "lvs_director", title: "Director"}}
}

// NewDirectors returns the data source lvs_directors.
func NewDirectors() datasource.DataSource {
	return &directorsDataSource{clusterDataSource{typeName: "lvs_directors", title: "Directors"}}
}

type directorModel struct {
	Name string `tfsdk:"name"`
	directorFacts
}

// directorFacts has null for everything but reachable if the director does not respond.
type directorFacts struct {
	Reachable     bool                      `tfsdk:"reachable"`
	Version       *string                   `tfsdk:"version"`
	Dataplane     *string                   `tfsdk:"dataplane"`
	KernelRelease *string                   `tfsdk:"kernel_release"`
	IPVS          *ipvsFacts                `tfsdk:"ipvs"`
	Interfaces    map[string]interfaceFacts `tfsdk:"interfaces"`
	Schedulers    []string                  `tfsdk:"schedulers"`
	WakeUpJitter  *string                   `tfsdk:"wake_up_jitter"`
	Drift         []driftFacts              `tfsdk:"drift"`
}

type ipvsFacts struct {
	Available       bool     `tfsdk:"available"`
	Version         *string  `tfsdk:"version"`
	Reason          *string  `tfsdk:"reason"`
	ForeignServices []string `tfsdk:"foreign_services"`
}

type interfaceFacts struct {
	Up        bool     `tfsdk:"up"`
	Running   bool     `tfsdk:"running"`
	Addresses []string `tfsdk:"addresses"`
}

type driftFacts struct {
	Kind   string  `tfsdk:"kind"`
	Name   string  `tfsdk:"name"`
	Server *string `tfsdk:"server"`
	Field  string  `tfsdk:"field"`
	Actual string  `tfsdk:"actual"`
	Want   string  `tfsdk:"want"`
}

func factsAttributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{
		"reachable": flag("Whether the director responds. With `on_unreachable = \"error\"`, an unreachable director is " +
			"an error. With `warn`, its other attributes are null."),
		"version":        text("Version of the agent."),
		"dataplane":      text("`kernel`, or `memory` for an agent that only simulates the data plane."),
		"kernel_release": text("Kernel release, as printed by `uname -r`."),
		"ipvs": schema.SingleNestedAttribute{
			Computed: true, MarkdownDescription: "IPVS support in the kernel.",
			Attributes: map[string]schema.Attribute{
				"available": flag("Whether IPVS is available."),
				"version":   text("IPVS version, such as `1.2.1`."),
				"reason":    text("Why IPVS is unavailable, and which module to load."),
				"foreign_services": textList("Services in the IPVS table that the agent does not manage, such as `tcp/192.0.2.200:80`. The " +
					"agent never modifies them."),
			},
		},
		"interfaces": objectMap("Network interfaces of the host, by name.", map[string]schema.Attribute{
			"up":        flag("Whether the interface is administratively up."),
			"running":   flag("Whether the interface has a carrier."),
			"addresses": textList("Current addresses of the interface in CIDR notation, including VIPs."),
		}),
		"schedulers": textList("IPVS schedulers that are loaded or available as modules. Null if the agent cannot determine " +
			"them from `/lib/modules`."),
		"wake_up_jitter": text("Maximum wake-up latency of a real-time thread in the last five minutes, such as `1.2ms`. " +
			"Adverts are delayed by the same amount. Null if it is not measured."),
		"drift": schema.ListNestedAttribute{
			Computed: true, MarkdownDescription: "Differences between the kernel and the desired state.",
			NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
				"kind":   text("Kind of the object, such as `real_server`."),
				"name":   text("Name of the object. For a real server, this is the name of its virtual server."),
				"server": text("`ADDRESS:PORT` of a real server."),
				"field":  text("Field that differs."),
				"actual": text("Actual value."),
				"want":   text("Desired value."),
			}},
		},
	}
}

func (*directorDataSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	attributes := factsAttributes()
	maps.Copy(attributes, map[string]schema.Attribute{
		"name": schema.StringAttribute{Required: true, MarkdownDescription: "Name of the director in the provider " +
			"configuration, or `default` if the provider has a single `endpoint`."},
	})
	resp.Schema = schema.Schema{MarkdownDescription: "Reads a director's agent version, kernel capabilities, network " +
		"interfaces and drift.",
		Attributes: attributes}
}

func (*directorsDataSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Reads the attributes of `lvs_director` for every director of the provider.",
		Attributes: map[string]schema.Attribute{
			"directors": objectMap("The directors, by name.", factsAttributes()),
		},
	}
}

func (s *directorDataSource) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	var m directorModel
	resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root("name"), &m.Name)...)
	if resp.Diagnostics.HasError() || !s.ready(&resp.Diagnostics) {
		return
	}

	seen := readDirectors(ctx, &s.clusterDataSource, &resp.Diagnostics, []string{m.Name}, (*client.Client).Status)
	if resp.Diagnostics.HasError() {
		return
	}

	m.directorFacts = factsOf(seen[m.Name])
	resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
}

func (s *directorsDataSource) Read(ctx context.Context, _ datasource.ReadRequest, resp *datasource.ReadResponse) {
	if !s.ready(&resp.Diagnostics) {
		return
	}

	seen := readDirectors(ctx, &s.clusterDataSource, &resp.Diagnostics, s.cluster.DirectorNames(),
		(*client.Client).Status)
	if resp.Diagnostics.HasError() {
		return
	}

	all := map[string]directorFacts{}
	for _, name := range s.cluster.DirectorNames() {
		all[name] = factsOf(seen[name])
	}
	resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root("directors"), all)...)
}

// factsOf returns the facts of a status; s is nil for a director that did not respond.
func factsOf(s *spec.Status) directorFacts {
	if s == nil {
		return directorFacts{}
	}

	f := directorFacts{
		Reachable:     true,
		Version:       &s.Version,
		Dataplane:     &s.Dataplane,
		KernelRelease: stringPointer(s.Facts.KernelRelease),
		IPVS: &ipvsFacts{
			Available:       s.IPVS.Available,
			Version:         stringPointer(s.IPVS.Version),
			Reason:          stringPointer(s.IPVS.Reason),
			ForeignServices: append([]string{}, s.IPVS.ForeignServices...),
		},
		Interfaces:   map[string]interfaceFacts{},
		Schedulers:   s.Facts.Schedulers,
		WakeUpJitter: jitter(s.Facts.WakeUpJitter),
		Drift:        []driftFacts{},
	}

	for name, i := range s.Facts.Interfaces {
		f.Interfaces[name] = interfaceFacts{Up: i.Up, Running: i.Running, Addresses: append([]string{}, spec.Strings(i.Addresses)...)}
	}
	for _, d := range s.UnrepairedDrift() {
		f.Drift = append(f.Drift, driftFacts{string(d.Kind), d.Name, stringPointer(d.Server), d.Field, d.Actual, d.Want})
	}
	return f
}

// jitter returns nil if the director does not measure it.
func jitter(d spec.Duration) *string {
	if d == 0 {
		return nil
	}
	return new(d.String())
}
