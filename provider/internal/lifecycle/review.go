package lifecycle

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// Findings is the result of Kind.Review. meant suppresses each of them.
type Findings struct {
	// Gaps are what no default can protect against.
	Gaps spec.Warnings
	// Doubts are settings that may be unintended, and Mistakes those that fail the plan.
	Doubts, Mistakes spec.Warnings
}

// review reports the findings about a planned object. An apply plans its changes again, and does not repeat them.
func (r *clusterResource[Spec, State, M]) review(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, p *planning[M],
) {
	if r.kind.Review == nil || r.cluster.HasWritten() || p.repeated || !specKnown(resp.Plan) {
		return
	}

	found := r.kind.Review(r.impact, r.changeOf(ctx, req, resp, p.prior, p.plan, p.replaces))
	if found.Mistakes != nil && r.acceptsOutages() {
		found.Doubts, found.Mistakes = append(found.Doubts, found.Mistakes...), nil
	}

	schemaType := req.Config.Schema.Type()
	for _, e := range r.kind.render(p.plan, found.Gaps) {
		resp.Diagnostics.AddWarning(r.kind.Title+" Is Not Fully Protected", e.Detail)
	}
	for _, e := range r.kind.render(p.plan, found.Doubts) {
		resp.Diagnostics.AddAttributeWarning(attribute.Path(schemaType, e.Pointer), r.kind.Title+mayBeUnintended, e.Detail)
	}
	for _, e := range r.kind.render(p.plan, found.Mistakes) {
		resp.Diagnostics.AddAttributeError(attribute.Path(schemaType, e.Pointer), r.unableTo("Plan"), e.Detail)
	}
}
