package ipvs

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setdefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/healthcheck"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/notify"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type virtualServerModel struct {
	lifecycle.Defaults[spec.VirtualServer]
	placement.Model
	lifecycle.MeantModel
	lifecycle.TimeoutsModel
	Name             types.String         `tfsdk:"name"`
	Address          iptypes.IPAddress    `tfsdk:"address"`
	Port             types.Int64          `tfsdk:"port"`
	AdditionalPorts  types.Set            `tfsdk:"additional_ports"`
	FirewallMark     types.Int64          `tfsdk:"firewall_mark"`
	Family           types.String         `tfsdk:"family"`
	Protocol         types.String         `tfsdk:"protocol"`
	Scheduler        types.String         `tfsdk:"scheduler"`
	SchedulerFlags   types.Set            `tfsdk:"scheduler_flags"`
	ForwardingMethod types.String         `tfsdk:"forwarding_method"`
	Tunnel           types.Object         `tfsdk:"tunnel"`
	SourceNAT        types.Object         `tfsdk:"source_nat"`
	Clients          types.Object         `tfsdk:"clients"`
	Persistence      types.Object         `tfsdk:"persistence"`
	Recommended      types.Bool           `tfsdk:"recommended"`
	OnePacket        types.Bool           `tfsdk:"one_packet"`
	HealthCheck      types.Object         `tfsdk:"health_check"`
	InitialState     types.String         `tfsdk:"initial_state"`
	OnFailure        types.String         `tfsdk:"on_failure"`
	DrainTimeout     timetypes.GoDuration `tfsdk:"drain_timeout"`
	SlowStart        timetypes.GoDuration `tfsdk:"slow_start"`
	Quorum           types.Object         `tfsdk:"quorum"`
	FailOpen         types.Object         `tfsdk:"fail_open"`
	SorryServer      types.Object         `tfsdk:"sorry_server"`
	Follow           types.String         `tfsdk:"follow"`
	Notify           types.Map            `tfsdk:"notify"`

	// configHealthCheck is the health_check of the configuration, and configNotify has the secrets of its notify.
	// Both are null in a plan and a state.
	configHealthCheck types.Object
	configNotify      types.Map
}

func (m *virtualServerModel) SetName(name string) { m.Name = types.StringValue(name) }

func (m *virtualServerModel) Key() string { return m.Name.ValueString() }

// CopyWriteOnly copies the values that Terraform passes only in the configuration.
func (m *virtualServerModel) CopyWriteOnly(config *virtualServerModel) {
	m.configHealthCheck = config.HealthCheck
	m.configNotify = config.Notify
}

func (m *virtualServerModel) ToSpec(director string) spec.VirtualServer {
	v := spec.DefaultVirtualServer()
	v.Address = attribute.ParseAddress(m.Address)
	v.Port = attribute.IntOr(m.Port, 0)
	v.AdditionalPorts = attribute.StringSet(m.AdditionalPorts)
	v.FirewallMark = int64(attribute.IntOr(m.FirewallMark, 0))
	v.Family = attribute.StringOr[spec.Family](m.Family, "")
	v.Protocol = attribute.StringOr(m.Protocol, v.Protocol)

	v.Recommended = attribute.BoolOr(m.Recommended, true)
	if v.Recommended {
		v.Scheduler = recommended.Scheduler
	}
	v.Scheduler = attribute.StringOr(m.Scheduler, v.Scheduler)
	v.SchedulerFlags = attribute.StringSet(m.SchedulerFlags)
	v.ForwardingMethod = attribute.StringOr[spec.ForwardingMethod](m.ForwardingMethod, "")
	v.Tunnel = tunnelObject.ReadKnown(m.Tunnel)
	v.SourceNAT = sourceNATObject.ReadKnown(m.SourceNAT)
	v.Clients = clientsObject.ReadKnown(m.Clients)
	v.Persistence = persistenceObject.ReadPresent(m.Persistence, types.Object{})
	v.OnePacket = attribute.BoolOr(m.OnePacket, false)

	v.HealthCheck = healthcheck.OfService.Spec(m.HealthCheck, m.configHealthCheck, v.Recommended)
	v.InitialState = attribute.StringOr(m.InitialState, v.InitialState)
	v.DrainTimeout = attribute.DurationOr(m.DrainTimeout, v.DrainTimeout, v.DrainTimeout)
	v.SlowStart = attribute.DurationOr(m.SlowStart, v.SlowStart, v.SlowStart)
	v.OnFailure = attribute.StringOr[spec.FailureAction](m.OnFailure, "")
	v.Quorum = quorumSpec(m.Quorum)
	v.FailOpen = failOpenObject.ReadKnown(m.FailOpen)
	v.SorryServer = sorryServerObject.ReadKnown(m.SorryServer)
	v.Follow = attribute.StringOr(m.Follow, "")
	v.Notify = notify.Spec(m.Notify, m.configNotify, director)
	return v
}

