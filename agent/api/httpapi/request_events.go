package httpapi

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// retryEventInterval is the minimum time between two events of a write that its client keeps retrying.
const retryEventInterval = time.Minute

// requestEvents publishes the events of requests that do not reach the store.
type requestEvents struct {
	publish func(...spec.Event)

	mu sync.Mutex
	// retried has the time of each such write's last event.
	retried map[string]time.Time
}

// failover records who requests a failover or its end.
func (r *requestEvents) failover(ctx context.Context, object spec.Subject, action string) {
	e := object.Event(spec.EventFailoverRequested)
	e.By = new(authorOf(ctx))
	e.Reason = action
	r.publish(e)
}

// rejected publishes a response that rejects a write as a regression. Read-only callers cannot cause events.
func (r *requestEvents) rejected(ctx context.Context, object spec.Subject, response error, d spec.Desired, decide decision) {
	p, ok := errors.AsType[*problem.Error](response)
	isRegression := ok && p.Type == spec.ProblemRegression
	if !isRegression || callerOf(ctx).scope == auth.ScopeRead {
		return
	}

	e := object.Event(spec.EventChangeRejected)
	e.By = new(authorOf(ctx))
	changes, _ := decide(d) // if the state has changed meanwhile, the event has no edit
	for _, edit := range spec.NewHistoryEntry(d, changes).Objects {
		if edit.Subject == object {
			e.Edit = edit.Summary()
		}
	}

	// The reason may vary between retries, so it is added only after the comparison.
	if p.RetryFor > 0 && r.isRetry(e.Text()) {
		return
	}
	e.Reason = p.Detail
	r.publish(e)
}

func (r *requestEvents) isRetry(write string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	maps.DeleteFunc(r.retried, func(_ string, at time.Time) bool { return time.Since(at) >= retryEventInterval })
	if _, recent := r.retried[write]; recent {
		return true
	}

	if r.retried == nil {
		r.retried = map[string]time.Time{}
	}
	r.retried[write] = time.Now()
	return false
}
