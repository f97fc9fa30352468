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
	lifecycle.MeantModel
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

// CopyWriteOnly copies the values that Terraform passes only in the configuration.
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
	v.HealthCheck = healthcheck.OfServer.Spec(m.HealthCheck, m.configHealthCheck, false)
	v.InitialState = attribute.StringOr[spec.InitialState](m.InitialState, "")
	v.DrainTimeout = attribute.DurationPointer(m.DrainTimeout, spec.DefaultDrainTimeout)
	v.SlowStart = attribute.DurationPointer(m.SlowStart, 0)
	v.OnFailure = attribute.StringOr[spec.FailureAction](m.OnFailure, "")
	v.ForwardingMethod = attribute.StringOr[spec.ForwardingMethod](m.ForwardingMethod, "")
	v.Tunnel = tunnelObject.ReadKnown(m.Tunnel)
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
	m.HealthCheck = healthcheck.OfServer.Value(v.HealthCheck, m.HealthCheck, false)
	m.InitialState = attribute.StringOrNull(v.InitialState, m.InitialState)
	m.DrainTimeout = attribute.DurationPointerValue(v.DrainTimeout)
	m.SlowStart = attribute.DurationPointerValue(v.SlowStart)
	m.OnFailure = attribute.StringOrNull(v.OnFailure, m.OnFailure)
	m.ForwardingMethod = attribute.StringOrNull(v.ForwardingMethod, m.ForwardingMethod)
	m.Tunnel = tunnelObject.Value(v.Tunnel, m.Tunnel)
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
		MarkdownDescription: "Manages one backend of a virtual server, like `real_server` in keepalived, on all directors (the " +
			"hosts that run `lvs-agent`). It is identified by its virtual server, address and port, so changing any of them " +
			"forces replacement.",
		Attributes: map[string]schema.Attribute{
			"virtual_server": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "Name of the virtual server. Use a reference such as `lvs_virtual_server.web.name`, " +
					"so that Terraform orders the changes and updates the server in place when the virtual server is " +
					"renamed. Moving the server to a different virtual server forces replacement.",
			},
			"address": schema.StringAttribute{
				CustomType: iptypes.IPAddressType{},
				Required:   true,
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualAddress(),
					stringplanmodifier.RequiresReplace()},
				MarkdownDescription: "IP address of the real server. It must be in the service's address family, except " +
					"with the `tunnel` forwarding method.",
			},
			"port": schema.Int64Attribute{
				Required:      true,
				PlanModifiers: []planmodifier.Int64{int64planmodifier.RequiresReplace()},
				MarkdownDescription: "Port of the real server, 1 to 65535. The `dr` and `tunnel` forwarding methods do " +
					"not rewrite the port, so it must match the service's port, or be `0` for a service with a " +
					"`firewall_mark` or port `0`.",
			},
			"meant":           suppressibleOfServers.Attribute(),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx, serverTimeoutNotes),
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
		"weight": attribute.Int(d.Weight, "Share of new connections relative to the other servers, 0 to 65535. At 0, the "+
			"server receives no new connections."),
		"description": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "Text that the status page shows next to the server, such as its host name: one line of " +
				"up to 200 characters.",
		},
		// It has no schema default, so that a state without the attribute plans no change even with -refresh=false.
		"backup": schema.BoolAttribute{
			Optional: true,
			MarkdownDescription: "Makes this a backup server. It is health-checked, but gets traffic only while the total weight " +
				"of the other healthy servers is below the virtual server's `quorum`. Defaults to `false`.",
		},
		"forwarding_method": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "Forwarding method for this server: " + attribute.CodeList(spec.ForwardingMethods()) + ". " +
				"Defaults to the virtual server's setting.",
		},
		"tunnel": tunnelObject.Single("Encapsulation for this server with the `tunnel` forwarding method. Defaults to the " +
			"virtual server's setting."),
		"upper_threshold": attribute.Int(d.UpperThreshold, "Connection count at which the server stops receiving new "+
			"connections, 0 to 2147483647. 0 means no limit. The kernel counts open connections and closed ones, which it keeps "+
			"for up to 2 minutes by default, so 10 short connections per second can reach a limit of 1200. `lvs-agent status` shows "+
			"both counts at the limit. If all servers are at their limits, the service refuses new clients. The limit does not apply "+
			"to clients that persistence has already assigned to the server."),
		"lower_threshold": attribute.Int(d.LowerThreshold, "Connection count below which a server that reached "+
			"`upper_threshold` receives new connections again. Must be less than `upper_threshold`. With 0, the kernel "+
			"uses three quarters of `upper_threshold`."),
		"health_check": healthcheck.OfServer.Attribute("Health check that each director runs against this server. At least one " +
			"check type is required, and all configured types must pass. Defaults to the virtual server's health check."),
		"initial_state": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "State of the server before its first check, `down` or `up`. Defaults to the virtual " +
				"server's setting.",
		},
		"on_failure": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "Action when the server fails its health check: `remove` deletes it from the IPVS " +
				"table, and `quiesce` sets its weight to 0. `quiesce` is rejected where weight 0 does not stop new " +
				"traffic. Defaults to the virtual server's setting.",
		},
		"drain_timeout": attribute.OptionalDuration("How long the server's connections may take to finish when you remove it from " +
			"the configuration: `0s` (remove immediately) to `24h`. Defaults to the virtual server's setting."),
		"slow_start": attribute.OptionalDuration("How long the server's weight takes to ramp up after it becomes " +
			"healthy: `1s` to `1h`, or `0s` to disable slow start. Defaults to the virtual server's setting."),
	}
}
