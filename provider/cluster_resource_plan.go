package provider

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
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
	if r.cluster == nil { // the provider's configuration is not known yet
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
	schemaType := req.Plan.Schema.Type()
	names, known, errs := config.targetDirectors(r.cluster.directorNames())
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(attributePath(schemaType, e.Pointer), r.unableTo("Plan"), e.Detail)
	}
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
	r.cluster.writtenWeights.compare(config)
	ignores := existed && r.keepIgnoredWeight(ctx, plan, targets)
	expected := map[string]*directorStatus{}
	for _, name := range names {
		expected[name] = &directorStatus{state: inSync}
		switch err := down[name]; {
		case isUndetermined(err):
			expected[name] = nil // the apply writes there, whatever it has
		case err != nil && existed, ignores && r.differsInWeightAlone(ctx, plan, name):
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
	renames := existed && identityKnown(resp.Plan) && r.planRename(ctx, resp, prior, plan, targets)
	if existed && !renames {
		r.requireReplacement(ctx, req, resp)
	}
	r.planOwnership(ctx, req, resp, prior, plan, names, renames)
	if resp.Diagnostics.HasError() || resp.Plan.Raw.Equal(req.State.Raw) {
		r.checkPlannedService(resp, schemaType, plan)
		r.addPlanned(resp, plan)
		return
	}

	if existed && !r.cluster.hasWritten() {
		if r.kind.drains {
			r.planShrunkGroup(ctx, plan, targets)
			r.cluster.warnOfDrains(ctx, &resp.Diagnostics)
		}
		if renames {
			r.warnOfHandover(ctx, &resp.Diagnostics, plan)
		}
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
	if !r.checkPlannedService(resp, schemaType, plan) {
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
		if s, err := d.snapshot(ctx); err == nil && !existed {
			o.Ungroup = r.cluster.mayUngroup(d, s, r.kind.id(key))
		}
		if err := r.kind.checkRename(ctx, d, key, r.putOptions(ctx, d, key, owner, o)); err != nil {
			return dryRunResult{}, err
		}
		result, err := r.kind.dryRun(ctx, d, key, plan.toSpec(d.name), o)
		result.warnings = append(result.warnings, r.loopWarnings(ctx, d, plan)...)
		return result, err
	})
	r.missingSecrets(schemaType, plan, results.values()).addErrors(&resp.Diagnostics, r.unableTo("Plan"))
	r.dryRunWarnings(schemaType, plan, results.values()).addWarnings(&resp.Diagnostics, r.kind.title+mayBeUnintended,
		"")
	conflict, other := splitConflicts(results.errs())
	if r.kind.specKind == spec.KindVirtualServer {
		r.cluster.leaveOutPlannedServers(ctx, key, conflict)
	}
	r.addErrors(&resp.Diagnostics, schemaType, plan, "Plan", other)
	if _, judged := r.fitPlannedService(plan); !judged {
		r.errorDiagnostics(schemaType, plan, conflict).addWarnings(&resp.Diagnostics, r.kind.title+
			" Conflicts With Another Object", conflictHint)
	}
}

// checkPlannedService reports why a real server does not fit its service as this plan changes it, and whether it does.
func (r *clusterResource[Spec, State, M]) checkPlannedService(resp *resource.ModifyPlanResponse, schemaType attr.Type,
	plan M,
) bool {
	errs, _ := r.fitPlannedService(plan)
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(attributePath(schemaType, e.Pointer), r.unableTo("Plan"), e.Detail)
	}
	return errs == nil
}

// leaveOutPlannedServers removes conflicts of a service with real servers that belong to a resource. These are planned
// after the service, and their own plan says whether they fit.
func (c *cluster) leaveOutPlannedServers(ctx context.Context, service string, conflicts map[string]error) {
	for name, err := range conflicts {
		answer, ok := errors.AsType[*client.Error](err)
		directors, _ := c.find([]string{name})
		if !ok || len(directors) == 0 {
			continue
		}
		s, err := directors[0].snapshot(ctx)
		if err != nil {
			continue
		}
		answer.Problem.Errors = slices.DeleteFunc(answer.Problem.Errors, func(e spec.FieldError) bool {
			server, is := strings.CutPrefix(e.Pointer, spec.PointerToServers)
			return is && (s.Ownerships.Get(spec.KindRealServer, service+"/"+server).Owner != "" ||
				s.Ownerships.Get(spec.KindRealServerGroup, service).Owner != "")
		})
		if len(answer.Problem.Errors) == 0 {
			delete(conflicts, name)
		}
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
