package healthcheck

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// checkTimeoutAttribute is the timeout of a health check. Its default is shorter than the interval, which leaves a
// pause between two checks.
func checkTimeoutAttribute(usual spec.Duration) schema.Attribute {
	return schema.StringAttribute{
		CustomType:    timetypes.GoDurationType{},
		Optional:      true,
		Computed:      true, // derived from the interval, so it is unknown only if the interval is
		PlanModifiers: []planmodifier.String{checkTimeoutFromInterval{}, attribute.UseStateForEqualDuration()},
		MarkdownDescription: "Time after which a check without a response fails. Must be greater than `0s`, and less " +
			"than `interval` unless `retry_interval` is set. Defaults to `" + usual.String() + "`, or to half of " +
			"`interval` if that is `1s` or less.",
	}
}

// checkTimeoutFromInterval plans an omitted timeout from the check's interval.
type checkTimeoutFromInterval struct{}

func (checkTimeoutFromInterval) Description(context.Context) string {
	return "Defaults to 1s, or to half of interval if that is 1s or less."
}

func (d checkTimeoutFromInterval) MarkdownDescription(ctx context.Context) string {
	return d.Description(ctx)
}

func (checkTimeoutFromInterval) PlanModifyString(ctx context.Context, req planmodifier.StringRequest,
	resp *planmodifier.StringResponse,
) {
	if !req.ConfigValue.IsNull() {
		return
	}

	var interval timetypes.GoDuration
	resp.Diagnostics.Append(req.Plan.GetAttribute(ctx, req.Path.ParentPath().AtName("interval"), &interval)...)
	if interval.IsUnknown() {
		resp.PlanValue = types.StringUnknown()
		return
	}

	usual := spec.DefaultHealthCheck().Interval
	resp.PlanValue = types.StringValue(spec.DefaultCheckTimeout(attribute.DurationOr(interval, usual, usual)).String())
}
