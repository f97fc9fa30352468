// Package provider is the Terraform provider. It compares a configuration with the directors of a cluster, and changes
// the directors through the API of their agents.
//
// This package has the provider block, and lists the resources. Each resource is in a package of provider/internal:
//
//	lvs_vrrp_instance   vrrp/model.go
//	lvs_check_script    checkscript/model.go
//	lvs_virtual_server  ipvs/virtual_server_model.go
//	lvs_real_server     ipvs/real_server_model.go
//
// Those files have the schemas and their conversions. The other resources are in ipvs, ipvssettings and anycast. All of them
// share one implementation of plan, apply, read and import, in provider/internal/lifecycle.
//
// The provider takes no part in a failover. The VRRP election (agent/vrrp/internal/election) and the IPVS reconciler
// (agent/balance) run in the agents.
//
// It uses internal/client for the API, and internal/spec for the objects and their validation. It must not import
// anything from agent/.
package provider

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/action"
	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/function"
	fwlist "github.com/hashicorp/terraform-plugin-framework/list"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/actions"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/anycast"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkscript"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/datasources"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/functions"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vrrp"
)

// defaultAnnounceTimeout is how long a changed director may take to announce an address again.
const defaultAnnounceTimeout = time.Minute

type lvsProvider struct {
	version   string
	lookupEnv func(string) (string, bool)
	origin    func() client.Origin
	command   func() invocation.Command
	dial      client.DialFunc // nil for the real network
	// callTimeout bounds one call to a director; 0 means the client's default.
	callTimeout time.Duration
	// announceTimeout is the cluster's AnnounceTimeout; 0 means the default.
	announceTimeout time.Duration
	// planPause is how long a resource waits for others to be planned; 0 means the default.
	planPause time.Duration
}

// New returns a factory of providers with that version. Each provider has snapshots of its own.
func New(version string) func() provider.Provider {
	return func() provider.Provider { return newStandalone(version) }
}

func (p *lvsProvider) Metadata(_ context.Context, _ provider.MetadataRequest, resp *provider.MetadataResponse) {
	resp.TypeName = "lvs"
	resp.Version = p.version
}

func (*lvsProvider) Schema(_ context.Context, _ provider.SchemaRequest, resp *provider.SchemaResponse) {
	const each = " Can be overridden for each director in `directors`."
	director := accessAttributes("")
	director["endpoint"] = schema.StringAttribute{Required: true, MarkdownDescription: endpointDescription}
	director["partner_endpoint"] = schema.StringAttribute{Optional: true, MarkdownDescription: "URL at which the other directors reach " +
		"this one. Set it if `endpoint` is a [tunnel](guides/security.md#access-through-a-bastion) or a NAT address that only Terraform can use."}
	director["host_id"] = schema.StringAttribute{Optional: true, MarkdownDescription: "ID of the VM resource, if this configuration " +
		"[creates the host](guides/platforms.md#hosts-that-terraform-creates). An apply that creates or replaces the host then waits for its agent and configures it."}

	attributes := accessAttributes(each)
	maps.Copy(attributes, map[string]schema.Attribute{
		"endpoint": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "Shorthand for a single director, which is named `default`. " + endpointDescription + " " +
				"Conflicts with `directors`. Defaults to the environment variable `LVS_ENDPOINT`.",
		},
		"directors": schema.MapNestedAttribute{
			Optional: true,
			MarkdownDescription: "Directors of the cluster, keyed by a name of your choice that resources use to refer " +
				"to them. Defaults to the environment variable `LVS_DIRECTORS`, such as " +
				"`d1=https://192.0.2.11:8443,d2=https://192.0.2.12:8443`.",
			NestedObject: schema.NestedAttributeObject{Attributes: director},
		},
		"on_unreachable": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "What a plan or apply does when a director is unreachable: `error` fails, and `warn` " +
				"continues without the director. Defaults to the environment variable `LVS_ON_UNREACHABLE`, or else to " +
				"`error`.",
		},
		"wait_for_directors": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "How long an apply waits for a new director to boot, such as `5m`. A plan skips such a director. " +
				"Refreshing an existing object never waits. Defaults to the environment variable `LVS_WAIT_FOR_DIRECTORS`, or else " +
				"to `10m` if a director has a `host_id`, and to `0s` otherwise.",
		},
		"on_unmanaged": schema.StringAttribute{
			Optional:   true,
			Validators: []validator.String{stringvalidator.OneOf("warn", "drift", "ignore")},
			MarkdownDescription: "How a plan reports objects that were created through the API and that no resource manages, and other " +
				"programs' IPVS services on the address of a virtual server: `warn`, " +
				"`ignore`, or `drift`, which also makes `-detailed-exitcode` return 2. An apply never deletes them. Defaults to the " +
				"environment variable `LVS_ON_UNMANAGED`, or else to `warn`.",
		},
		"verify_changes": schema.BoolAttribute{
			Optional: true,
			MarkdownDescription: "Whether directors try each change first, and reject one that would take a working " +
				"service down. Defaults to the environment variable `LVS_VERIFY_CHANGES`, or else to `true`.",
		},
		"plan_id": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "A value that is unique to one plan, by which directors recognize a [saved plan](guides/safe-changes.md#pipelines) " +
				"when it is applied. Set it from an input variable. There is no environment variable, because a saved plan would not " +
				"store it. If it is unset or empty, directors infer the plan.",
		},
		"adopt_existing": schema.BoolAttribute{
			Optional: true,
			MarkdownDescription: "Whether creating an object that already exists on a director adopts and overwrites it. " +
				"If `false`, the apply fails with an error that shows the differences and how to import the object. " +
				"Defaults to the environment variable `LVS_ADOPT_EXISTING`, or else to `false`.",
		},
	})

	resp.Schema = schema.Schema{
		MarkdownDescription: "Manages highly available layer 4 load balancers on directors that run `lvs-agent`: VIP " +
			"failover (VRRP) or BGP anycast, IPVS virtual servers and real servers, and health checks.",
		Attributes: attributes,
	}
}

