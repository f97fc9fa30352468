package checkscript

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/healthcheck"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type checkScriptModel struct {
	lifecycle.Defaults[spec.CheckScript]
	placement.Model
	lifecycle.TimeoutsModel
	lifecycle.MeantModel
	healthcheck.LocalProbes
	Name      types.String         `tfsdk:"name"`
	Command   types.List           `tfsdk:"command"`
	Commands  types.Map            `tfsdk:"commands"`
	Content   types.String         `tfsdk:"content"`
	Process   types.String         `tfsdk:"process"`
	Arguments types.List           `tfsdk:"arguments"`
	Quorum    types.Int64          `tfsdk:"quorum"`
	File      types.String         `tfsdk:"file"`
	Interval  timetypes.GoDuration `tfsdk:"interval"`
	Timeout   timetypes.GoDuration `tfsdk:"timeout"`
	Rise      types.Int64          `tfsdk:"rise"`
	Fall      types.Int64          `tfsdk:"fall"`
	Unit      types.String         `tfsdk:"unit"`

	// configProbes are those of the configuration, whose secrets are null in a plan and a state.
	configProbes healthcheck.LocalProbes
}

// CopyWriteOnly copies the values that Terraform passes only in the configuration.
func (m *checkScriptModel) CopyWriteOnly(config *checkScriptModel) {
	m.configProbes = config.LocalProbes
}

func (m *checkScriptModel) Key() string { return m.Name.ValueString() }

func (m *checkScriptModel) ToSpec(director string) spec.CheckScript {
	v := spec.DefaultCheckScript()
	v.Command = m.command().On(director)
	v.Content = stringOrPlaceholder(m.Content, "#!/bin/sh")
	v.Processes = spec.Processes{
		Process:   stringOrPlaceholder(m.Process, "process"),
		Arguments: attribute.StringList(m.Arguments),
		Quorum:    attribute.IntOr(m.Quorum, 0),
	}
	v.File = stringOrPlaceholder(m.File, "/file")
	v.Unit = stringOrPlaceholder(m.Unit, "unit.service")
	v.Probes = m.ProbesSpec(m.configProbes)

	v.Interval = attribute.DurationOr(m.Interval, v.Interval, attribute.LongestInterval)
	v.Timeout = attribute.DurationOr(m.Timeout, v.Interval, attribute.ShortestTimeout)
	v.Rise = attribute.IntOr(m.Rise, v.Rise)
	v.Fall = attribute.IntOr(m.Fall, v.Fall)
	return v
}

// stringOrPlaceholder replaces an unknown string with a valid one, so that validation still sees the kind of the script.
func stringOrPlaceholder(v types.String, placeholder string) string {
	if v.IsUnknown() {
		return placeholder
	}
	return v.ValueString()
}

func (m *checkScriptModel) FromSpecs(actual map[string]spec.CheckScript) {
	command := m.command().Refresh(commandsOf(actual))
	m.Command, m.Commands = command.Shared, command.ByDirector

	v := drift.MergeAgreed(m.ToSpec(""), actual)
	m.Content = attribute.StringOrNull(v.Content, m.Content)
	m.Process = attribute.StringOrNull(v.Process, m.Process)
	m.Arguments = attribute.StringListValue(v.Arguments, m.Arguments)
	m.Quorum = attribute.IntOrNull(v.Quorum, m.Quorum)
	m.File = attribute.StringOrNull(v.File, m.File)
	m.Unit = attribute.StringOrNull(v.Unit, m.Unit)
	m.SetProbes(v.Probes)

	m.Interval = attribute.DurationValue(v.Interval)
	m.Timeout = attribute.DurationValue(v.Timeout)
	m.Rise = types.Int64Value(int64(v.Rise))
	m.Fall = types.Int64Value(int64(v.Fall))
}

func (m *checkScriptModel) Validate(director string) spec.FieldErrors {
	v := m.ToSpec(director)
	errs := v.Validate()
	if m.command().IsCheckedAtPlan(director) {
		errs = slices.DeleteFunc(errs, func(e spec.FieldError) bool { return e.Pointer == "/command" })
	}
	return append(spec.ValidateName(m.Key()), errs...)
}

