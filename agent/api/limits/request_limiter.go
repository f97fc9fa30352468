// Package limits bounds the number and the memory of requests in progress, and guarantees each credential a share of both. It
// knows neither the routes nor what a body contains.
package limits

import (
	"net/http"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
)

const (
	// MaxRequests bounds the requests that are handled at the same time. More would only take memory.
	MaxRequests = 256
	// MaxLargeRequests bounds those with a body that is large, or of unknown size.
	MaxLargeRequests = 4
	// guaranteedRequests and guaranteedLargeRequests are what each credential gets even at those limits. The provider and
	// partners send up to 10 requests at a time, in addition to their streams.
	guaranteedRequests, guaranteedLargeRequests = 32, 1
	// RetryAfter is the Retry-After of a request above the limits.
	RetryAfter = time.Second
)

// requestLimiter is the middleware that rejects requests above the limits, so that those in flight can finish.
type requestLimiter struct {
	allRequests, largeRequests *quota.Pool
	largeBody                  int64
	isExempt                   func(*http.Request) bool
	next                       http.Handler
}

// Requests bounds the requests that next handles at the same time, except for exempt ones. A body of more than largeBody
// bytes is large.
func Requests(next http.Handler, largeBody int64, isExempt func(*http.Request) bool) http.Handler {
	return &requestLimiter{
		allRequests:   quota.NewPool(MaxRequests, guaranteedRequests),
		largeRequests: quota.NewPool(MaxLargeRequests, guaranteedLargeRequests),
		largeBody:     largeBody,
		isExempt:      isExempt,
		next:          next,
	}
}

func (o *requestLimiter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if o.isExempt(r) {
		o.next.ServeHTTP(w, r)
		return
	}

	pools := []*quota.Pool{o.allRequests}
	if r.ContentLength > o.largeBody || r.ContentLength < 0 {
		pools = append(pools, o.largeRequests)
	}

	account := quota.AccountOf(r.Context())
	for _, pool := range pools {
		if !pool.TryAcquire(account, 1) {
			w.Header().Set("Retry-After", strconv.Itoa(int(RetryAfter.Seconds())))
			problem.Write(w, http.StatusServiceUnavailable, "this director has too many requests in progress: retry in a second")
			return
		}
		defer pool.Release(account, 1)
	}
	o.next.ServeHTTP(w, r)
}
