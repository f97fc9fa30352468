package lifecycle

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/private"
)

// ModifyPlan plans the object as in sync on every director that the configuration names, so that any drift shows as a
// difference. If there is something to change, it validates the change with a dry run on the directors.
func (r *clusterResource[Spec, State, M]) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	// The provider's configuration may not be known yet.
	if r.Run == nil {
		r.requireReplacement(ctx, req, resp)
		return
	}

	// An apply plans its changes again, and must not wait for those that follow its first write.
	if !r.cluster.HasWritten() {
		defer r.impact.Begin()()
	}

	// Any resource may be the one that reports the outage of another.
	defer func() { impact.RejectOutages(resp.Diagnostics, r.acceptsOutages) }()

	repeated := req.State.Raw.IsNull() && private.Get(ctx, req.Private, privatePlan) == r.cluster.PlanID()
	private.Set(ctx, &resp.Diagnostics, resp.Private, privatePlan, r.cluster.PlanID())
	if req.Plan.Raw.IsNull() {
		r.planDestroy(ctx, req, resp)
		return
	}

	p := r.readPlanRequest(ctx, req, resp)
	if resp.Diagnostics.HasError() {
		return
	}

	p.repeated = repeated

	// Find the directors that the configuration names.
	names, known, errs := p.config.TargetDirectors(r.cluster.DirectorNames())
	r.addPlanErrors(resp, errs)
	if !known || errs != nil {
		r.requireReplacement(ctx, req, resp)
		resp.Diagnostics.Append(resp.Plan.Set(ctx, p.plan)...)
		r.planReferences(ctx, resp, p)
		return
	}
	p.names = names
	p.targets, _ = r.cluster.Find(names)
	p.plan.Placement().SetDirectors(names)

	if p.existed {
		r.checkLeavingHosts(ctx, resp, p)
	}
	r.planStatuses(ctx, req, resp, p)
	r.planIdentity(ctx, req, resp, p)
	r.propose(resp, p)
	r.review(ctx, req, resp, p)
	r.checkCutover(ctx, req, resp, p.prior, p.plan, p.replaces)
	r.warnOfImpact(ctx, req, resp, p.prior, p.plan, p.replaces)

	// Even an object that does not change can conflict with the rest of the plan.
	if resp.Diagnostics.HasError() || resp.Plan.Raw.Equal(req.State.Raw) {
		errs, _ := r.kind.Rules.Check(r.conflicts, r.planned(p.plan))
		r.addPlanErrors(resp, errs)
		r.addPlanned(ctx, resp, p.plan)
		r.checkSecrets(ctx, resp, req.Config, p)
		r.planUnchanged(ctx, resp, p)
	} else {
		r.planChange(ctx, req, resp, p)
	}

	r.warnOfNetImpact(ctx, req, resp, p.prior, p.plan, p.replaces)
	r.planReferences(ctx, resp, p)
}

// acceptsOutages reports whether a plan only warns of an outage.
func (r *Run) acceptsOutages() bool { return !r.cluster.Verify || r.mayNeverApply() }

// mayNeverApply is true for a destroy and the like, which begin with an ordinary plan that is never applied.
func (r *Run) mayNeverApply() bool {
	command := r.command()
	return command.Destroys || command.OnlyTries
}

// planning has what the steps of one ModifyPlan call share. They fill in the groups of fields from top to bottom.
type planning[M any] struct {
	// For a create, existed is false, prior is nil, and before is empty. Otherwise before is the placement of prior.
	config, plan, prior M
	existed             bool
	before              *placement.Model
	owner               ownership.Owner
	// repeated means that this is the second plan of a replacement, as a create. Terraform discards its warnings.
	repeated bool

	// names and targets are the directors that the configuration names.
	names   []string
	targets []*cluster.Director

	// down has the targets that the plan skips.
	down map[string]error
	// ignores means that ignore_changes lists the model's Ignorable.
	ignores bool
	// statuses has the planned status on each target, or nil if it is not known until the apply.
	statuses map[string]*placement.Status

	// replaces means that the key changes, and that this is not a rename in place.
	replaces bool
}

// reachable returns the targets that the plan does not skip.
func (p *planning[M]) reachable() []*cluster.Director {
	return selectDirectors(p.targets, func(d *cluster.Director) bool { return p.down[d.Name] == nil })
}

// readPlanRequest reads the configuration, the plan and the prior state. It returns nil if the response has an error.
func (r *clusterResource[Spec, State, M]) readPlanRequest(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) *planning[M] {
	p := &planning[M]{config: r.model(), plan: r.model(), existed: !req.State.Raw.IsNull(), before: &placement.Model{}}

	resp.Diagnostics.Append(req.Config.Get(ctx, p.config)...)
	resp.Diagnostics.Append(req.Plan.Get(ctx, p.plan)...)
	if p.existed {
		p.prior = r.model()
		resp.Diagnostics.Append(req.State.Get(ctx, p.prior)...)
		p.before = p.prior.Placement()
		p.owner = ownership.Read(ctx, req.Private)
	}
	if resp.Diagnostics.HasError() {
		return nil
	}

	copyWriteOnly(p.plan, p.config)
	return p
}

