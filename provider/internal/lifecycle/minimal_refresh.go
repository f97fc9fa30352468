package lifecycle

import (
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// This file keeps a plan's warnings under -minimal-refresh. Terraform then plans a removed resource without a refresh. It plans
// a changed one before and after its refresh, and shows only the warnings of the second plan.

// noteSkippedRefresh precedes the plan of a destroy. Only the command line distinguishes it from one of terraform destroy.
func (r *Run) noteSkippedRefresh() {
	if command := r.command(); command.RefreshesMinimally && !command.Destroys {
		r.impact.SkippedRefresh()
	}
}

// warnInEachPlan adds warnings that only one resource of a plan gets, and repeats those that this resource got before. prior is
// unused for a create.
func (r *clusterResource[Spec, State, M]) warnInEachPlan(req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse, prior M,
	warnings diag.Diagnostics,
) {
	if mayBePlannedAgain := !req.State.Raw.IsNull() && !req.Plan.Raw.IsNull(); mayBePlannedAgain {
		warnings = r.given.add(r.kind.id(prior.Key()), warnings)
	}
	resp.Diagnostics.Append(warnings...)
}

// givenWarnings has the warnings of each resource, by the ID that its object has in the state. Entries are only added.
type givenWarnings struct {
	mu       sync.Mutex
	byObject map[cluster.ObjectID]diag.Diagnostics
}

// add returns all warnings of the resource, without duplicates.
func (g *givenWarnings) add(id cluster.ObjectID, warnings diag.Diagnostics) diag.Diagnostics {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.byObject == nil {
		g.byObject = map[cluster.ObjectID]diag.Diagnostics{}
	}
	all := g.byObject[id]
	all.Append(warnings...)
	g.byObject[id] = all
	return all
}
