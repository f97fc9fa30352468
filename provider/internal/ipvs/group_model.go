package ipvs

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type realServerGroupModel struct {
	lifecycle.Defaults[spec.RealServerGroup]
	placement.Model
	lifecycle.MeantModel
	lifecycle.TimeoutsModel
	VirtualServer types.String `tfsdk:"virtual_server"`
	Servers       serversValue `tfsdk:"servers"`
	Discovery     types.Object `tfsdk:"discovery"`

	// decoded caches ToSpec, which is called several times, and concurrently for the directors.
	decoded atomic.Pointer[decodedServers]
}

type decodedServers struct {
	from  types.Dynamic
	group spec.RealServerGroup
}

func (m *realServerGroupModel) SetName(name string) { m.VirtualServer = types.StringValue(name) }

func (m *realServerGroupModel) Key() string { return m.VirtualServer.ValueString() }

func (m *realServerGroupModel) ToSpec(string) spec.RealServerGroup {
	last := m.decoded.Load()
	if last == nil || !last.from.Equal(m.Servers.Dynamic) {
		last = &decodedServers{from: m.Servers.Dynamic}
		last.group, _ = decodeServers(last.from) // validate reports its errors
		m.decoded.Store(last)
	}
	return spec.RealServerGroup{Servers: maps.Clone(last.group.Servers), Discovery: discoveryObject.ReadKnown(m.Discovery)}
}

func (m *realServerGroupModel) FromSpecs(actual map[string]spec.RealServerGroup) {
	group := drift.MergeAgreed(m.ToSpec(""), actual)
	m.Discovery = discoveryObject.Value(group.Discovery, m.Discovery)
	if group.Discovery != nil {
		m.Servers.Dynamic = types.DynamicNull()
		return
	}
	m.Servers.Dynamic = encodeServers(group, m.Servers.Dynamic)
}

func (m *realServerGroupModel) Validate(string) spec.FieldErrors {
	var errs spec.FieldErrors
	for _, e := range spec.ValidateName(m.Key()) {
		errs = append(errs, spec.FieldError{Pointer: "/virtual_server", Detail: e.Detail})
	}

	v, unreadable := decodeServers(m.Servers.Dynamic)
	if unreadable != nil {
		return append(errs, unreadable...)
	}

	bothKnown := !attribute.IsUnknown(m.Servers.Dynamic) && !m.Discovery.IsUnknown()
	hasServers := !attribute.IsNullOrUnknown(m.Servers.Dynamic)
	hasDiscovery := !m.Discovery.IsNull()
	if bothKnown && hasServers == hasDiscovery {
		return append(errs, spec.FieldError{Pointer: "/servers", Detail: "set exactly one of servers and discovery"})
	}

	v.Discovery = discoveryObject.ReadKnown(m.Discovery)
	return append(errs, v.Validate()...)
}

func realServerGroupSchema(ctx context.Context) schema.Schema {
	return schema.Schema{
		MarkdownDescription: "Manages all real servers of a virtual server as one resource. Use it for large pools, " +
			"because Terraform's run time grows quadratically with the number of resources. The group owns every real " +
			"server of its virtual server and cannot be combined with `lvs_real_server`.",
		Attributes: map[string]schema.Attribute{
			"virtual_server": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "Name of the virtual server. Use a reference such as `lvs_virtual_server.web.name`, " +
					"so that Terraform orders the changes and updates the group in place when the virtual server is " +
					"renamed. Moving the group to a different virtual server forces replacement.",
			},
			"servers": schema.DynamicAttribute{
				CustomType:    serversType{},
				Optional:      true,
				PlanModifiers: []planmodifier.Dynamic{useStateForEqualServers{}},
				MarkdownDescription: "Map of real servers, keyed by `address:port` in canonical form, such as " +
					"`192.0.2.21:80` or `[2001:db8::1]:80`. Each entry accepts these optional attributes of " +
					"[`lvs_real_server`](real_server.md), with the same defaults: " + serverAttributeNames() + ". " +
					"Servers that are removed from the map are drained. Exactly one of `servers` and `discovery` is required.",
			},
			"discovery": discoveryObject.Single("Has each director find the servers in DNS or in a file. The servers that it finds " +
				"are not in the Terraform state, and are not drift. See [Discovery](../guides/maintenance.md#discovery)."),
			"meant":           suppressibleOfServers.Attribute(),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx, serverTimeoutNotes),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
		},
	}
}

func serverAttributeNames() string {
	return attribute.CodeList(slices.Sorted(maps.Keys(serverAttributes())))
}