// ConfigWarnings reports a probe that gets the director blocked.
func (m *checkScriptModel) ConfigWarnings() spec.Warnings {
	if v := m.ToSpec(""); v.AbortsMySQLHandshake(0) {
		return spec.Warnings{spec.HandshakeWarning(spec.KindCheckScript.Named(m.Key()), "")}
	}
	return nil
}

// suppressible lists the codes that lvs_check_script accepts in meant.
var suppressible = lifecycle.Suppressible{spec.WarningTCPCheckOfMySQL: "a `tcp` probe connects to port 3306"}

func checkScriptSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultCheckScript()
	s := schema.Schema{
		MarkdownDescription: "Manages a check that each director (a host that runs `lvs-agent`) performs, like `vrrp_script` in " +
			"keepalived. It can watch a systemd `unit`, a `process` or a `file`, send a probe such as `http` to a local service, " +
			"or run a program. VRRP instances use it to move their VIPs, and virtual servers to check their real servers.",
		Attributes: map[string]schema.Attribute{
			"name": attribute.Name("check script"),
			"command": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Absolute path of the program, followed by its arguments. It runs without a shell. " +
					"The program must be in the agent's `scripts.directory` or listed in `agent.hcl`, and must be " +
					"writable only by its owner. In arguments, `$${address}` and `$${port}` expand to the address and " +
					"port of the real server being checked. A check script has exactly one of `command`, `content`, `process`, `file` " +
					"and `unit`, or else one or more probes. `commands` counts as `command`.",
			},
			"commands": attribute.CommandsSchema(),
			"content": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Text of an inline script, up to 64 KiB, starting with an interpreter line such as " +
					"`#!/bin/sh`. Requires `scripts { allow_inline = true }` in `agent.hcl`. It is stored in the state, " +
					"so do not include secrets.",
			},
			"process": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Name of a process that must be running on the director, as shown by `ps -e` (such " +
					"as `haproxy`), or the absolute path that it was started with. An exit is detected immediately, and " +
					"a start at the next `interval`. The check runs no program.",
			},
			"arguments": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Consecutive arguments that the command line of `process` must contain, such as " +
					"`[\"-f\", \"/etc/haproxy/web.cfg\"]`.",
			},
			"quorum": schema.Int64Attribute{
				Optional:            true,
				MarkdownDescription: "Minimum number of running processes that match `process`, up to 10,000. Defaults to `1`.",
			},
			"file": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Absolute path of a tracked file on the director. The script fails while the file " +
					"starts with a nonzero number, and passes otherwise or if the file is missing. `tracked_files` in " +
					"`agent.hcl` must list the path.",
			},
			"unit": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Name of a systemd unit that must be active or reloading, such as `haproxy.service`. systemd " +
					"notifies the agent over D-Bus, which the director must have, so a change is detected immediately.",
			},
			"meant":    suppressible.Attribute(),
			"interval": attribute.Duration(d.Interval, "Interval between runs, measured from start to start: `10ms` to `24h`."),
			"timeout": schema.StringAttribute{
				CustomType:    timetypes.GoDurationType{},
				Optional:      true,
				Computed:      true, // defaults to the interval, so it is unknown only if the interval is
				PlanModifiers: []planmodifier.String{intervalIfOmitted{}, attribute.UseStateForEqualDuration()},
				MarkdownDescription: "Time after which the run fails and the program and its child processes are killed. " +
					"Must be greater than `0s` and at most `interval`. Defaults to `interval`.",
			},
			"rise": attribute.Int(d.Rise, "Number of consecutive successes before a failing script is "+
				"considered passing, 1 to 255."),
			"fall": attribute.Int(d.Fall, "Number of consecutive failures before a passing script is "+
				"considered failing, 1 to 255."),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx, lifecycle.TimeoutNotes{}),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
		},
	}
	maps.Copy(s.Attributes, healthcheck.LocalAttributes())
	return s
}