func (m *virtualServerModel) FromSpecs(actual map[string]spec.VirtualServer) {
	m.Notify, actual = notify.RefreshCommands(m.Notify, actual, virtualServerHooks)

	v := drift.MergeAgreed(m.ToSpec(""), actual)
	m.Address = attribute.AddressOrNull(v.Address)
	m.Port = attribute.IntOrNull(v.Port, m.Port)
	m.AdditionalPorts = attribute.StringSetOrNull(v.AdditionalPorts, m.AdditionalPorts)
	m.FirewallMark = attribute.IntOrNull(int(v.FirewallMark), m.FirewallMark)
	m.Family = attribute.StringOrNull(v.Family, m.Family)
	m.Protocol = types.StringValue(string(v.Protocol))

	m.Scheduler = types.StringValue(v.Scheduler)
	m.SchedulerFlags = attribute.StringSetValue(v.SchedulerFlags)
	m.ForwardingMethod = types.StringValue(string(v.ForwardingMethod))
	m.Tunnel = tunnelObject.Value(v.Tunnel, m.Tunnel)
	m.SourceNAT = sourceNATObject.Value(v.SourceNAT, m.SourceNAT)
	m.Clients = clientsObject.Value(v.Clients, m.Clients)
	m.Persistence = persistenceObject.Value(v.Persistence, m.Persistence)
	m.Recommended = types.BoolValue(v.Recommended)
	m.OnePacket = types.BoolValue(v.OnePacket)

	m.HealthCheck = healthcheck.OfService.Value(v.HealthCheck, m.HealthCheck, v.Recommended)
	m.InitialState = types.StringValue(string(v.InitialState))
	m.DrainTimeout = attribute.DurationValue(v.DrainTimeout)
	m.SlowStart = attribute.DurationValue(v.SlowStart)
	m.OnFailure = attribute.StringOrNull(v.OnFailure, m.OnFailure)
	m.Quorum = quorumObject.Value(&v.Quorum, m.Quorum)
	m.FailOpen = failOpenObject.Value(v.FailOpen, m.FailOpen)
	m.SorryServer = sorryServerObject.Value(v.SorryServer, m.SorryServer)
	m.Follow = attribute.StringOrNull(v.Follow, m.Follow)
	m.Notify = notify.Value(v.Notify, m.Notify)
}

// specToValidate returns the spec with valid values in place of unknown ones, so that known values cause no false
// errors.
func (m *virtualServerModel) specToValidate() spec.VirtualServer {
	v := m.ToSpec("")
	if m.FirewallMark.IsUnknown() && m.Address.IsNull() {
		v.FirewallMark = 1
	}
	if m.Protocol.IsUnknown() {
		v.Protocol = spec.UDP
	}
	if m.Recommended.IsUnknown() {
		v.Recommended = false
	}
	if m.Scheduler.IsUnknown() {
		v.Scheduler = ""
	}
	return v
}

func (m *virtualServerModel) Validate(director string) spec.FieldErrors {
	v := m.specToValidate()
	v.Notify = notify.SpecToValidate(m.Notify, m.configNotify, director)

	return slices.Concat(spec.ValidateName(m.Key()), v.Validate(), validateOnePacket(v))
}

