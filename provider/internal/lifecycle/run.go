package lifecycle

import (
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/missed"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/unmanaged"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove"
)

// Run is what the resources of one provider instance share. Terraform starts an instance for each plan and each
// apply, and presents one resource at a time, so anything that concerns two resources is collected here.
//
// Terraform calls resources concurrently. The fields are never reassigned, and each one does its own locking.
type Run struct {
	cluster      *cluster.Cluster
	command      func() invocation.Command
	state        *plan.State
	transfers    *ownership.Transfers
	conflicts    *conflicts.Plan
	edits        edits.Plan
	skips        edits.Skips
	impact       *impact.Plan
	ignored      ignoredChanges
	missed       *missed.Log
	plannedMoves vipmove.Plan
	moves        vipmove.Apply
	deleted      deletedTargets
	tripped      trippedDirectors
	unmanaged    unmanaged.Reporter
	reverted     revertedReporter
	checks       checkresult.Reporter
	layouts      layoutReporter
	judge        sharedJudge
	secondRead   secondRead
	given        givenWarnings
}

// NewRun returns the data that the provider configures its resources with. pause is that of plan.NewState.
// command is called at most once.
func NewRun(c *cluster.Cluster, pause time.Duration, command func() invocation.Command) *Run {
	state := plan.NewState(pause)
	transfers := ownership.NewTransfers(c, state)

	return &Run{
		cluster:   c,
		command:   sync.OnceValue(command),
		state:     state,
		transfers: transfers,
		conflicts: conflicts.NewPlan(c, state, transfers),
		edits:     edits.Plan{State: state},
		impact:    impact.NewPlan(c, state),
		missed:    missed.NewLog(c),
	}
}

// Impact returns what the plan costs clients. Actions add to it too.
func (r *Run) Impact() *impact.Plan { return r.impact }

// sharedJudge lets the resources of a plan share one judgment of the snapshots, because a service's redundancy depends on
// all others on its VIP. The judge is replaced when a resource presents other snapshots, and is used only under mu.
type sharedJudge struct {
	mu    sync.Mutex
	judge *serving.Judge
}

func (s *sharedJudge) use(snapshots serving.Cluster, use func(*serving.Judge)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.judge == nil || !maps.Equal(s.judge.Cluster, snapshots) {
		s.judge = snapshots.NewJudge()
	}
	use(s.judge)
}

// setName records the name that a resource has in Terraform's state, and after the plan.
func (r *Run) setName(prior cluster.ObjectID, name string) {
	r.state.SetName("", prior, plan.Name{Key: name})
}
