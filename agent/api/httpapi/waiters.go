package httpapi

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
)

const (
	// maxWaiting bounds the requests that wait for events. Each keeps a connection, and a cluster has a handful of such
	// clients.
	maxWaiting = 64
	// guaranteedWaiting is how many of them each credential gets even at that limit.
	guaranteedWaiting = 8
	// waitersRetryAfter is the Retry-After of a request above that limit.
	waitersRetryAfter = 5 * time.Second
)

// waiters counts the requests that wait for events.
type waiters struct{ pool *quota.Pool }

func newWaiters() waiters { return waiters{quota.NewPool(maxWaiting, guaranteedWaiting)} }

// enter returns a 503 if too many requests wait already. Otherwise the caller has to call leave.
func (w waiters) enter(ctx context.Context) (leave func(), err error) {
	account := quota.AccountOf(ctx)
	if !w.pool.TryAcquire(account, 1) {
		return nil, huma.ErrorWithHeaders(
			newProblem(http.StatusServiceUnavailable, "too many requests are waiting for changes or events: close some, or retry later", nil),
			http.Header{"Retry-After": {strconv.Itoa(int(waitersRetryAfter.Seconds()))}})
	}
	return func() { w.pool.Release(account, 1) }, nil
}
