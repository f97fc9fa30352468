package provider

import (
	"fmt"
	"math"
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type realServerModel struct {
	modelDefaults[spec.RealServer]
	placementModel
	timeoutsModel
	VirtualServer    types.String         `tfsdk:"virtual_server"`
	Address          iptypes.IPAddress    `tfsdk:"address"`
	Port             types.Int64          `tfsdk:"port"`
	Weight           types.Int64          `tfsdk:"weight"`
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

func realServerKind() objectKind[spec.RealServer, spec.RealServerStatus] {
	return objectKind[spec.RealServer, spec.RealServerStatus]{
		specKind: spec.KindRealServer, typeName: "lvs_real_server", title: "Real Server",
		identity:   byServer(),
		keys:       serverKeys,
		collection: (*client.Client).RealServers,
		find: func(s *spec.Snapshot, key string) (spec.RealServer, bool) {
			k, err := spec.ParseServerKey(key)
			if err != nil {
				return spec.RealServer{}, false
			}
			v, ok := s.VirtualServers[k.VirtualServer].RealServers[k.Address.String()]
			return v.Spec, ok
		},
		fit: func(s *spec.Snapshot, key string, v spec.RealServer, o client.PutOptions) spec.Fit {
			k, err := spec.ParseServerKey(key)
			if err != nil {
				return spec.Fit{}
			}
			beside := desiredOf(s)
			if o.Ungroup {
				beside, _ = beside.DissolveGroup(k.VirtualServer, false)
			}
			return beside.FitRealServer(k, v)
		},
		warnings:      realServerWarnings,
		rules:         realServerRules,
		rollout:       backupsFirst[spec.RealServer](carriesServer),
		drains:        func(key string, _ spec.RealServer) []string { return []string{key} },
		alternative:   "lvs_real_server_group",
		updateOptions: client.PutOptions{Ungroup: true},
		naming:        naming[spec.RealServer]{attribute: "virtual_server", parent: spec.KindVirtualServer},
	}
}

// desiredOf returns the objects of a director that a real server may conflict with.
func desiredOf(s *spec.Snapshot) spec.Desired {
	d := spec.Desired{
		VirtualServers: make(map[string]spec.VirtualServer, len(s.VirtualServers)),
		CheckScripts:   make(map[string]spec.CheckScript, len(s.CheckScripts)),
		Groups:         map[string]spec.Owned{},
	}
	for name, v := range s.VirtualServers {
		d.VirtualServers[name] = v.Spec
		if v.RealServerGroup {
			d.Groups[name] = spec.Owned{}
		}
	}
	for name, v := range s.CheckScripts {
		d.CheckScripts[name] = v.Spec
	}
	if s.IPVSSettings != nil {
		d.IPVSSettings = &s.IPVSSettings.Spec
	}
	return d
}

func (m *realServerModel) setName(name string) { m.VirtualServer = types.StringValue(name) }

func (m *realServerModel) key() string {
	return spec.ServerKey{VirtualServer: m.VirtualServer.ValueString(), Address: m.addressPort()}.String()
}

func (m *realServerModel) addressPort() netip.AddrPort {
	return netip.AddrPortFrom(parseAddress(m.Address), uint16(intOr(m.Port, 0)))
}

// copyWriteOnly copies the values that Terraform passes in the configuration alone.
func (m *realServerModel) copyWriteOnly(config *realServerModel) {
	m.configHealthCheck = config.HealthCheck
}

func (m *realServerModel) toSpec(director string) spec.RealServer {
	v := spec.DefaultRealServer()
	v.Weight = intOr(m.Weight, v.Weight)
	if own, keeps := m.ownWeights[director]; keeps {
		v.Weight = own
	}
	v.HealthCheck = healthCheckSpec(m.HealthCheck, m.configHealthCheck)
	v.InitialState = stringOr[spec.InitialState](m.InitialState, "")
	v.DrainTimeout = durationPointer(m.DrainTimeout, spec.DefaultDrainTimeout)
	v.SlowStart = durationPointer(m.SlowStart, 0)
	v.OnFailure = stringOr[spec.FailureAction](m.OnFailure, "")
	v.ForwardingMethod = stringOr[spec.ForwardingMethod](m.ForwardingMethod, "")
	v.Tunnel = tunnelSpec(m.Tunnel)
	v.UpperThreshold = intOr(m.UpperThreshold, v.UpperThreshold)
	v.LowerThreshold = intOr(m.LowerThreshold, v.LowerThreshold)
	return v
}

func (m *realServerModel) fromSpecs(actual map[string]spec.RealServer) {
	v := mergeAgreed(m.toSpec(""), actual)
	m.Weight = types.Int64Value(int64(v.Weight))
	m.HealthCheck = healthCheckValue(v.HealthCheck, m.HealthCheck)
	m.InitialState = stringOrNull(v.InitialState, m.InitialState)
	m.DrainTimeout = durationPointerValue(v.DrainTimeout)
	m.SlowStart = durationPointerValue(v.SlowStart)
	m.OnFailure = stringOrNull(v.OnFailure, m.OnFailure)
	m.ForwardingMethod = stringOrNull(v.ForwardingMethod, m.ForwardingMethod)
	m.Tunnel = tunnelValue(v.Tunnel, m.Tunnel)
	m.UpperThreshold = types.Int64Value(int64(v.UpperThreshold))
	m.LowerThreshold = types.Int64Value(int64(v.LowerThreshold))
}

func (m *realServerModel) validate(string) spec.FieldErrors {
	var errs spec.FieldErrors
	for _, e := range spec.ValidateName(m.VirtualServer.ValueString()) {
		errs = append(errs, spec.FieldError{Pointer: "/virtual_server", Detail: e.Detail})
	}
	server := m.addressPort()
	if port := intOr(m.Port, 0); port != int(server.Port()) {
		// A netip.AddrPort cannot hold this port, so spec cannot validate it.
		errs = append(errs,
			spec.FieldError{Pointer: "/port", Detail: fmt.Sprintf("%d is out of range: use 1 to 65535", port)})
		server = netip.AddrPortFrom(server.Addr(), 1)
	}
	v := m.toSpec("")
	if m.UpperThreshold.IsUnknown() {
		v.UpperThreshold = math.MaxInt32 // the lower threshold may be valid with the upper one that is still unknown
	}
	return append(errs, v.Validate(server)...)
}

func (m *realServerModel) ignorable() *ignorableAttribute[spec.RealServer] {
	return &ignorableAttribute[spec.RealServer]{
		name:  "weight",
		value: &m.Weight,
		of:    func(v spec.RealServer) int { return v.Weight },
		keep:  func(weights map[string]int) { m.ownWeights = weights },
	}
}
