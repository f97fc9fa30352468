package lifecycle

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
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

	return selectDirectors(targets, func(d *cluster.Director) bool {
		if status := prior.StatusOn(d.Name); status != nil {
			return status.State == placement.Pending
		}

		// A fix during an outage must not wait for the failed director.
		skippableMember := r.skipsUnreachable() && r.cluster.IsMember(ctx, d.Name)
		return !skippableMember
	})
}

// statusOfNewHost returns the refreshed status on a director whose new host cannot be read yet, and nil for any other error. The
// status gives the apply an update to perform there.
func (r *Run) statusOfNewHost(err error, before *placement.Status) *placement.Status {
	// A host that is still pending makes the next apply resume the wait. With on_unreachable = "warn" it is skipped instead,
	// because a fix during an outage must not wait for a failed director.
	wasPending := before != nil && before.State == placement.Pending
	stillBooting := wasPending && client.MayBeStarting(err) && r.cluster.OnUnreachable == cluster.UnreachableIsError
	notUpYet := stillBooting || cluster.IsUndetermined(err)

	switch {
	case notUpYet && r.cluster.Wait > 0:
		return &placement.Status{State: placement.Pending}
	case cluster.IsUndetermined(err):
		return &placement.Status{State: placement.Unreachable}
	}
	return nil
}

// bootingDirectors returns the new directors that do not respond yet. A plan treats them like those with an unknown endpoint.
func (r *Run) bootingDirectors(ctx context.Context, diags *diag.Diagnostics, targets []*cluster.Director,
	prior *placement.Model,
) map[string]error {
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
func (r *Run) awaitNewDirectors(ctx context.Context, diags *diag.Diagnostics, targets []*cluster.Director,
	prior *placement.Model,
) bool {
	awaited := r.newDirectors(ctx, targets, prior)
	failed := cluster.InParallel(ctx, awaited, func(ctx context.Context, d *cluster.Director) (none struct{}, _ error) {
		return none, d.Await(ctx, r.cluster.Wait)
	}).Errs()

	for _, name := range slices.Sorted(maps.Keys(failed)) {
		diags.AddError("New Director Is Not Ready", failed[name].Error())
	}
	return len(failed) == 0
}

// rejectReplacingLast fails a plan that replaces the last hosts that can serve a redundant object. A new VM image would replace
// all of them, and bad user data one after another.
func (r *Run) rejectReplacingLast(ctx context.Context, diags *diag.Diagnostics, object spec.Subject, prior *placement.Model) {
	directors, _ := r.cluster.Find(prior.DirectorNames())
	anyReplaced := slices.ContainsFunc(directors, func(d *cluster.Director) bool { return d.Replaced != nil })
	if !r.cluster.Verify || len(directors) < 2 || !anyReplaced {
		return
	}

	var lost []string
	var reasons strings.Builder
	for _, d := range directors {
		able, carries := presentHostServes(ctx, d, object)
		mayServe := able.Verdict != spec.VerdictNo

		if d.Replaced != nil {
			if mayServe {
				lost = append(lost, d.Name)
			}
			continue
		}

		// One working host that stays is enough.
		if carries || mayServe {
			return
		}
		fmt.Fprintf(&reasons, "Repair or replace %s first: %s.\n", d.Name, able.Detail)
	}

	// Replacing hosts that cannot serve anyway costs nothing.
	if lost == nil {
		return
	}

	const oneAtATime = "Add the changed attribute to ignore_changes in the VM resource, and replace one host per apply with -replace.\n"
	diags.AddError("Plan Replaces the Last Working Director",
		fmt.Sprintf("The host_id of %s changes, and no other director can serve %s.\n\n%s\n%s",
			diagnostic.JoinNames(lost), object, cmp.Or(reasons.String(), oneAtATime), diagnostic.VerifyHint))
}

// presentHostServes reports whether the host that a director has before the apply can serve an object, and whether it has
// the traffic.
func presentHostServes(ctx context.Context, d *cluster.Director, object spec.Subject) (able spec.Answer, carries bool) {
	s, err := cmp.Or(d.Replaced, d).Snapshot(ctx)
	switch {
	case err == nil:
		return serving.Part(s, object)
	case d.Replaced == nil || client.MayBeStarting(err):
		return spec.Answer{Verdict: spec.VerdictNo, Detail: "it cannot be read"}, false
	}
	return spec.Answer{Verdict: spec.VerdictUnknown}, false
}
