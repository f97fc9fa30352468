package checkscript

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type checkScriptModel struct {
	lifecycle.Defaults[spec.CheckScript]
	placement.Model
	lifecycle.TimeoutsModel
	Name      types.String         `tfsdk:"name"`
	Command   types.List           `tfsdk:"command"`
	Content   types.String         `tfsdk:"content"`
	Process   types.String         `tfsdk:"process"`
	Arguments types.List           `tfsdk:"arguments"`
	Quorum    types.Int64          `tfsdk:"quorum"`
	File      types.String         `tfsdk:"file"`
	Interval  timetypes.GoDuration `tfsdk:"interval"`
	Timeout   timetypes.GoDuration `tfsdk:"timeout"`
	Rise      types.Int64          `tfsdk:"rise"`
	Fall      types.Int64          `tfsdk:"fall"`
}

func (m *checkScriptModel) Key() string { return m.Name.ValueString() }

func (m *checkScriptModel) ToSpec(string) spec.CheckScript {
	v := spec.DefaultCheckScript()
	v.Command = attribute.StringList(m.Command)
	v.Content = m.Content.ValueString()
	if m.Content.IsUnknown() {
		v.Content = "#!/bin/sh" // any valid script will do until it is known
	}
	v.Processes = spec.Processes{Process: m.Process.ValueString(), Arguments: attribute.StringList(m.Arguments),
		Quorum: attribute.IntOr(m.Quorum, 0)}
	if m.Process.IsUnknown() {
		v.Process = "process" // any valid name will do until it is known
	}
	v.File = m.File.ValueString()
	if m.File.IsUnknown() {
		v.File = "/file" // any valid path will do until it is known
	}
	v.Interval = attribute.DurationOr(m.Interval, v.Interval, attribute.LongestInterval)
	v.Timeout = attribute.DurationOr(m.Timeout, v.Interval, attribute.ShortestTimeout)
	v.Rise, v.Fall = attribute.IntOr(m.Rise, v.Rise), attribute.IntOr(m.Fall, v.Fall)
	return v
}

func (m *checkScriptModel) FromSpecs(actual map[string]spec.CheckScript) {
	v := drift.MergeAgreed(m.ToSpec(""), actual)
	m.Command = attribute.StringListValue(v.Command, m.Command)
	m.Content = attribute.StringOrNull(v.Content, m.Content)
	m.Process = attribute.StringOrNull(v.Process, m.Process)
	m.Arguments = attribute.StringListValue(v.Arguments, m.Arguments)
	m.Quorum = attribute.IntOrNull(v.Quorum, m.Quorum)
	m.File = attribute.StringOrNull(v.File, m.File)
	m.Interval, m.Timeout = attribute.DurationValue(v.Interval), attribute.DurationValue(v.Timeout)
	m.Rise, m.Fall = types.Int64Value(int64(v.Rise)), types.Int64Value(int64(v.Fall))
}

func (m *checkScriptModel) Validate(string) spec.FieldErrors {
	v := m.ToSpec("")
	return append(spec.ValidateName(m.Key()), v.Validate()...)
}

// SetComputed sets an omitted timeout to the interval.
func (m *checkScriptModel) SetComputed() {
	if m.Timeout.IsUnknown() && !m.Interval.IsUnknown() {
		m.Timeout = m.Interval
	}
}

func checkScriptSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultCheckScript()
	return schema.Schema{
		MarkdownDescription: "A program on the directors whose exit status says pass (0) or fail (anything else), " +
			"a `process` that has to run there, or a tracked `file`. A VRRP instance tracks it with `track_scripts`, and a virtual server " +
			"checks its real servers with it (`health_check.script`).",
		Attributes: map[string]schema.Attribute{
			"name": attribute.Name("check script"),
			"command": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Absolute path of the program, and its arguments. It runs without a shell. It " +
					"must be inside the agent's `scripts.directory`, or the agent's file must name it, and nobody but " +
					"its owner may be able to write to it. In arguments, `$${address}` and `$${port}` are those of the real server that it checks. This, " +
					"`content`, `process` or `file` is needed.",
			},
			"content": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Instead of a `command`: the text of the script, up to 64 KiB, which begins " +
					"with a line such as `#!/bin/sh`. It runs only where the agent's file allows that (`scripts { " +
					"allow_inline = true }`). It is in the state, so it is no place for a secret.",
			},
			"process": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Instead of a `command`: passes while a process of this name runs on the " +
					"director, such as `haproxy`, as `ps -e` shows it; or one that was started by this absolute " +
					"path. Its end is noticed at once, its start at the next `interval`. Nothing is started for it.",
			},
			"arguments": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "With `process`: only those processes count whose command line has these " +
					"arguments, one after another, such as `[\"-f\", \"/etc/haproxy/web.cfg\"]`.",
			},
			"quorum": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "With `process`: how many such processes have to run, up to 10,000. One, if it " +
					"is left out.",
			},
			"file": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Instead of a `command`: absolute path of a file on the director. The script " +
					"fails while the file starts with a nonzero number, and passes otherwise or if the file is " +
					"missing. `tracked_files` in `agent.hcl` must list the path.",
			},
			"interval": attribute.Duration(d.Interval, "Time between two runs, from start to start: `10ms` to `24h`."),
			"timeout": schema.StringAttribute{
				CustomType:    timetypes.GoDurationType{},
				Optional:      true,
				Computed:      true, // planned as the interval when omitted, so it is never unknown alone
				PlanModifiers: []planmodifier.String{unknownIfOmitted{}, attribute.UseStateForEqualDuration()},
				MarkdownDescription: "After this the program and all that it started are killed, and the run has " +
					"failed: more than `0s`, at most `interval`, which is the default.",
			},
			"rise":            attribute.Int(d.Rise, "Passes in a row that turn failing into passing: 1 to 255."),
			"fall":            attribute.Int(d.Fall, "Failures in a row that turn passing into failing: 1 to 255."),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
		},
	}
}
