package ipvs

import (
	"context"
	"fmt"
	"maps"
	"math"
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/healthcheck"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type realServerModel struct {
	lifecycle.Defaults[spec.RealServer]
	placement.Model
	lifecycle.TimeoutsModel
	VirtualServer    types.String         `tfsdk:"virtual_server"`
	Address          iptypes.IPAddress    `tfsdk:"address"`
	Port             types.Int64          `tfsdk:"port"`
	Description      types.String         `tfsdk:"description"`
	Weight           types.Int64          `tfsdk:"weight"`
	Backup           types.Bool           `tfsdk:"backup"`
	ForwardingMethod types.String         `tfsdk:"forwarding_method"`
	Tunnel           types.Object         `tfsdk:"tunnel"`
	UpperThreshold   types.Int64          `tfsdk:"upper_threshold"`
	LowerThreshold   types.Int64          `tfsdk:"lower_threshold"`
	HealthCheck      types.Object         `tfsdk:"health_check"`
	InitialState     types.String         `tfsdk:"initial_state"`
	OnFailure        types.String         `tfsdk:"on_failure"`
	DrainTimeout     timetypes.GoDuration `tfsdk:"drain_timeout"`
	SlowStart        timetypes.GoDuration `tfsdk:"slow_start"`

	// configHealthCheck is the configuration's health_check, whose secrets are null in a plan and a state.
	configHealthCheck types.Object
	// ownWeights are the weights that directors keep if the configuration ignores changes to them.
	ownWeights map[string]int
}

func (m *realServerModel) SetName(name string) { m.VirtualServer = types.StringValue(name) }

func (m *realServerModel) Key() string {
	return spec.ServerKey{VirtualServer: m.VirtualServer.ValueString(), Address: m.addressPort()}.String()
}

func (m *realServerModel) addressPort() netip.AddrPort {
	return netip.AddrPortFrom(attribute.ParseAddress(m.Address), uint16(attribute.IntOr(m.Port, 0)))
}

// CopyWriteOnly copies the values that Terraform passes in the configuration alone.
func (m *realServerModel) CopyWriteOnly(config *realServerModel) {
	m.configHealthCheck = config.HealthCheck
}

func (m *realServerModel) ToSpec(director string) spec.RealServer {
	v := spec.DefaultRealServer()
	v.Weight = attribute.IntOr(m.Weight, v.Weight)
	if own, keeps := m.ownWeights[director]; keeps {
		v.Weight = own
	}
	v.Description = attribute.StringOr(m.Description, "")
	v.Backup = attribute.BoolOr(m.Backup, false)
	v.HealthCheck = healthcheck.Spec(m.HealthCheck, m.configHealthCheck)
	v.InitialState = attribute.StringOr[spec.InitialState](m.InitialState, "")
	v.DrainTimeout = attribute.DurationPointer(m.DrainTimeout, spec.DefaultDrainTimeout)
	v.SlowStart = attribute.DurationPointer(m.SlowStart, 0)
	v.OnFailure = attribute.StringOr[spec.FailureAction](m.OnFailure, "")
	v.ForwardingMethod = attribute.StringOr[spec.ForwardingMethod](m.ForwardingMethod, "")
	v.Tunnel = tunnelSpec(m.Tunnel)
	v.UpperThreshold = attribute.IntOr(m.UpperThreshold, v.UpperThreshold)
	v.LowerThreshold = attribute.IntOr(m.LowerThreshold, v.LowerThreshold)
	return v
}

func (m *realServerModel) FromSpecs(actual map[string]spec.RealServer) {
	v := drift.MergeAgreed(m.ToSpec(""), actual)
	m.Weight = types.Int64Value(int64(v.Weight))
	if v.Backup || !m.Backup.IsNull() {
		m.Backup = types.BoolValue(v.Backup)
	}
	m.Description = attribute.StringOrNull(v.Description, m.Description)
	m.HealthCheck = healthcheck.Value(v.HealthCheck, m.HealthCheck)
	m.InitialState = attribute.StringOrNull(v.InitialState, m.InitialState)
	m.DrainTimeout = attribute.DurationPointerValue(v.DrainTimeout)
	m.SlowStart = attribute.DurationPointerValue(v.SlowStart)
	m.OnFailure = attribute.StringOrNull(v.OnFailure, m.OnFailure)
	m.ForwardingMethod = attribute.StringOrNull(v.ForwardingMethod, m.ForwardingMethod)
	m.Tunnel = tunnelValue(v.Tunnel, m.Tunnel)
	m.UpperThreshold = types.Int64Value(int64(v.UpperThreshold))
	m.LowerThreshold = types.Int64Value(int64(v.LowerThreshold))
}