const endpointDescription = "URL of the agent's API: `https://HOST:PORT`, `unix:///PATH`, or `http://HOST:PORT` on loopback."

// accessAttributes returns the credential attributes of a director: token and certificates. scope is additional description
// text for the provider-wide ones.
func accessAttributes(scope string) map[string]schema.Attribute {
	describe := func(description, variable string) string {
		if scope != "" {
			description += " Defaults to the environment variable `" + variable + "`."
		}
		return description + scope
	}

	return map[string]schema.Attribute{
		"token": schema.StringAttribute{Optional: true, Sensitive: true,
			MarkdownDescription: describe("Bearer token for the agent's API.", "LVS_TOKEN")},
		"token_file": schema.StringAttribute{Optional: true, MarkdownDescription: describe("Path of a file with the token. "+
			"Conflicts with `token`.", "LVS_TOKEN_FILE")},
		"ca_cert_file": schema.StringAttribute{Optional: true, MarkdownDescription: describe("Path of a PEM file with the CA "+
			"certificates for verifying the agent's certificate. If no CA is configured, the system trust store is used.",
			"LVS_CA_CERT_FILE")},
		"ca_cert_pem": schema.StringAttribute{Optional: true, MarkdownDescription: describe("PEM-encoded CA certificates. "+
			"Conflicts with `ca_cert_file`.", "LVS_CA_CERT_PEM")},
		"client_cert_file": schema.StringAttribute{Optional: true, MarkdownDescription: describe("Path of a PEM file with "+
			"the client certificate.", "LVS_CLIENT_CERT_FILE")},
		"client_cert_pem": schema.StringAttribute{Optional: true, MarkdownDescription: describe("PEM-encoded client "+
			"certificate. Conflicts with `client_cert_file`.", "LVS_CLIENT_CERT_PEM")},
		"client_key_file": schema.StringAttribute{Optional: true, MarkdownDescription: describe("Path of a PEM file with the "+
			"private key of the client certificate.", "LVS_CLIENT_KEY_FILE")},
		"client_key_pem": schema.StringAttribute{Optional: true, Sensitive: true, MarkdownDescription: describe("PEM-encoded "+
			"private key of the client certificate. Conflicts with `client_key_file`.", "LVS_CLIENT_KEY_PEM")},
	}
}

