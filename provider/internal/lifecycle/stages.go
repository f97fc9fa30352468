package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// This file makes sure that a staged edit gets the write that it waits for.

// planUnchanged handles an update that Terraform is about to skip, because its unknown values have turned out unchanged. If a
// stage already waits for it, the update takes place after all.
func (r *clusterResource[Spec, State, M]) planUnchanged(ctx context.Context, resp *resource.ModifyPlanResponse, p *planning[M]) {
	mayBeApply := !r.impact.IsRefreshed()
	if r.kind.Edits == nil || !mayBeApply || p.owner.ID == "" || resp.Diagnostics.HasError() {
		return
	}

	update := spec.SkippedUpdate{Kind: r.kind.specKind(), Key: p.plan.Key(), Owner: p.owner.ID}
	responses := r.skips.Add(ctx, r.cluster.Origin, p.reachable(), update)
	warnOfUnreportedSkips(&resp.Diagnostics, responses.Errs())

	for _, response := range responses.Values() {
		for _, vip := range response.SharedVIPs {
			resp.Diagnostics.AddError(r.unableTo("Update"), fmt.Sprintf("The addresses of %s were unknown during the plan, and still include %s. "+
				"This apply has added it to another object too, so two directors may hold it. Remove it from one of them, and apply again.",
				update.Kind.Named(update.Key), vip))
		}
		if response.NeedsWrite {
			r.leaveStatusesToApply(ctx, resp, p, p.names)
		}
	}
}

// reportSkippedUpdates precedes every create, update and delete.
func (r *Run) reportSkippedUpdates(ctx context.Context, diags *diag.Diagnostics) {
	warnOfUnreportedSkips(diags, r.skips.BeforeWrite(ctx, r.cluster.Origin))
}

func warnOfUnreportedSkips(diags *diag.Diagnostics, errs map[string]error) {
	for _, director := range slices.Sorted(maps.Keys(errs)) {
		diags.AddWarning("Director May Wait for a Skipped Update", fmt.Sprintf("Terraform skips an update whose unknown values are "+
			"unchanged, and director %s could not be notified: %v. Keep the previous servers running until a plan shows no "+
			"incomplete change.", director, errs[director]))
	}
}

// showStage makes a stage that an earlier apply has left look like drift, so that the next apply retries it.
func (r *clusterResource[Spec, State, M]) showStage(ctx context.Context, m M, targets []*cluster.Director,
	statuses map[string]*placement.Status,
) {
	// A write without verification would force the staged change.
	if r.kind.Stage == nil || !r.cluster.Verify {
		return
	}

	var waiting []string
	for _, d := range targets {
		s, err := d.Snapshot(ctx)
		if err != nil || !statuses[d.Name].WasRead() {
			continue
		}

		switch staged, awaitsWrite := r.kind.Stage(s, m.Key()); {
		case awaitsWrite:
			waiting = append(waiting, d.Name)
		case staged:
			// The write goes to every director, and must not repeat what one of them has rolled back.
			return
		}
	}

	for _, name := range waiting {
		statuses[name] = statuses[name].WithDrift("a staged change is not in effect yet")
	}
}
