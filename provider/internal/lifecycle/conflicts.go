package lifecycle

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
)

// planned describes a model to the rules that compare the objects of a plan.
func (r *clusterResource[Spec, State, M]) planned(m M) conflicts.Object[Spec] {
	return conflicts.Object[Spec]{
		ID:        r.kind.id(m.Key()),
		TypeName:  r.kind.TypeName,
		Directors: m.Placement().DirectorNames(),
		Spec:      m.ToSpec,
		Pointer:   m.ConfigPointer,
	}
}

// addPlanned records an object that is fully known, and reports its conflicts with those planned before.
func (r *clusterResource[Spec, State, M]) addPlanned(ctx context.Context, resp *resource.ModifyPlanResponse, m M) {
	if specKnown(resp.Plan) {
		r.addPlanErrors(resp, r.kind.Rules.Add(ctx, r.conflicts, r.planned(m)))
	}
}

func (r *clusterResource[Spec, State, M]) addPlanErrors(resp *resource.ModifyPlanResponse, errs spec.FieldErrors) {
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(attribute.Path(resp.Plan.Schema.Type(), e.Pointer), r.unableTo("Plan"), e.Detail)
	}
}
