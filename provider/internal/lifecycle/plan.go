package lifecycle

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/private"
)

// ModifyPlan plans the object as in sync on every director that the configuration names, so that any drift shows as a
// difference. If there is something to change, it validates the change with a dry run on the directors.
func (r *clusterResource[Spec, State, M]) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	if r.Run == nil { // the provider's configuration is not known yet
		r.requireReplacement(ctx, req, resp)
		return
	}
	private.Set(ctx, &resp.Diagnostics, resp.Private, privatePlan, r.cluster.PlanID())
	if req.Plan.Raw.IsNull() {
		r.planDestroy(ctx, req, resp)
		return
	}

	// Read the configuration, the plan and the prior state.
	config, plan := r.model(), r.model()
	resp.Diagnostics.Append(req.Config.Get(ctx, config)...)
	resp.Diagnostics.Append(req.Plan.Get(ctx, plan)...)
	var prior M // nil for a create
	existed := !req.State.Raw.IsNull()
	if existed {
		prior = r.model()
		resp.Diagnostics.Append(req.State.Get(ctx, prior)...)
	}
	if resp.Diagnostics.HasError() {
		return
	}
	copyWriteOnly(plan, config)
	plan.SetComputed()

	// Find the directors that the configuration names.
	names, known, errs := config.TargetDirectors(r.cluster.DirectorNames())
	r.addPlanErrors(resp, errs)
	if !known || errs != nil {
		r.requireReplacement(ctx, req, resp)
		resp.Diagnostics.Append(resp.Plan.Set(ctx, plan)...)
		return
	}
	targets, _ := r.cluster.Find(names)
	plan.Placement().SetDirectors(names)
	before := &placement.Model{}
	if existed {
		before = prior.Placement()
		r.rejectReplacingLast(ctx, &resp.Diagnostics, r.kind.specKind().Named(prior.Key()), before)
		owner := ownership.Read(ctx, req.Private)
		r.warnOfRemovedDirectors(ctx, &resp.Diagnostics, prior, names, owner)
		r.rejectStranding(ctx, &resp.Diagnostics, prior, plan, owner)
	}

	// Plan the object as in sync everywhere. An unreachable director keeps its status, so that it does not cause a diff by itself.
	down := r.unreachableDirectors(ctx, targets)
	maps.Copy(down, r.bootingDirectors(ctx, &resp.Diagnostics, targets, before))
	r.cluster.AddDirectorWarnings(&resp.Diagnostics, targets)
	if a := config.Ignorable(); a != nil {
		r.ignored.planned(r.kind.id(config.Key()), *a.Value)
	}
	ignores := existed && r.keepIgnored(ctx, plan, targets)
	expected := map[string]*placement.Status{}
	for _, name := range names {
		expected[name] = &placement.Status{State: placement.InSync}
		switch err := down[name]; {
		case cluster.IsUndetermined(err):
			expected[name] = nil // the apply writes there, whatever it has
		case err != nil && before.StatusOn(name).NeedsRepair():
			expected[name] = nil // it failed after the refresh, and the repair is still part of the plan
		case err != nil && existed, ignores && r.isAsPlanned(ctx, plan, name):
			expected[name] = prior.Placement().StatusOn(name)
		}
	}
	plan.Placement().SetStatuses(expected)
	if !existed {
		plan.Placement().DirectorStatus = types.MapUnknown(placement.StatusType()) // it would show in_sync in eight lines
	}
	resp.Diagnostics.Append(resp.Plan.Set(ctx, plan)...)

	// Detect a rename, and record on the directors which objects move between resources.
	renames := existed && r.kind.identityKnown(resp.Plan) && r.planRename(ctx, resp, prior, plan, targets)
	if existed && !renames {
		r.requireReplacement(ctx, req, resp)
	}
	r.planOwnership(ctx, req, resp, prior, plan, names, renames)
	replaces := existed && !renames && prior.Key() != plan.Key()
	r.warnOfImpact(ctx, req, resp, prior, plan, replaces)
	if resp.Diagnostics.HasError() || resp.Plan.Raw.Equal(req.State.Raw) {
		errs, _ := r.kind.Rules.Check(r.conflicts, r.planned(plan))
		r.addPlanErrors(resp, errs)
		r.addPlanned(resp, plan)
		return
	}

	if replaces {
		r.planEdit(ctx, resp, prior, plan.Key()) // a replacement: Terraform plans it again, as a create
	} else {
		r.planEdit(ctx, resp, plan, plan.Key())
	}

	// There is something to change, and only the apply determines which directors get it. With on_unreachable = "warn", any
	// of them may fail or return until then.
	open := ignores || r.cluster.OnUnreachable == cluster.UnreachableIsWarning
	if existed && (len(down) > 0 || open) {
		for _, name := range names {
			if _, isDown := down[name]; isDown || open {
				expected[name] = nil
			}
		}
		plan.Placement().SetStatuses(expected)
		resp.Diagnostics.Append(resp.Plan.Set(ctx, plan)...)
	}

	// Send a dry run to the other directors. Write-only values exist only in the configuration, so it must be fully known.
	if req.Config.Raw.IsFullyKnown() {
		if replaces {
			return // a replacement: Terraform plans it again, as a create
		}
		r.dryRun(ctx, resp, req.Config, plan, existed, slices.DeleteFunc(targets, func(d *cluster.Director) bool {
			_, isDown := down[d.Name]
			return isDown
		}))
	}
	r.addPlanned(resp, plan)
}

// planned describes a model to the rules that compare the objects of a plan.
func (r *clusterResource[Spec, State, M]) planned(m M) conflicts.Object[Spec] {
	return conflicts.Object[Spec]{ID: r.kind.id(m.Key()), TypeName: r.kind.TypeName, Directors: m.Placement().DirectorNames(),
		Spec: m.ToSpec, Pointer: m.ConfigPointer}
}

// addPlanned records an object that is fully known, and reports its conflicts with those planned before.
func (r *clusterResource[Spec, State, M]) addPlanned(resp *resource.ModifyPlanResponse, m M) {
	if specKnown(resp.Plan) {
		r.addPlanErrors(resp, r.kind.Rules.Add(r.conflicts, r.planned(m)))
	}
}

func (r *clusterResource[Spec, State, M]) addPlanErrors(resp *resource.ModifyPlanResponse, errs spec.FieldErrors) {
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(attribute.Path(resp.Plan.Schema.Type(), e.Pointer), r.unableTo("Plan"), e.Detail)
	}
}

// specKnown reports whether all attributes are known that go into a spec.
func specKnown(plan tfsdk.Plan) bool {
	attributes := map[string]tftypes.Value{}
	if err := plan.Raw.As(&attributes); err != nil {
		return false
	}
	for name, v := range attributes {
		if name != "director_status" && !v.IsFullyKnown() {
			return false
		}
	}
	return true
}