// validateOnePacket rejects a scheduler that balances nothing. The agent accepts it, because stored services may have it.
func validateOnePacket(v spec.VirtualServer) spec.FieldErrors {
	if !v.Recommended || !v.SendsAllPacketsToOneServer() {
		return nil
	}

	return spec.FieldErrors{{
		Pointer: "/scheduler",
		Detail: fmt.Sprintf("%s counts connections, and one_packet leaves none, so one server would get all packets: use %s, or omit it",
			v.Scheduler, recommended.Scheduler),
	}}
}

func (m *virtualServerModel) ConfigPointer(director, pointer string) string {
	return notify.ConfigPointer(m.Notify, director, pointer)
}

func (m *virtualServerModel) DirectorsToValidate() []string {
	return notify.Commands(m.Notify).DirectorsToValidate()
}

func (m *virtualServerModel) TargetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.Model.TargetDirectors(all)
	return targets, known, append(errs, placement.CheckCommands(notify.Commands(m.Notify), targets, all)...)
}

func (m *virtualServerModel) PrepareImport(actual map[string]spec.VirtualServer, _ []string) {
	m.Notify = notify.PrepareImport(actual, virtualServerHooks)
}

func virtualServerHooks(v *spec.VirtualServer) *map[string]spec.Hook { return &v.Notify }

func virtualServerSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultVirtualServer()
	return schema.Schema{
		MarkdownDescription: "Manages an IPVS service, like `virtual_server` in keepalived: a virtual IP address (VIP) and port " +
			"whose connections the kernel balances across real servers (`lvs_real_server`). One resource configures the service " +
			"on all directors, the hosts that run `lvs-agent`.",
		Attributes: map[string]schema.Attribute{
			"name": attribute.MutableName("virtual server", "Renaming is done in place and keeps real servers and "+
				"connections. Changing `address`, `port`, `protocol` or `firewall_mark` in the same apply forces "+
				"replacement."),
			"address": attribute.OptionalAddress("Virtual IP address (VIP) of the service, without a prefix length. " +
				"It usually belongs to a VRRP instance (`lvs_vrrp_instance`). Required unless `firewall_mark` is set."),
			"port": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Port of the service, 1 to 65535. Required with `address`. Port `0` requires " +
					"`persistence`, and matches every port of the address that no other service uses.",
			},
			"additional_ports": schema.SetAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Up to 64 more ports and ranges of the same service, such as `[443, \"30000-31000\"]`. They share " +
					"servers and persistence with `port`, and connections keep their port. Requires nftables. Adding the first " +
					"or removing the last breaks open connections. See [Several ports](../guides/ipvs.md#multiple-ports).",
			},
			"firewall_mark": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Firewall mark that identifies the service instead of `address` and `port`, 1 to " +
					"4294967295. It combines several addresses and ports into one service. You must configure the " +
					"directors' firewall to set the mark.",
			},
			"family": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Address family of the marked packets, `ipv4` or `ipv6`. Required with " +
					"`firewall_mark`. The same mark can identify one service in each family.",
			},
			"protocol": attribute.String(string(d.Protocol), "Transport protocol: "+attribute.CodeList(spec.Protocols())+". "+
				"With `firewall_mark`, it does not identify the service; set it to the protocol of the marked packets if "+
				"they all use the same one."),
			"scheduler": attribute.RecommendedString(types.StringValue(recommended.Scheduler), d.Scheduler, "IPVS scheduler: "+
				attribute.CodeList(spec.Schedulers())+". The plan checks that each director's kernel supports it. Defaults to `"+
				recommended.Scheduler+"`, or to `"+d.Scheduler+"` with `recommended = false`."),
			"scheduler_flags": schema.SetAttribute{
				ElementType: types.StringType,
				Optional:    true,
				Computed:    true,
				Default:     setdefault.StaticValue(attribute.StringSetValue(nil)),
				MarkdownDescription: "Flags for the `sh` and `mh` schedulers: " +
					attribute.CodeList(spec.SchedulerFlags()) + ". With `…-fallback`, a client whose server has weight 0 " +
					"is sent to another server instead of failing. With `…-port`, the hash includes the client's port as " +
					"well as its address.",
			},
			"forwarding_method": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "How packets are forwarded to the real servers: " +
					attribute.CodeList(spec.ForwardingMethods()) + ". There is no default, because each method requires " +
					"a different setup on the real servers. `dr` and `tunnel` do not rewrite the port, so real servers " +
					"must use the service's port. A real server can override the method.",
			},
			"tunnel":      tunnelObject.Single("Encapsulation for the `tunnel` forwarding method. Defaults to IP-in-IP."),
			"source_nat":  sourceNATAttribute(),
			"clients":     clientsAttribute(),
			"persistence": persistenceAttribute(),
			"recommended": attribute.Bool(true, "Whether the directors [derive what keeps the traffic safe](../guides/guarantee.md#defaults) where you "+
				"omit it: connection sync, probes of the servers, a narrow `fail_open`, and sysctls such as the forwarding for `nat`. "+
				"`false` is plain IPVS."),
			"one_packet": attribute.Bool(false, "Whether to schedule each packet independently, without tracking "+
				"connections. Use it on UDP or firewall mark services with single-packet requests, such as DNS."),
			"health_check": healthcheck.OfService.Attribute("Health check that each director runs against the real servers, such as `{ tcp " +
				"= {} }` or `{ http = { path = \"/healthz\" } }`. At least one check type is required, and all configured types " +
				"must pass. A server enters service after its first successful check. After `fall` consecutive failures, it is " +
				"taken out according to `on_failure`. If unset, `recommended` probes the servers' port, and otherwise every server " +
				"counts as healthy. A real server can override the check."),
			"initial_state": attribute.String(string(d.InitialState), "State of a real server before its first check. "+
				"With `down`, it stays out of the IPVS table until it passes. With `up`, it is in service until it "+
				"fails. Servers that are already in the table when the agent starts keep their state. A real server can "+
				"override this setting."),
			"on_failure": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "What happens to a real server that fails its health check. `remove` deletes it from the " +
					"IPVS table. `quiesce` sets its weight to 0, like keepalived's `inhibit_on_failure`, so that established " +
					"connections can finish. The default is `quiesce` wherever weight 0 stops new traffic. It does not with the " +
					"`dh` scheduler, with `sh` or `mh` without the fallback flag, over UDP (existing flows stay on the server), " +
					"or with `persistence` (known clients return to it). There, the default is `remove` and `quiesce` is " +
					"rejected, although the `expire_quiescent_template` sysctl allows it with `persistence`. `recommended` " +
					"[defaults to `quiesce`](../guides/ipvs.md#failed-servers) with `persistence`, `sh` and `mh` too. A real server can " +
					"override this setting.",
			},
			"drain_timeout": attribute.Duration(d.DrainTimeout, "How long a real server that you remove from the configuration "+
				"stays in the IPVS table with weight 0, so that its connections can finish: `0s` (remove immediately) to `24h`. "+
				"It leaves earlier if they have closed. A real server can override this setting."),
			"slow_start": attribute.Duration(d.SlowStart, "How long a real server's weight takes to ramp up from 1 to "+
				"its full value after it becomes healthy: `1s` to `1h`, or `0s` to disable slow start. It has no effect "+
				"at weight 1, so use larger weights, such as 100. A real server can override this setting."),
			"quorum":       quorumAttribute(),
			"fail_open":    failOpenAttribute(),
			"sorry_server": sorryServerAttribute(),
			"follow": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Name of a VRRP instance. The service is programmed into a director's IPVS table " +
					"only while that director is active in the instance. That keeps a backup which is also a `dr` or `tunnel` " +
					"server from forwarding connections back to the active director. The instance must exist on every director " +
					"of the service. If unset, the service is always programmed, unless `recommended` " +
					"[derives it](../guides/ipvs.md#directors-as-real-servers) on such a director.",
			},
			"notify": notify.Attribute("the virtual server and its real servers", spec.VirtualServerStates(),
				"How the program receives the notification. `event` passes it as JSON on standard input. The keepalived "+
					"styles apply only to VRRP instances."),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx, serviceTimeoutNotes),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
			"meant":           suppressible.Attribute(),
		},
	}
}
