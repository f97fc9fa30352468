package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// newDirectors returns the targets that wait_for_directors applies to: those that have never had the object, and those whose
// host the plan replaces. prior is empty for a create.
func (r *Run) newDirectors(ctx context.Context, targets []*cluster.Director, prior *placement.Model) []*cluster.Director {
	if r.cluster.Wait == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(targets), func(d *cluster.Director) bool {
		if status := prior.StatusOn(d.Name); status != nil {
			return status.State != placement.Pending
		}
		// A fix during an outage must not wait for the failed director.
		return r.cluster.OnUnreachable == cluster.UnreachableIsWarning && r.cluster.IsMember(ctx, d.Name)
	})
}

// statusOfNewHost returns the refreshed status on a director whose new host cannot be read yet, and nil for any other error. The
// status gives the apply an update to perform there.
func (r *Run) statusOfNewHost(err error, before *placement.Status) *placement.Status {
	stillBooting := before != nil && before.State == placement.Pending && client.MayBeStarting(err) &&
		r.cluster.OnUnreachable == cluster.UnreachableIsError
	switch {
	case r.cluster.Wait > 0 && (stillBooting || cluster.IsUndetermined(err)):
		return &placement.Status{State: placement.Pending}
	case cluster.IsUndetermined(err):
		return &placement.Status{State: placement.Unreachable}
	}
	return nil
}

// bootingDirectors returns the new directors that do not respond yet. A plan treats them like those with an unknown endpoint.
func (r *Run) bootingDirectors(ctx context.Context, diags *diag.Diagnostics, targets []*cluster.Director, prior *placement.Model) map[string]error {
	booting := map[string]error{}
	for name, err := range cluster.Snapshots(ctx, r.newDirectors(ctx, targets, prior)).Errs() {
		if client.MayBeStarting(err) {
			booting[name] = cluster.UndeterminedError{Director: name}
			r.cluster.WarnOfBooting(diags, name, err)
		}
	}
	return booting
}

// awaitNewDirectors waits for the new directors, and reports whether all of them came up.
func (r *Run) awaitNewDirectors(ctx context.Context, diags *diag.Diagnostics, targets []*cluster.Director, prior *placement.Model) bool {
	failed := cluster.InParallel(ctx, r.newDirectors(ctx, targets, prior), func(ctx context.Context, d *cluster.Director) (none struct{}, _ error) {
		return none, d.Await(ctx, r.cluster.Wait)
	}).Errs()
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		diags.AddError("New Director Is Not Ready", failed[name].Error())
	}
	return len(failed) == 0
}

// rejectReplacingAll fails a plan that replaces every running host of a redundant object, as a new VM image or new user data
// would. Terraform replaces them concurrently.
func (r *Run) rejectReplacingAll(ctx context.Context, diags *diag.Diagnostics, prior *placement.Model) {
	directors, _ := r.cluster.Find(prior.DirectorNames())
	survives := func(d *cluster.Director) bool { return d.Replaced == nil && prior.StatusOn(d.Name).WasRead() }
	if !r.cluster.Verify || len(directors) < 2 || slices.ContainsFunc(directors, survives) {
		return
	}
	var running []string
	for _, d := range directors {
		if d.Replaced == nil {
			continue
		}
		if _, err := d.Replaced.Snapshot(ctx); !client.MayBeStarting(err) {
			running = append(running, d.Name)
		}
	}
	if running != nil {
		diags.AddError("Plan Replaces All Running Directors", fmt.Sprintf("The host_id of %s changes, so no director would serve until "+
			"a new host has booted. Add the changed attribute to ignore_changes in the VM resource, and replace one host per apply "+
			"with -replace.\n\n%s", diagnostic.JoinNames(running), diagnostic.VerifyHint))
	}
}
