package ipvs

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setdefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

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
	Persistence      types.Object         `tfsdk:"persistence"`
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

	// configHealthCheck is the health_check of the configuration, and WebhookSecrets has the secrets of its notify.
	// Both are null in a plan and a state.
	configHealthCheck types.Object
	webhookSecrets    map[string]spec.Secret
}

func (m *virtualServerModel) SetName(name string) { m.Name = types.StringValue(name) }

func (m *virtualServerModel) Key() string { return m.Name.ValueString() }

// CopyWriteOnly copies the values that Terraform passes in the configuration alone.
func (m *virtualServerModel) CopyWriteOnly(config *virtualServerModel) {
	m.configHealthCheck, m.webhookSecrets = config.HealthCheck, notify.WebhookSecrets(config.Notify)
}

func (m *virtualServerModel) ToSpec(string) spec.VirtualServer {
	v := spec.DefaultVirtualServer()
	v.Address = attribute.ParseAddress(m.Address)
	v.Port = attribute.IntOr(m.Port, 0)
	v.AdditionalPorts = attribute.StringSet(m.AdditionalPorts)
	v.FirewallMark = int64(attribute.IntOr(m.FirewallMark, 0))
	v.Family = attribute.StringOr[spec.Family](m.Family, "")
	v.Protocol = attribute.StringOr(m.Protocol, v.Protocol)
	v.Scheduler = attribute.StringOr(m.Scheduler, v.Scheduler)
	v.SchedulerFlags = attribute.StringSet(m.SchedulerFlags)
	v.ForwardingMethod = attribute.StringOr[spec.ForwardingMethod](m.ForwardingMethod, "")
	v.Tunnel = tunnelSpec(m.Tunnel)
	v.SourceNAT = sourceNATSpec(m.SourceNAT)
	v.Persistence = persistenceSpec(m.Persistence)
	v.OnePacket = attribute.BoolOr(m.OnePacket, false)
	v.HealthCheck = healthcheck.Spec(m.HealthCheck, m.configHealthCheck)
	v.InitialState = attribute.StringOr(m.InitialState, v.InitialState)
	v.DrainTimeout = attribute.DurationOr(m.DrainTimeout, v.DrainTimeout, v.DrainTimeout)
	v.SlowStart = attribute.DurationOr(m.SlowStart, v.SlowStart, v.SlowStart)
	v.OnFailure = attribute.StringOr[spec.FailureAction](m.OnFailure, "")
	v.Quorum = quorumSpec(m.Quorum)
	v.FailOpen = failOpenSpec(m.FailOpen)
	v.SorryServer = sorryServerSpec(m.SorryServer)
	v.Follow = attribute.StringOr(m.Follow, "")
	v.Notify = notify.Spec(m.Notify, m.webhookSecrets)
	return v
}

func (m *virtualServerModel) FromSpecs(actual map[string]spec.VirtualServer) {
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
	m.Tunnel = tunnelValue(v.Tunnel, m.Tunnel)
	m.SourceNAT = sourceNATValue(v.SourceNAT)
	m.Persistence = persistenceValue(v.Persistence, m.Persistence)
	m.OnePacket = types.BoolValue(v.OnePacket)
	m.HealthCheck = healthcheck.Value(v.HealthCheck, m.HealthCheck)
	m.InitialState = types.StringValue(string(v.InitialState))
	m.DrainTimeout = attribute.DurationValue(v.DrainTimeout)
	m.SlowStart = attribute.DurationValue(v.SlowStart)
	m.OnFailure = attribute.StringOrNull(v.OnFailure, m.OnFailure)
	m.Quorum = quorumValue(v.Quorum)
	m.FailOpen = failOpenValue(v.FailOpen)
	m.SorryServer = sorryServerValue(v.SorryServer, m.SorryServer)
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
	if m.Scheduler.IsUnknown() {
		v.Scheduler = ""
	}
	return v
}

func (m *virtualServerModel) Validate(string) spec.FieldErrors {
	v := m.specToValidate()
	return append(spec.ValidateName(m.Key()), v.Validate()...)
}

func (m *virtualServerModel) ConfigPointer(_, pointer string) string {
	return notify.WebhookPointer(m.Notify, pointer)
}

func virtualServerSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultVirtualServer()
	return schema.Schema{
		MarkdownDescription: "A service of the directors: an address and port, and how connections to it are spread " +
			"over real servers (`lvs_real_server`) by the kernel's IPVS.",
		Attributes: map[string]schema.Attribute{
			"name": attribute.MutableName("virtual server", "Another name changes in place: real servers and connections "+
				"stay. With another `address`, `port`, `protocol` or `firewall_mark` at the same time it is another "+
				"virtual server, and forces replacement."),
			"address": schema.StringAttribute{
				CustomType:    iptypes.IPAddressType{},
				Optional:      true,
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "Virtual IP address of the service, without a prefix length. A VRRP instance " +
					"(`lvs_vrrp_instance`) usually carries it. Needed, unless there is a `firewall_mark`.",
			},
			"port": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Port of the service, 1 to 65535, needed with an `address`. `0`, with " +
					"`persistence` alone, is every port of the address that no other service has.",
			},
			"additional_ports": schema.SetAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Up to 64 more ports and ranges of the same service, such as `[443, \"30000-31000\"]`. They share " +
					"servers and persistence with `port`, and connections keep their port. Requires nftables. Adding the first " +
					"or removing the last breaks open connections. See [Several ports](../guides/ipvs.md#several-ports).",
			},
			"firewall_mark": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Instead of `address` and `port`: what the directors' firewall has marked with " +
					"this number, 1 to 4294967295, so that many addresses and ports are one service. Setting the " +
					"mark is the firewall's own business.",
			},
			"family": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Family of what the firewall has marked, `ipv4` or `ipv6`: needed with a " +
					"`firewall_mark`. The same mark may be two services, one of each family.",
			},
			"protocol": attribute.String(string(d.Protocol), "Transport protocol: "+attribute.CodeList(spec.Protocols())+
				". With a `firewall_mark` it is no part of what the service is known by; there it says what is "+
				"marked, if that is of one protocol."),
			"scheduler": attribute.String(d.Scheduler, "IPVS scheduler, by the kernel's name: "+
				attribute.CodeList(spec.Schedulers())+
				". A kernel may lack some: a plan asks the directors."),
			"scheduler_flags": schema.SetAttribute{
				ElementType: types.StringType,
				Optional:    true,
				Computed:    true,
				Default:     setdefault.StaticValue(attribute.StringSetValue(nil)),
				MarkdownDescription: "Switches of the schedulers `sh` and `mh`: " + attribute.CodeList(spec.SchedulerFlags()) +
					". With `…-fallback` a client whose server has weight 0 goes to another one, instead of nowhere; " +
					"with `…-port` its port counts beside its address.",
			},
			"forwarding_method": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "How packets reach the real servers: " + attribute.CodeList(spec.ForwardingMethods()) +
					". There is no default, because each needs the real servers set up its own way. `dr` and " +
					"`tunnel` keep the port: a real server's must be the service's. A real server may have a method " +
					"of its own.",
			},
			"tunnel": tunnelAttribute("How packets are wrapped, with the forwarding method `tunnel`. Left out, it " +
				"is IP in IP."),
			"source_nat":  sourceNATAttribute(),
			"persistence": persistenceAttribute(),
			"one_packet": attribute.Bool(false, "Whether each packet is scheduled by itself and none is remembered as "+
				"a connection: for UDP, or a firewall mark, when requests are one packet, as of DNS."),
			"health_check": healthcheck.Attribute("How each director checks the real servers: at least one kind is " +
				"named, and every one that is named must pass. A server joins after its first pass and leaves, as " +
				"`on_failure` says, after `fall` failures in a row. Without a check every server counts as healthy. " +
				"A server may have a check of its own."),
			"initial_state": attribute.String(string(d.InitialState), "What a real server counts as until it is "+
				"checked: `down` is out of the table until it passes, `up` is in until it fails. What is in the "+
				"table already when an agent starts keeps its state. A server may say otherwise."),
			"on_failure": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "What becomes of a real server that fails: `remove` takes it out of the table, " +
					"`quiesce` gives it weight 0, so that its established connections may finish. Left out, it is " +
					"`quiesce` where weight 0 keeps clients away and `remove` elsewhere: with the schedulers `dh`, " +
					"and `sh` and `mh` without their fallback flag, which go on sending clients to it, and over UDP, " +
					"whose flows stay, and with `persistence`, which brings clients back. `quiesce` is refused " +
					"there, except with `persistence`, where the sysctl `expire_quiescent_template` makes it work. A " +
					"server may say otherwise.",
			},
			"drain_timeout": attribute.Duration(d.DrainTimeout, "How long the connections of a real server that is "+
				"removed are waited for: `0s`, which removes it at once, to `24h`. A server may say otherwise."),
			"slow_start": attribute.Duration(d.SlowStart, "How long the weight of a real server takes to grow from 1 "+
				"to its full value when it comes up: `0s`, at once, or `1s` to `1h`. A weight of 1 has nothing to "+
				"grow: use larger ones, such as 100. A server may say otherwise."),
			"quorum":       quorumAttribute(),
			"fail_open":    failOpenAttribute(),
			"sorry_server": sorryServerAttribute(),
			"follow": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Name of a VRRP instance: the service is in the kernel's table of a director only " +
					"while that is active in the instance. It is for directors that are real servers of each other, " +
					"with the forwarding method `dr` or `tunnel`: the table of a backup would send connections back " +
					"that the active director has sent to it. Each director of the service needs the instance. Left " +
					"out, the service is in the table always.",
			},
			"notify": notify.Attribute("the virtual server and its real servers", spec.VirtualServerStates(),
				"What a program is given: `event`, the notification as JSON is its input. keepalived's styles are "+
					"for VRRP instances."),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
			"meant":           suppressible.Attribute(),
		},
	}
}
