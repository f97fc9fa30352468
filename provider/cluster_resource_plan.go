package provider

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ModifyPlan plans the object as in sync on every director that the configuration names, so that any drift shows as a
// difference. If there is something to change, it asks the directors by a dry run whether they accept it.
func (r *clusterResource[Spec, State, M]) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	if r.providerRun == nil { // the provider's configuration is not known yet
		r.requireReplacement(ctx, req, resp)
		return
	}
	writePrivate(ctx, &resp.Diagnostics, resp.Private, privatePlan, r.cluster.planID())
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
	plan.setComputed()

	// Find the directors that the configuration names.
	names, known, errs := config.targetDirectors(r.cluster.directorNames())
	r.addPlanErrors(resp, errs)
	if !known || errs != nil {
		r.requireReplacement(ctx, req, resp)
		resp.Diagnostics.Append(resp.Plan.Set(ctx, plan)...)
		return
	}
	targets, _ := r.cluster.find(names)
	plan.placement().setDirectors(names)
	if existed {
		r.warnOfRemovedDirectors(ctx, &resp.Diagnostics, prior, names, readOwner(ctx, req.Private))
	}

	// Plan the object as in sync everywhere. A director that does not answer keeps its status, so that it alone makes
	// no difference.
	down := r.unreachableDirectors(ctx, targets)
	r.cluster.addDirectorWarnings(&resp.Diagnostics, targets)
	if a := config.ignorable(); a != nil {
		r.ignored.planned(r.kind.id(config.key()), *a.value)
	}
	ignores := existed && r.keepIgnored(ctx, plan, targets)
	expected := map[string]*directorStatus{}
	for _, name := range names {
		expected[name] = &directorStatus{state: inSync}
		switch err := down[name]; {
		case isUndetermined(err):
			expected[name] = nil // the apply writes there, whatever it has
		case err != nil && existed, ignores && r.isAsPlanned(ctx, plan, name):
			expected[name] = prior.placement().statusOn(name)
		}
	}
	plan.placement().setStatuses(expected)
	if !existed {
		plan.placement().DirectorStatus = types.MapUnknown(directorStatusType()) // it would say in_sync in eight lines
	}
	resp.Diagnostics.Append(resp.Plan.Set(ctx, plan)...)

	// Find out whether another name is the same object, and tell the directors which ones pass from one resource to
	// another.
	renames := existed && r.kind.identityKnown(resp.Plan) && r.planRename(ctx, resp, prior, plan, targets)
	if existed && !renames {
		r.requireReplacement(ctx, req, resp)
	}
	r.planOwnership(ctx, req, resp, prior, plan, names, renames)
	if resp.Diagnostics.HasError() || resp.Plan.Raw.Equal(req.State.Raw) {
		errs, _ := r.kind.rules.check(r.conflicts, r.planned(plan))
		r.addPlanErrors(resp, errs)
		r.addPlanned(resp, plan)
		return
	}

	if existed && !r.cluster.hasWritten() {
		r.warnOfImpact(ctx, &resp.Diagnostics, plan, targets, renames)
	}

	// There is something to change. Only the apply can tell whether directors that do not answer get the change.
	if existed && (len(down) > 0 || ignores) {
		for _, name := range names {
			if _, isDown := down[name]; isDown || ignores {
				expected[name] = nil
			}
		}
		plan.placement().setStatuses(expected)
		resp.Diagnostics.Append(resp.Plan.Set(ctx, plan)...)
	}

	// Ask the other directors whether they accept it. Write-only values are in the configuration alone, so all of it
	// has to be known.
	if req.Config.Raw.IsFullyKnown() {
		if existed && !renames && prior.key() != plan.key() {
			return // a replacement: Terraform plans it again, as a create
		}
		r.dryRun(ctx, resp, req.Config, plan, existed, slices.DeleteFunc(targets, func(d *director) bool {
			_, isDown := down[d.name]
			return isDown
		}))
	}
	r.addPlanned(resp, plan)
}

// unreachableDirectors returns the directors that cannot be asked yet, and those that do not answer, where on_unreachable
// makes that a warning. The shared
// snapshot answers for all objects: waiting for a stalled director once is enough.
func (r *clusterResource[Spec, State, M]) unreachableDirectors(ctx context.Context,
	targets []*director,
) map[string]error {
	down := map[string]error{}
	for _, d := range targets {
		if !d.determined() {
			down[d.name] = undeterminedError{d.name}
		}
	}
	if r.cluster.onUnreachable != unreachableIsWarning {
		return down
	}
	asked := inParallel(ctx, targets, func(ctx context.Context, d *director) (*spec.Snapshot, error) {
		return d.snapshot(ctx)
	})
	for name, err := range asked.errs() {
		if client.IsUnreachable(err) {
			down[name] = err
		}
	}
	return down
}

