package httpapi

import (
	"net/http"
	"strconv"
	"time"
)

const (
	// maxRequests bounds the requests that are handled at the same time. More would only take memory.
	maxRequests = 256
	// maxLargeRequests bounds those with a body larger than MaxBody, or of unknown size.
	maxLargeRequests = 4
	// overloadRetryAfter is the Retry-After of a request above the limits.
	overloadRetryAfter = time.Second
)

// requestLimiter is the middleware that rejects requests above the limits, so that those in flight can finish.
type requestLimiter struct {
	allRequests, largeRequests chan struct{}
	next                       http.Handler
}

func limitRequests(next http.Handler) http.Handler {
	return &requestLimiter{allRequests: make(chan struct{}, maxRequests),
		largeRequests: make(chan struct{}, maxLargeRequests), next: next}
}

func (o *requestLimiter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if isHealthProbe(r) {
		o.next.ServeHTTP(w, r)
		return
	}
	slots := []chan struct{}{o.allRequests}
	if r.ContentLength > MaxBody || r.ContentLength < 0 {
		slots = append(slots, o.largeRequests)
	}
	for _, slot := range slots {
		select {
		case slot <- struct{}{}:
			defer func() { <-slot }()
		default:
			w.Header().Set("Retry-After", strconv.Itoa(int(overloadRetryAfter.Seconds())))
			writeProblem(w, http.StatusServiceUnavailable, "this director has too many requests in progress: retry in a second")
			return
		}
	}
	o.next.ServeHTTP(w, r)
}
