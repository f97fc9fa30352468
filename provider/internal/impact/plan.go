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
// waits until the plan goes quiet, and reports for all. A resource that comes later adds a warning, or withdraws one.
type Plan struct {
	cluster *cluster.Cluster
	state   *plan.State

	// mu guards the remaining fields and the pools.
	mu       longlock.Mutex
	pools    map[poolID]*pool
	statuses map[string]*spec.Status
	// drained and emptied are the servers and services that were reported.
	drained, emptied map[string]bool
	// offered has the services that lose a resource with servers, which another resource may take over.
	offered   map[string]bool
	refreshed bool
	// losses are those that were not reported yet.
	losses   []Loss
	reported []*reportedLoss
	// targets has the objects that the plan deletes or refers to.
	targets map[spec.Subject]*target
	// cutovers has the services whose ports the plan frees or wants. lingering is to their steps what quiet is to a collection.
	cutovers  map[poolID]*cutover
	lingering time.Duration
	// awaiting is set while a resource waits in Await, and awaitFor is to that what quiet is to a collection.
	awaiting bool
	awaitFor time.Duration
	// planning counts the resources that are being planned, including one that collects.
	planning int
	// collecting is set while a resource waits in collect, without mu. At most one does.
	collecting   bool
	lastActivity time.Time
	// quiet is the pause that ends a collection. It halves each time, which bounds the idle time of a plan.
	quiet time.Duration
}

const (
	firstQuiet  = time.Second
	collectPoll = 50 * time.Millisecond
)

// NewPlan returns a plan without changes.
func NewPlan(c *cluster.Cluster, state *plan.State) *Plan {
	return &Plan{
		cluster:  c,
		state:    state,
		pools:    map[poolID]*pool{},
		statuses: map[string]*spec.Status{},
		drained:  map[string]bool{},
		emptied:  map[string]bool{},
		offered:  map[string]bool{},
		targets:  map[spec.Subject]*target{},
		quiet:    firstQuiet,
		awaitFor: firstQuiet,

		cutovers:  map[poolID]*cutover{},
		lingering: firstQuiet,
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

// Await waits until done reports true or the plan goes quiet, and reports whether it went quiet. Only one resource waits at a
// time, so that Terraform has room to plan the others. done must not block.
func (p *Plan) Await(ctx context.Context, done func() bool) (quiet bool) {
	defer p.touch()()

	if p.awaiting {
		return false
	}
	p.awaiting = true
	defer func() { p.awaiting = false }()

	return p.awaitQuiet(ctx, &p.awaitFor, done)
}

// awaitQuiet waits until done reports true or no resource has been planned for a pause, and reports whether the plan went quiet.
// It then halves the pause, once for all resources that have waited together. The caller holds mu.
func (p *Plan) awaitQuiet(ctx context.Context, pause *time.Duration, done func() bool) (quiet bool) {
	length := *pause
	for !done() && ctx.Err() == nil {
		if time.Since(p.lastActivity) >= length {
			*pause = min(*pause, length/2)
			return true
		}

		p.mu.Unlock()
		time.Sleep(min(length, collectPoll))
		p.mu.Lock()
	}
	return false
}

// collect waits for the rest of the plan, and returns the new warnings. It returns none if another resource is
// collecting. The caller holds mu.
func (p *Plan) collect(ctx context.Context) diag.Diagnostics {
	if p.collecting {
		return nil
	}
	p.collecting = true
	defer func() { p.collecting = false }()

	for p.hasNews() {
		left := p.quiet - time.Since(p.lastActivity)
		if p.planning > 1 {
			left = collectPoll
		}
		if left <= 0 || ctx.Err() != nil {
			p.quiet /= 2
			return slices.Concat(p.drainWarning(), p.emptyWarnings(), p.lossWarnings())
		}

		p.mu.Unlock()
		time.Sleep(min(left, collectPoll))
		p.mu.Lock()
	}
	return nil
}

func (p *Plan) hasNews() bool {
	return total(p.newDrains()) > 0 || len(p.newlyEmpty()) > 0 || p.hasLosses()
}