// ValidateConfig validates the provider block.
func (*lvsProvider) ValidateConfig(ctx context.Context, req provider.ValidateConfigRequest,
	resp *provider.ValidateConfigResponse,
) {
	var m providerModel
	resp.Diagnostics.Append(req.Config.Get(ctx, &m)...)
	if resp.Diagnostics.HasError() {
		return
	}

	const summary = "Unable to Validate Provider"
	addError := resp.Diagnostics.AddAttributeError
	if !m.Endpoint.IsNull() && !m.Directors.IsNull() {
		addError(path.Root("endpoint"), summary, "endpoint and directors are both set: use endpoint for a single director, "+
			"directors for several.")
	}
	if !m.Directors.IsNull() && !m.Directors.IsUnknown() && len(m.Directors.Elements()) == 0 {
		addError(path.Root("directors"), summary,
			`No directors are configured: set directors = { d1 = { endpoint = "https://192.0.2.11:8443" } }.`)
	}

	switch value := cluster.UnreachablePolicy(m.OnUnreachable.ValueString()); {
	case m.OnUnreachable.IsNull() || m.OnUnreachable.IsUnknown():
	case value != cluster.UnreachableIsError && value != cluster.UnreachableIsWarning:
		addError(path.Root("on_unreachable"), summary, `Use "error" or "warn".`)
	}
	if _, err := m.wait(); err != nil {
		addError(path.Root("wait_for_directors"), summary, err.Error())
	}

	checkEndpoint := func(at path.Path, endpoint types.String) {
		if endpoint.IsNull() || endpoint.IsUnknown() {
			return
		}
		if err := client.CheckEndpoint(endpoint.ValueString()); err != nil {
			addError(at, summary, err.Error())
		}
	}
	check := func(at path.Path, a access) {
		for _, c := range a.credentials() {
			if !c.file.IsNull() && !c.text.IsNull() {
				addError(at.AtName(c.fileAttribute), summary, c.fileAttribute+" and "+c.textAttribute+" are both set: remove one.")
			}
		}
		checkEndpoint(at.AtName("endpoint"), a.Endpoint)
	}
	check(path.Empty(), m.access)

	for _, name := range slices.Sorted(maps.Keys(m.Directors.Elements())) {
		at := path.Root("directors").AtMapKey(name)
		if errs := spec.ValidateName(name); errs != nil {
			addError(at, summary, errs[0].Detail)
		}
		if other := spec.Lookalike(m.Directors.Elements(), name); other != "" && other < name {
			addError(at, summary, fmt.Sprintf("Director %q differs only in case: use a different name.", other))
		}
		check(at, m.director(name))
		checkEndpoint(at.AtName("partner_endpoint"), m.directorAttribute(name, "partner_endpoint"))
	}
}

// Configure makes a client for each director. It sends nothing, so an unreachable director is an error only for
// resources that need it.
func (p *lvsProvider) Configure(ctx context.Context, req provider.ConfigureRequest, resp *provider.ConfigureResponse) {
	var m providerModel
	resp.Diagnostics.Append(req.Config.Get(ctx, &m)...)
	if resp.Diagnostics.HasError() {
		return
	}

	// Until these are known, the provider stays unconfigured and its resources plan unknown values.
	if m.Directors.IsUnknown() || m.OnUnreachable.IsUnknown() || m.AdoptExisting.IsUnknown() {
		return
	}

	c, err := m.cluster(p.lookupEnv, readCredential, client.Config{
		Timeout:   p.callTimeout,
		Observe:   logExchange,
		OnWait:    logWait,
		Dial:      p.dial,
		UserAgent: "terraform-provider-lvs/" + p.version,
	})
	if err != nil {
		resp.Diagnostics.AddError("Unable to Configure Provider", err.Error())
		return
	}

	c.Origin = p.origin()
	switch id := m.PlanID.ValueString(); {
	case m.PlanID.IsUnknown():
		resp.Diagnostics.AddAttributeWarning(path.Root("plan_id"), "Plan ID Is Not Known", "plan_id is not known until the apply, so "+
			"directors cannot recognize this plan by it. Set it from an input variable.")
	case id != "":
		c.Origin.Run = ownership.NamedRun(id)
	}

	c.AnnounceTimeout = cmp.Or(p.announceTimeout, defaultAnnounceTimeout)
	run := lifecycle.NewRun(c, p.planPause, p.command)
	resp.ResourceData, resp.ListResourceData = run, run
	resp.DataSourceData = c
	resp.ActionData = actions.Data{Cluster: c, Impact: run.Impact()}
}

func (*lvsProvider) Resources(context.Context) []func() resource.Resource {
	return []func() resource.Resource{
		vrrp.NewInstanceResource,
		ipvs.NewVirtualServerResource,
		ipvs.NewRealServerResource,
		ipvs.NewGroupResource,
		checkscript.NewResource,
		ipvssettings.NewResource,
		anycast.NewPeerResource,
		anycast.NewAddressResource,
	}
}

func (*lvsProvider) DataSources(context.Context) []func() datasource.DataSource {
	return []func() datasource.DataSource{
		datasources.NewDirector,
		datasources.NewDirectors,
		datasources.NewVRRPInstance,
		datasources.NewVirtualServer,
		datasources.NewIPVSTable,
		datasources.NewUnmanagedObjects,
	}
}

func (p *lvsProvider) Functions(ctx context.Context) []func() function.Function {
	return []func() function.Function{
		functions.NewVirtualMAC,
		functions.NewActiveDownInterval,
		functions.NewParseService,
		functions.NewStrict(p.Resources(ctx)),
	}
}

func (*lvsProvider) Actions(context.Context) []func() action.Action {
	return []func() action.Action{
		actions.NewFailover,
		actions.NewDrain,
	}
}

func (p *lvsProvider) ListResources(ctx context.Context) (all []func() fwlist.ListResource) {
	for _, newResource := range p.Resources(ctx) {
		all = append(all, lifecycle.AsListResource(newResource))
	}
	return all
}
