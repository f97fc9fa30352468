package checkscript

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// unknownIfOmitted plans an omitted timeout as unknown, so that SetComputed derives it from the new interval and not
// from the one in the state.
type unknownIfOmitted struct{}

func (unknownIfOmitted) Description(context.Context) string { return "Defaults to interval." }

func (f unknownIfOmitted) MarkdownDescription(ctx context.Context) string { return f.Description(ctx) }

func (unknownIfOmitted) PlanModifyString(_ context.Context, req planmodifier.StringRequest,
	resp *planmodifier.StringResponse,
) {
	if req.ConfigValue.IsNull() {
		resp.PlanValue = types.StringUnknown()
	}
}
