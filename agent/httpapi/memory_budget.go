package httpapi

import (
	"fmt"
	"net/http"
	"runtime/debug"
	"sync"
)

const (
	// maxRequestMemory bounds the estimate for one request, even without a memory limit.
	maxRequestMemory = 2 << 30
	// maxSharedMemory bounds the estimates for concurrent requests. A larger request is only handled by itself.
	maxSharedMemory = 256 << 20
	// unmeteredMemory is what each request may use outside the budget, so that large requests cannot starve ordinary ones.
	unmeteredMemory = 32 << 10
)

// memoryBudget bounds the estimated memory of all requests in progress, across listeners.
type memoryBudget struct {
	limit int64

	mu   sync.Mutex
	used int64
}

// newMemoryBudget returns a budget of half the runtime's memory limit, which the agent derives from its cgroup.
func newMemoryBudget() *memoryBudget {
	return &memoryBudget{limit: min(debug.SetMemoryLimit(-1)/2, maxRequestMemory)}
}

// reservation is one request's share of a budget.
type reservation struct {
	budget *memoryBudget
	held   int64
}

// growTo raises the reservation to an estimate. A failure releases it in the same step, so that one of several competing
// requests always proceeds.
func (r *reservation) growTo(estimate int64) *problem {
	needed, b := estimate-unmeteredMemory, r.budget
	if needed <= r.held {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used, r.held = b.used-r.held, 0
	switch {
	case needed > b.limit:
		remedy := "send fewer or smaller entries"
		if b.limit < maxRequestMemory {
			remedy += ", or raise the agent's MemoryMax= or GOMEMLIMIT and restart it"
		}
		return newProblem(http.StatusRequestEntityTooLarge, fmt.Sprintf(
			"the body needs more than the %d MiB of memory that this director allows for requests: %s", b.limit>>20, remedy), nil)
	case b.used > 0 && b.used+needed > min(b.limit, maxSharedMemory):
		return newProblem(http.StatusServiceUnavailable, "other large requests are using this director's memory: retry in a second", nil)
	}
	b.used, r.held = b.used+needed, needed
	return nil
}

func (r *reservation) release() {
	r.budget.mu.Lock()
	defer r.budget.mu.Unlock()
	r.budget.used, r.held = r.budget.used-r.held, 0
}
