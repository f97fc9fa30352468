package impact

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

const pollInterval = 50 * time.Millisecond

// sharedWait is a wait for the rest of the plan, which several resources can share.
type sharedWait struct {
	// pause is the silence that ends it. It halves each time, which bounds the idle time of a plan.
	pause time.Duration
	// waiters counts the resources that are in it.
	waiters int
}

// Await delays a warning until done reports true or the plan goes quiet. It returns immediately if another resource is in Await.
// done must not block.
func (p *Plan) Await(ctx context.Context, done func() bool) {
	defer p.touch()()

	if p.awaiting {
		return
	}
	p.awaiting = true
	defer func() { p.awaiting = false }()

	p.awaitQuiet(ctx, &p.forWarnings, done)
}

// awaitQuiet waits until done reports true or no resource has been planned for a pause. The caller holds mu, which is released meanwhile.
func (p *Plan) awaitQuiet(ctx context.Context, w *sharedWait, done func() bool) {
	w.waiters++
	defer func() { w.waiters-- }()

	pause := w.pause
	rest := wait.For{What: "the rest of the plan (until " + pause.String() + " passes without another resource)"}

	// Silence is the usual end, and the caller then decides with what is planned so far.
	_ = rest.UntilWith(ctx, func() (bool, error) { return done(), ctx.Err() }, func() bool {
		left := pause - time.Since(p.lastActivity)
		if p.othersAreBusy(w) {
			left = pollInterval
		}
		if left <= 0 {
			// Resources that have waited together halve the pause only once.
			w.pause = min(w.pause, pause/2)
			return false
		}

		p.mu.Unlock()
		defer p.mu.Lock()
		return goroutine.Sleep(ctx, min(left, pollInterval))
	})
}

// othersAreBusy reports whether a resource is being planned that a wait has to outlast. Warnings also outlast the cutover guard,
// because Terraform plans the servers of a service only after it.
func (p *Plan) othersAreBusy(w *sharedWait) bool {
	idle := p.forWarnings.waiters
	if w == &p.forTakers {
		idle += p.forTakers.waiters
	}
	return p.planning > idle
}