// checkLeavingHosts reports what an existing object risks because hosts are replaced, or removed from the provider block.
func (r *clusterResource[Spec, State, M]) checkLeavingHosts(ctx context.Context, resp *resource.ModifyPlanResponse, p *planning[M]) {
	r.rejectReplacingLast(ctx, &resp.Diagnostics, r.kind.specKind().Named(p.prior.Key()), p.before)

	r.warnOfRemovedDirectors(ctx, &resp.Diagnostics, p.prior, p.names, p.owner)
	r.rejectStranding(ctx, &resp.Diagnostics, p.prior, p.plan, p.owner)
}

// planStatuses finds the directors that the plan has to skip, and plans director_status.
func (r *clusterResource[Spec, State, M]) planStatuses(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, p *planning[M],
) {
	p.down = r.unreachableDirectors(ctx, p.targets)
	maps.Copy(p.down, r.bootingDirectors(ctx, &resp.Diagnostics, p.targets, p.before))

	var ofDirectors diag.Diagnostics
	r.cluster.AddDirectorWarnings(&ofDirectors, p.targets)
	r.warnInEachPlan(req, resp, p.prior, ofDirectors)

	if a := p.config.Ignorable(); a != nil {
		r.ignored.planned(r.kind.id(p.config.Key()), *a.Value)
	}
	if p.existed {
		p.ignores = r.keepIgnored(ctx, p.plan, p.targets)
	}

	p.statuses = map[string]*placement.Status{}
	for _, name := range p.names {
		p.statuses[name] = r.expectedStatus(ctx, p, name)
	}
	p.plan.Placement().SetStatuses(p.statuses)

	// The plan of a create would spend eight lines on showing in_sync.
	if !p.existed {
		p.plan.Placement().DirectorStatus = types.MapUnknown(placement.StatusType())
	}
	resp.Diagnostics.Append(resp.Plan.Set(ctx, p.plan)...)
}

// expectedStatus returns the planned status on one director, or nil if it is not known until the apply.
func (r *clusterResource[Spec, State, M]) expectedStatus(ctx context.Context, p *planning[M], director string) *placement.Status {
	err := p.down[director]

	switch {
	case cluster.IsUndetermined(err):
		// The apply writes to a new host, whatever that has.
		return nil

	case err != nil && p.before.StatusOn(director).NeedsRepair():
		// The director failed after the refresh, and the repair is still part of the plan.
		return nil

	case err != nil && p.existed:
		// An unreachable director must not cause a diff by itself.
		return p.before.StatusOn(director)

	case r.hasOutgrownRecord(ctx, p, director):
		// An unknown status plans an update, which corrects the record.
		return nil

	case p.ignores && r.isAsPlanned(ctx, p.plan, director):
		// Drift in an ignored attribute must not cause one either.
		return p.before.StatusOn(director)
	}
	return &placement.Status{State: placement.InSync}
}

// planIdentity decides between an update and a replacement, and records on the directors which objects move between
// resources.
func (r *clusterResource[Spec, State, M]) planIdentity(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, p *planning[M],
) {
	inPlace := false
	if p.existed && r.kind.identityKnown(resp.Plan) {
		inPlace = r.planRename(ctx, resp, p.prior, p.plan, p.targets)
	}
	if p.existed && !inPlace {
		r.requireReplacement(ctx, req, resp)
		p.replaces = p.prior.Key() != p.plan.Key()
	}

	r.planOwnership(ctx, req, resp, p)
}

// planChange announces a change to the directors, and checks it with a dry run. Of a replacement, it handles only the
// delete, because Terraform plans the resource again as a create.
func (r *clusterResource[Spec, State, M]) planChange(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse, p *planning[M],
) {
	if p.replaces {
		r.planEdit(ctx, resp, p.prior, p.plan.Key(), "")
	} else {
		r.planEdit(ctx, resp, p.plan, p.plan.Key(), p.owner.ID)
	}

	// Only the apply determines which directors get the change. With on_unreachable = "warn", any of them may fail or return
	// until then.
	anyMayBeSkipped := p.ignores || r.skipsUnreachable()
	// This lets planUnchanged keep the update.
	isTentative := r.kind.Edits != nil && !p.replaces && !specKnown(resp.Plan)

	switch {
	case !p.existed:
	case anyMayBeSkipped, isTentative:
		r.leaveStatusesToApply(ctx, resp, p, p.names)
	case len(p.down) > 0:
		r.leaveStatusesToApply(ctx, resp, p, slices.Collect(maps.Keys(p.down)))
	}

	// Write-only values exist only in the configuration, so it must be fully known for a dry run.
	var conflicting map[string]error
	if req.Config.Raw.IsFullyKnown() {
		// The second plan of a replacement, as a create, does the dry run and records the object.
		if p.replaces {
			return
		}
		conflicting = r.dryRun(ctx, resp, req.Config, p.plan, p.existed, p.reachable())
	}

	r.addPlanned(ctx, resp, p.plan)
	r.warnOfConflicts(ctx, resp, p, conflicting)
}

// leaveStatusesToApply makes director_status unknown for some directors, which plans an update.
func (*clusterResource[Spec, State, M]) leaveStatusesToApply(ctx context.Context, resp *resource.ModifyPlanResponse, p *planning[M],
	directors []string,
) {
	for _, name := range directors {
		p.statuses[name] = nil
	}
	p.plan.Placement().SetStatuses(p.statuses)
	resp.Diagnostics.Append(resp.Plan.Set(ctx, p.plan)...)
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
