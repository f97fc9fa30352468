package lifecycle

import (
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/missed"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/unmanaged"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove"
)

// Run is what the resources of one provider instance share. Terraform starts an instance for each plan and each
// apply, and presents one resource at a time, so anything that concerns two resources is collected here.
type Run struct {
	cluster      *cluster.Cluster
	transfers    *ownership.Transfers
	conflicts    *conflicts.Plan
	edits        edits.Plan
	impact       *impact.Plan
	ignored      ignoredChanges
	missed       *missed.Log
	plannedMoves vipmove.Plan
	moves        vipmove.Apply
	tripped      trippedDirectors
	unmanaged    unmanaged.Reporter
}

// NewRun returns the data that the provider configures its resources with.
func NewRun(c *cluster.Cluster) *Run {
	transfers := ownership.NewTransfers(c)
	return &Run{cluster: c, transfers: transfers, conflicts: conflicts.NewPlan(transfers), impact: impact.NewPlan(c), missed: missed.NewLog(c)}
}

// Impact returns what the plan costs clients. Actions add to it too.
func (r *Run) Impact() *impact.Plan { return r.impact }
