package provider

import (
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Values for an unknown interval and an unknown timeout: with them no other value is out of range.
const (
	longestInterval = spec.Duration(24 * 3600 * 1e9)
	shortestTimeout = spec.Duration(1)
)

type checkScriptModel struct {
	modelDefaults[spec.CheckScript]
	placementModel
	timeoutsModel
	Name      types.String         `tfsdk:"name"`
	Command   types.List           `tfsdk:"command"`
	Content   types.String         `tfsdk:"content"`
	Process   types.String         `tfsdk:"process"`
	Arguments types.List           `tfsdk:"arguments"`
	Quorum    types.Int64          `tfsdk:"quorum"`
	Interval  timetypes.GoDuration `tfsdk:"interval"`
	Timeout   timetypes.GoDuration `tfsdk:"timeout"`
	Rise      types.Int64          `tfsdk:"rise"`
	Fall      types.Int64          `tfsdk:"fall"`
}

func checkScriptKind() objectKind[spec.CheckScript, spec.CheckScriptStatus] {
	k := namedKind(spec.KindCheckScript, "lvs_check_script", "Check Script", "check script", (*client.Client).CheckScripts,
		func(s *spec.Snapshot) map[string]spec.Object[spec.CheckScript, spec.CheckScriptState] {
			return s.CheckScripts
		})
	k.failure = checkScriptFailure
	k.rollout = allAtOnce[spec.CheckScript]
	k.rules = checkScriptRules
	return k
}

func (m *checkScriptModel) key() string { return m.Name.ValueString() }

func (m *checkScriptModel) toSpec(string) spec.CheckScript {
	v := spec.DefaultCheckScript()
	v.Command = stringList(m.Command)
	v.Content = m.Content.ValueString()
	if m.Content.IsUnknown() {
		v.Content = "#!/bin/sh" // any valid script will do until it is known
	}
	v.Processes = spec.Processes{Process: m.Process.ValueString(), Arguments: stringList(m.Arguments),
		Quorum: intOr(m.Quorum, 0)}
	if m.Process.IsUnknown() {
		v.Process = "process" // any valid name will do until it is known
	}
	v.Interval = durationOr(m.Interval, v.Interval, longestInterval)
	v.Timeout = durationOr(m.Timeout, v.Interval, shortestTimeout)
	v.Rise, v.Fall = intOr(m.Rise, v.Rise), intOr(m.Fall, v.Fall)
	return v
}

func (m *checkScriptModel) fromSpecs(actual map[string]spec.CheckScript) {
	v := mergeAgreed(m.toSpec(""), actual)
	m.Command = stringListValue(v.Command, m.Command)
	m.Content = stringOrNull(v.Content, m.Content)
	m.Process = stringOrNull(v.Process, m.Process)
	m.Arguments = stringListValue(v.Arguments, m.Arguments)
	m.Quorum = intOrNull(v.Quorum, m.Quorum)
	m.Interval, m.Timeout = durationValue(v.Interval), durationValue(v.Timeout)
	m.Rise, m.Fall = types.Int64Value(int64(v.Rise)), types.Int64Value(int64(v.Fall))
}

func (m *checkScriptModel) validate(string) spec.FieldErrors {
	v := m.toSpec("")
	return append(spec.ValidateName(m.key()), v.Validate()...)
}

// setComputed sets an omitted timeout to the interval.
func (m *checkScriptModel) setComputed() {
	if m.Timeout.IsUnknown() && !m.Interval.IsUnknown() {
		m.Timeout = m.Interval
	}
}
