package impact

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// Plan collects the changes that one plan makes to the real servers of each service, and its other losses.
//
// Terraform presents resources in any order and does not mark the last. So the first resource with something to report
// waits until the plan goes quiet, and reports for all. That only reduces noise: a resource may come at any time, and must not
// make a warning false.
type Plan struct {
	cluster *cluster.Cluster
	state   *plan.State

	// mu guards the remaining fields and the pools.
	mu       longlock.Mutex
	pools    map[poolID]*pool
	statuses map[string]*spec.Status
	// members has the real servers by director, from the first use on.
	members map[string]membersByHost
	// emptied has the services that were reported.
	emptied        map[string]bool
	warnedOfDrains bool
	refreshed      bool
	skippedRefresh bool
	// explainedRecommended is set once the plan has said what recommended turns on.
	explainedRecommended bool
	// losses are those that were not reported yet.
	losses []Loss
	// targets has the objects that the plan deletes or refers to.
	targets map[spec.Subject]*target
	// cutovers has the services whose ports the plan frees or wants.
	cutovers map[poolID]*cutover

	// planning counts the resources that are being planned, including those that wait.
	planning     int
	lastActivity time.Time
	// All warnings share one wait. The cutover guard has its own, so that warnings do not shorten it.
	forWarnings, forTakers sharedWait
	// collecting and awaiting are set while a resource is in collect or Await. Each admits one, so that Terraform has room to plan
	// the others.
	collecting, awaiting bool
}

// NewPlan returns a plan without changes.
func NewPlan(c *cluster.Cluster, state *plan.State) *Plan {
	return &Plan{
		cluster:  c,
		state:    state,
		pools:    map[poolID]*pool{},
		statuses: map[string]*spec.Status{},
		members:  map[string]membersByHost{},
		emptied:  map[string]bool{},
		targets:  map[spec.Subject]*target{},
		cutovers: map[poolID]*cutover{},

		forWarnings: sharedWait{pause: state.Pause()},
		forTakers:   sharedWait{pause: state.Pause()},
	}
}

// Cluster returns all directors, including those that a change does not touch.
func (p *Plan) Cluster() *cluster.Cluster { return p.cluster }

// Refreshed records that Terraform has read a resource. Without that, the loss of a last server is not reported: an
// apply plans one change at a time, and terraform destroy presents the servers before their service.
func (p *Plan) Refreshed() {
	defer p.touch()()
	p.refreshed = true
}

// SkippedRefresh records that Terraform removes a resource without reading it, in a plan that is no destroy. The loss of a last
// server is then reported too.
func (p *Plan) SkippedRefresh() {
	defer p.touch()()
	p.skippedRefresh = true
}

// IsRefreshed reports whether Refreshed was called.
func (p *Plan) IsRefreshed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.refreshed
}

// Begin records that a resource is being planned until end is called. A slow director is thus not mistaken for the end of
// the plan.
func (p *Plan) Begin() (end func()) {
	defer p.touch()()
	p.planning++

	return func() {
		defer p.touch()()
		p.planning--
	}
}

// touch locks the plan and notes that Terraform is still planning. It returns the unlock function.
func (p *Plan) touch() func() {
	p.mu.Lock()
	p.lastActivity = time.Now()
	return p.mu.Unlock
}

// collect waits for the rest of the plan, and returns the new warnings. It returns none if another resource is
// collecting. The caller holds mu.
func (p *Plan) collect(ctx context.Context) diag.Diagnostics {
	if p.collecting {
		return nil
	}
	p.collecting = true
	defer func() { p.collecting = false }()

	p.awaitQuiet(ctx, &p.forWarnings, func() bool { return !p.hasNews() })
	return slices.Concat(p.drainWarning(), p.emptyWarnings(), p.lossWarnings())
}

func (p *Plan) hasNews() bool {
	return len(p.newDrains()) > 0 || len(p.newlyEmpty()) > 0 || p.hasLosses()
}
