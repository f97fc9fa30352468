package httpapi

import (
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/limits"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/share"
)

// readMemoryPerObject estimates what a response needs for each object of a director.
const readMemoryPerObject = 1 << 10

// largeReads are the routes whose memory grows with the number of objects.
var largeReads = []string{"/v1/status", "/v1/snapshot", "/v1/cluster", "/v1/ipvs-table", "/metrics"}

// queueReads is the middleware that keeps large reads within the memory budget. They wait instead of failing, because a
// partner that is turned away reports this director as unreachable. Each route has its own share, so that two directors
// whose /v1/cluster reads each other cannot block each other.
func queueReads(budget *limits.MemoryBudget, store Store, next http.Handler) http.Handler {
	capacity := budget.Shared() / int64(len(largeReads))
	maxPerRead := capacity / 2 // each credential is guaranteed one such read, so slow clients block only their own credential
	queues := map[string]*quota.Pool{}
	for _, path := range largeReads {
		queues[path] = quota.NewPool(capacity, maxPerRead)
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A request that waits for a change has its own limit, and must not keep its place meanwhile.
		isLongPoll := r.URL.Path == "/v1/snapshot" && r.URL.Query().Has("wait")
		if queue := queues[r.URL.Path]; queue != nil && !isLongPoll {
			r = r.WithContext(share.Arrive(r.Context()))
			account := quota.AccountOf(r.Context())
			needed := min(int64(store.Desired().Objects())*readMemoryPerObject, maxPerRead)
			if queue.Acquire(r.Context(), account, needed) != nil {
				return // the client has disconnected
			}
			defer queue.Release(account, needed)
		}
		next.ServeHTTP(w, r)
	})
}