func (m *realServerModel) Validate(string) spec.FieldErrors {
	var errs spec.FieldErrors
	for _, e := range spec.ValidateName(m.VirtualServer.ValueString()) {
		errs = append(errs, spec.FieldError{Pointer: "/virtual_server", Detail: e.Detail})
	}
	server := m.addressPort()
	if port := attribute.IntOr(m.Port, 0); port != int(server.Port()) {
		// A netip.AddrPort cannot hold this port, so spec cannot validate it.
		errs = append(errs,
			spec.FieldError{Pointer: "/port", Detail: fmt.Sprintf("%d is out of range: use 1 to 65535", port)})
		server = netip.AddrPortFrom(server.Addr(), 1)
	}
	v := m.ToSpec("")
	if m.UpperThreshold.IsUnknown() {
		v.UpperThreshold = math.MaxInt32 // the lower threshold may be valid with the upper one that is still unknown
	}
	return append(errs, v.Validate(server)...)
}

func (m *realServerModel) Ignorable() *lifecycle.Ignorable[spec.RealServer] {
	return &lifecycle.Ignorable[spec.RealServer]{
		Name:  "weight",
		Value: &m.Weight,
		Of:    func(v spec.RealServer) int { return v.Weight },
		Keep:  func(weights map[string]int) { m.ownWeights = weights },
	}
}

func realServerSchema(ctx context.Context) schema.Schema {
	s := schema.Schema{
		MarkdownDescription: "A server behind a virtual server. Its service, address and port are what it is: " +
			"another one is another server, so each of them forces replacement.",
		Attributes: map[string]schema.Attribute{
			"virtual_server": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "Name of the virtual server. Refer to it, `lvs_virtual_server.web.name`, so " +
					"that Terraform knows the order, and the server follows in place when the virtual server gets another name. " +
					"Another virtual server forces replacement.",
			},
			"address": schema.StringAttribute{
				CustomType: iptypes.IPAddressType{},
				Required:   true,
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualAddress(),
					stringplanmodifier.RequiresReplace()},
				MarkdownDescription: "IP address of the server, of the same family as the service's, or of any with " +
					"the forwarding method `tunnel`.",
			},
			"port": schema.Int64Attribute{
				Required:      true,
				PlanModifiers: []planmodifier.Int64{int64planmodifier.RequiresReplace()},
				MarkdownDescription: "Port of the server, 1 to 65535. With the forwarding methods `dr` and `tunnel` " +
					"it is the service's, because they do not change it, and `0` for a service with a " +
					"`firewall_mark` or port `0`.",
			},
			"timeouts":        lifecycle.TimeoutsAttribute(ctx),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
		},
	}
	maps.Copy(s.Attributes, serverAttributes())
	return s
}

// serverAttributes returns the attributes of a real server that are not its key. A server in a group has the same ones.
func serverAttributes() map[string]schema.Attribute {
	d := spec.DefaultRealServer()
	return map[string]schema.Attribute{
		"weight": attribute.Int(d.Weight, "Share of new connections, relative to the other servers: 0 to 65535. 0 "+
			"takes no new ones."),
		"description": schema.StringAttribute{
			Optional:            true,
			MarkdownDescription: "Text that the status page shows beside the server, such as its host name: one line of up to 200 characters.",
		},
		// It has no schema default, so that a state without the attribute plans no change even with -refresh=false.
		"backup": schema.BoolAttribute{
			Optional: true,
			MarkdownDescription: "Makes this a backup server: it is health-checked, but takes traffic only while the " +
				"primary servers are below the service's `quorum`. Defaults to `false`.",
		},
		"forwarding_method": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "How packets reach this server: " + attribute.CodeList(spec.ForwardingMethods()) +
				". Left out, as those to the others of the service.",
		},
		"tunnel": tunnelAttribute("How packets to this server are wrapped, with the forwarding method `tunnel`. Left " +
			"out, as those to the others of the service."),
		"upper_threshold": attribute.Int(d.UpperThreshold, "Number of connections from which on the server gets no "+
			"new ones: 0 to 2147483647. 0 is no limit. A client that persistence keeps with the server comes "+
			"all the same."),
		"lower_threshold": attribute.Int(d.LowerThreshold, "Number of connections below which a server that had "+
			"reached `upper_threshold` gets new ones again: less than that. 0 leaves it to the kernel: "+
			"three quarters."),
		"health_check": healthcheck.Attribute("How each director checks this server: at least one kind is named, and " +
			"every one that is named must pass. Left out, it is checked as the service says."),
		"initial_state": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "What the server counts as until it is checked, `down` or `up`. Left out, it is " +
				"as the service says.",
		},
		"on_failure": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "What becomes of the server when it fails: `remove` takes it out of the table, " +
				"`quiesce` gives it weight 0. Left out, it is as the service says. `quiesce` is refused where weight " +
				"0 does not keep clients away.",
		},
		"drain_timeout": attribute.OptionalDuration("How long the server's connections are waited for when it is " +
			"removed: `0s`, which removes it at once, to `24h`. Left out, it is as the service says."),
		"slow_start": attribute.OptionalDuration("How long the server's weight takes to grow when it comes up: `0s`, " +
			"at once, or `1s` to `1h`. Left out, it is as the service says."),
	}
}