// dryRun reports at plan what a director would refuse at apply.
func (r *clusterResource[Spec, State, M]) dryRun(ctx context.Context, resp *resource.ModifyPlanResponse,
	config tfsdk.Config, plan M, existed bool, targets []*director,
) {
	schemaType := config.Schema.Type()
	if !specKnown(resp.Plan) {
		return
	}
	errs, decided := r.kind.rules.check(r.conflicts, r.planned(plan))
	if errs != nil {
		r.addPlanErrors(resp, errs)
		return
	}
	key := plan.key()
	owner, options := readOwner(ctx, resp.Private), r.kind.updateOptions
	if !existed { // any ID will do for a new owner, and the notes of this plan count
		options = client.PutOptions{Owner: r.cluster.planID(), Creates: fingerprintOf(ctx, config),
			Origin: client.Origin{Workspace: r.cluster.origin.Workspace}}
	}
	results := inParallel(ctx, targets, func(ctx context.Context, d *director) (dryRunResult, error) {
		o := options
		s, err := d.snapshot(ctx) // shared, so a stalled director is waited for once and not for each object
		if err != nil {
			return dryRunResult{}, err
		}
		if !existed {
			o.Ungroup = r.transfers.mayUngroup(d, s, r.kind.id(key))
		}
		if err := r.kind.checkRename(ctx, d, key, r.putOptions(ctx, d, key, owner, o)); err != nil {
			return dryRunResult{}, err
		}
		result, err := r.kind.dryRun(ctx, d, key, plan.toSpec(d.name), o)
		result.warnings = append(result.warnings, r.kind.rules.warnings(r.conflicts, s, r.planned(plan))...)
		return result, r.kind.rules.dropDeferred(s, key, err)
	})
	r.missingSecrets(schemaType, plan, results.values()).addErrors(&resp.Diagnostics, r.unableTo("Plan"))
	r.dryRunWarnings(schemaType, plan, results.values()).addWarnings(&resp.Diagnostics, r.kind.title+mayBeUnintended,
		"")
	conflict, other := splitConflicts(results.errs())
	r.addErrors(&resp.Diagnostics, schemaType, plan, "Plan", other)
	if !decided {
		errorDiagnostics(schemaType, plan.configPointer, conflict).addWarnings(&resp.Diagnostics, r.kind.title+
			" Conflicts With Another Object", conflictHint)
	}
}

// planned describes a model to the rules that compare the objects of a plan.
func (r *clusterResource[Spec, State, M]) planned(m M) plannedObject[Spec] {
	return plannedObject[Spec]{id: r.kind.id(m.key()), typeName: r.kind.typeName, directors: m.placement().directorNames(),
		spec: m.toSpec, pointer: m.configPointer}
}

// addPlanned records an object that is fully known, and reports its conflicts with those planned before.
func (r *clusterResource[Spec, State, M]) addPlanned(resp *resource.ModifyPlanResponse, m M) {
	if specKnown(resp.Plan) {
		r.addPlanErrors(resp, r.kind.rules.add(r.conflicts, r.planned(m)))
	}
}

func (r *clusterResource[Spec, State, M]) addPlanErrors(resp *resource.ModifyPlanResponse, errs spec.FieldErrors) {
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(attributePath(resp.Plan.Schema.Type(), e.Pointer), r.unableTo("Plan"), e.Detail)
	}
}

const conflictHint = " The apply fails here unless it changes that object first."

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

// warnOfRemovedDirectors warns of directors that have the object and are no longer in the provider's configuration. The
// object stays on them.
func (r *clusterResource[Spec, State, M]) warnOfRemovedDirectors(ctx context.Context, diags *diag.Diagnostics, prior M,
	names []string, o owner,
) {
	_, gone := r.cluster.find(without(prior.placement().directorNames(), names))
	if len(gone) > len(r.renamedDirectors(ctx, prior, o)) {
		diags.AddWarning(r.kind.title+" Stays On A Director",
			fmt.Sprintf("The provider has no director %s any more, so %s %q stays as it is there, in service. To "+
				"have it removed, put the director back, apply with directors that leave it out, and take it out then.",
				joinNames(gone), r.kind.specKind, prior.key()))
	}
}

// renamedDirectors returns the directors that have the object under a name that the provider did not have at the last
// apply.
func (r *clusterResource[Spec, State, M]) renamedDirectors(ctx context.Context, prior M,
	o owner,
) (directors []*director) {
	before := prior.placement().directorNames()
	if _, gone := r.cluster.find(before); len(gone) == 0 {
		return nil
	}
	others, _ := r.cluster.find(without(r.cluster.directorNames(), before))
	for _, d := range others {
		s, err := d.snapshot(ctx)
		if err != nil {
			continue
		}
		is := s.Ownerships.Get(r.kind.specKind, prior.key())
		if _, exists := r.kind.find(s, prior.key()); exists && (o.owns(is) || is.Owner == "") {
			directors = append(directors, d)
		}
	}
	return directors
}

// warnOfImpact says what clients will notice of a planned change. inPlace is false for a replacement.
func (r *clusterResource[Spec, State, M]) warnOfImpact(ctx context.Context, diags *diag.Diagnostics, m M, targets []*director,
	inPlace bool,
) {
	if r.kind.drains != nil {
		stays := map[string]bool{}
		for _, key := range r.kind.drains(m.key(), m.toSpec("")) {
			stays[key] = true
		}
		for name, v := range r.kind.readAll(ctx, targets, m.key()) {
			r.drains.add(name, slices.DeleteFunc(r.kind.drains(m.key(), v), func(key string) bool { return stays[key] })...)
		}
		r.drains.warn(ctx, diags)
	}
	if r.kind.impact != nil && inPlace {
		want := map[string]Spec{}
		for _, d := range targets {
			want[d.name] = m.toSpec(d.name)
		}
		diags.Append(r.kind.impact(ctx, r.cluster, m.key(), want)...)
	}
}
