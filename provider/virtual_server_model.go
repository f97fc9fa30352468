package provider

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type virtualServerModel struct {
	modelDefaults[spec.VirtualServer]
	placementModel
	meantModel
	timeoutsModel
	Name             types.String         `tfsdk:"name"`
	Address          iptypes.IPAddress    `tfsdk:"address"`
	Port             types.Int64          `tfsdk:"port"`
	FirewallMark     types.Int64          `tfsdk:"firewall_mark"`
	Family           types.String         `tfsdk:"family"`
	Protocol         types.String         `tfsdk:"protocol"`
	Scheduler        types.String         `tfsdk:"scheduler"`
	SchedulerFlags   types.Set            `tfsdk:"scheduler_flags"`
	ForwardingMethod types.String         `tfsdk:"forwarding_method"`
	Tunnel           types.Object         `tfsdk:"tunnel"`
	Persistence      types.Object         `tfsdk:"persistence"`
	OnePacket        types.Bool           `tfsdk:"one_packet"`
	HealthCheck      types.Object         `tfsdk:"health_check"`
	InitialState     types.String         `tfsdk:"initial_state"`
	OnFailure        types.String         `tfsdk:"on_failure"`
	DrainTimeout     timetypes.GoDuration `tfsdk:"drain_timeout"`
	SlowStart        timetypes.GoDuration `tfsdk:"slow_start"`
	Quorum           types.Object         `tfsdk:"quorum"`
	SorryServer      types.Object         `tfsdk:"sorry_server"`
	Follow           types.String         `tfsdk:"follow"`
	Notify           types.Map            `tfsdk:"notify"`

	// configHealthCheck is the health_check of the configuration, and webhookSecrets has the secrets of its notify.
	// Both are null in a plan and a state.
	configHealthCheck types.Object
	webhookSecrets    map[string]spec.Secret
}

func virtualServerKind() objectKind[spec.VirtualServer, spec.VirtualServerStatus] {
	k := namedKind(spec.KindVirtualServer, "lvs_virtual_server", "Virtual Server", "virtual server", (*client.Client).VirtualServers,
		func(s *spec.Snapshot) map[string]spec.VirtualServerSnapshot { return s.VirtualServers })
	k.warnings = virtualServerWarnings
	k.rollout = backupsFirst[spec.VirtualServer](carriesService)
	k.naming = naming[spec.VirtualServer]{
		attribute: "name",
		same:      func(a, b spec.VirtualServer) bool { return a.Endpoint() == b.Endpoint() },
		endpoint:  func(v spec.VirtualServer) string { return v.Endpoint() },
		needs:     []string{"address", "port", "protocol", "firewall_mark", "family"},
	}
	k.rules = virtualServerRules
	return k
}

func (m *virtualServerModel) setName(name string) { m.Name = types.StringValue(name) }

func (m *virtualServerModel) key() string { return m.Name.ValueString() }

// copyWriteOnly copies the values that Terraform passes in the configuration alone.
func (m *virtualServerModel) copyWriteOnly(config *virtualServerModel) {
	m.configHealthCheck, m.webhookSecrets = config.HealthCheck, webhookSecrets(config.Notify)
}

func (m *virtualServerModel) toSpec(string) spec.VirtualServer {
	v := spec.DefaultVirtualServer()
	v.Address = parseAddress(m.Address)
	v.Port = intOr(m.Port, 0)
	v.FirewallMark = int64(intOr(m.FirewallMark, 0))
	v.Family = stringOr[spec.Family](m.Family, "")
	v.Protocol = stringOr(m.Protocol, v.Protocol)
	v.Scheduler = stringOr(m.Scheduler, v.Scheduler)
	v.SchedulerFlags = stringSet(m.SchedulerFlags)
	v.ForwardingMethod = stringOr[spec.ForwardingMethod](m.ForwardingMethod, "")
	v.Tunnel = tunnelSpec(m.Tunnel)
	v.Persistence = persistenceSpec(m.Persistence)
	v.OnePacket = boolOr(m.OnePacket, false)
	v.HealthCheck = healthCheckSpec(m.HealthCheck, m.configHealthCheck)
	v.InitialState = stringOr(m.InitialState, v.InitialState)
	v.DrainTimeout = durationOr(m.DrainTimeout, v.DrainTimeout, v.DrainTimeout)
	v.SlowStart = durationOr(m.SlowStart, v.SlowStart, v.SlowStart)
	v.OnFailure = stringOr[spec.FailureAction](m.OnFailure, "")
	v.Quorum = quorumSpec(m.Quorum)
	v.SorryServer = sorryServerSpec(m.SorryServer)
	v.Follow = stringOr(m.Follow, "")
	v.Notify = hooksSpec(m.Notify, m.webhookSecrets)
	return v
}

func (m *virtualServerModel) fromSpecs(actual map[string]spec.VirtualServer) {
	v := mergeAgreed(m.toSpec(""), actual)
	m.Address = addressOrNull(v.Address)
	m.Port = intOrNull(v.Port, m.Port)
	m.FirewallMark = intOrNull(int(v.FirewallMark), m.FirewallMark)
	m.Family = stringOrNull(v.Family, m.Family)
	m.Protocol = types.StringValue(string(v.Protocol))
	m.Scheduler = types.StringValue(v.Scheduler)
	m.SchedulerFlags = stringSetValue(v.SchedulerFlags)
	m.ForwardingMethod = types.StringValue(string(v.ForwardingMethod))
	m.Tunnel = tunnelValue(v.Tunnel, m.Tunnel)
	m.Persistence = persistenceValue(v.Persistence, m.Persistence)
	m.OnePacket = types.BoolValue(v.OnePacket)
	m.HealthCheck = healthCheckValue(v.HealthCheck, m.HealthCheck)
	m.InitialState = types.StringValue(string(v.InitialState))
	m.DrainTimeout = durationValue(v.DrainTimeout)
	m.SlowStart = durationValue(v.SlowStart)
	m.OnFailure = stringOrNull(v.OnFailure, m.OnFailure)
	m.Quorum = quorumValue(v.Quorum)
	m.SorryServer = sorryServerValue(v.SorryServer, m.SorryServer)
	m.Follow = stringOrNull(v.Follow, m.Follow)
	m.Notify = hooksValue(v.Notify, m.Notify)
}

// specToValidate returns the spec with valid values in place of unknown ones, so that known values cause no false
// errors.
func (m *virtualServerModel) specToValidate() spec.VirtualServer {
	v := m.toSpec("")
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

func (m *virtualServerModel) validate(string) spec.FieldErrors {
	v := m.specToValidate()
	return append(spec.ValidateName(m.key()), v.Validate()...)
}

func (m *virtualServerModel) configPointer(_, pointer string) string {
	return webhookPointer(m.Notify, pointer)
}
