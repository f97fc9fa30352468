package checkscript

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
)

// intervalIfOmitted plans an omitted timeout as the planned interval, which may be unknown.
type intervalIfOmitted struct{}

func (intervalIfOmitted) Description(context.Context) string { return "Defaults to interval." }

func (f intervalIfOmitted) MarkdownDescription(ctx context.Context) string { return f.Description(ctx) }

func (intervalIfOmitted) PlanModifyString(ctx context.Context, req planmodifier.StringRequest,
	resp *planmodifier.StringResponse,
) {
	if !req.ConfigValue.IsNull() {
		return
	}

	var interval timetypes.GoDuration
	resp.Diagnostics.Append(req.Plan.GetAttribute(ctx, path.Root("interval"), &interval)...)
	resp.PlanValue = interval.StringValue
}
