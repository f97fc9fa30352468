package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newCheckScriptResource returns the resource lvs_check_script.
func newCheckScriptResource() resource.Resource {
	return newClusterResource(checkScriptKind(), checkScriptSchema, func() *checkScriptModel { return &checkScriptModel{} })
}

func checkScriptSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultCheckScript()
	return schema.Schema{
		MarkdownDescription: "A program on the directors whose exit status says pass (0) or fail (anything else), or " +
			"a `process` that has to run there. A VRRP instance tracks it with `track_scripts`, and a virtual server " +
			"checks its real servers with it (`health_check.script`).",
		Attributes: map[string]schema.Attribute{
			"name": nameAttribute("check script"),
			"command": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Absolute path of the program, and its arguments. It runs without a shell. It " +
					"must be inside the agent's `scripts.directory`, or the agent's file must name it, and nobody but " +
					"its owner may be able to write to it. In arguments, `$${address}` and `$${port}` are those of the real server that it checks. This, " +
					"`content` or `process` is needed.",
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
			"interval": durationAttribute(d.Interval, "Time between two runs, from start to start: `10ms` to `24h`."),
			"timeout": schema.StringAttribute{
				CustomType:    timetypes.GoDurationType{},
				Optional:      true,
				Computed:      true, // planned as the interval when omitted, so it is never unknown alone
				PlanModifiers: []planmodifier.String{unknownIfOmitted{}, useStateForEqualDuration()},
				MarkdownDescription: "After this the program and all that it started are killed, and the run has " +
					"failed: more than `0s`, at most `interval`, which is the default.",
			},
			"rise":            intAttribute(d.Rise, "Passes in a row that turn failing into passing: 1 to 255."),
			"fall":            intAttribute(d.Fall, "Failures in a row that turn passing into failing: 1 to 255."),
			"timeouts":        timeoutsAttribute(ctx),
			"directors":       directorsAttribute(),
			"director_status": directorStatusAttribute(),
		},
	}
}
