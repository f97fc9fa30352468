package httpapi

import (
	"net/http"

	"golang.org/x/sync/semaphore"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/share"
)

// readMemoryPerObject estimates what a response needs for each object of a director.
const readMemoryPerObject = 1 << 10

// largeReads are the routes whose memory grows with the number of objects.
var largeReads = []string{"/v1/status", "/v1/snapshot", "/v1/cluster", "/v1/ipvs-table", "/metrics"}

// queueReads is the middleware that keeps large reads within the memory budget. They wait instead of failing, because a
// partner that is turned away reports this director as unreachable. Each route has its own share, so that two directors
// whose /v1/cluster reads each other cannot block each other.
func queueReads(budget *memoryBudget, store Store, next http.Handler) http.Handler {
	capacity := min(budget.limit, maxSharedMemory) / int64(len(largeReads))
	queues := map[string]*semaphore.Weighted{}
	for _, path := range largeReads {
		queues[path] = semaphore.NewWeighted(capacity)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A request that waits for a change has its own limit, and must not keep its place meanwhile.
		if queue := queues[r.URL.Path]; queue != nil && !r.URL.Query().Has("wait") {
			r = r.WithContext(share.Arrive(r.Context()))
			needed := min(int64(store.Desired().Objects())*readMemoryPerObject, capacity/2) // one slow client must not block others
			if queue.Acquire(r.Context(), needed) != nil {
				return // the client has disconnected
			}
			defer queue.Release(needed)
		}
		next.ServeHTTP(w, r)
	})
}
