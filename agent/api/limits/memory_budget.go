package limits

import (
	"fmt"
	"net/http"
	"runtime/debug"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
)

const (
	// maxRequestMemory bounds the estimate for one request, even without a memory limit.
	maxRequestMemory = 2 << 30
	// maxSharedMemory bounds the estimates for concurrent requests. A larger request is only handled by itself.
	maxSharedMemory = 256 << 20
	// unmeteredMemory is what each request may use outside the budget, so that large requests cannot starve ordinary ones.
	unmeteredMemory = 32 << 10
	// guaranteedMemoryShare is the fraction of the budget that each credential gets, whatever the others use. It is small,
	// because guarantees can exceed the budget.
	guaranteedMemoryShare = 8
)

// MemoryBudget bounds the estimated memory of all requests in progress, across listeners.
type MemoryBudget struct {
	// limit bounds one request, and pool all of them.
	limit int64
	pool  *quota.Pool
}

// NewMemoryBudget returns a budget of half the runtime's memory limit, which the agent derives from its cgroup.
func NewMemoryBudget() *MemoryBudget {
	limit := min(debug.SetMemoryLimit(-1)/2, maxRequestMemory)
	return &MemoryBudget{limit: limit, pool: quota.NewPool(min(limit, maxSharedMemory), limit/guaranteedMemoryShare)}
}

// Shared returns how many bytes concurrent requests may use together.
func (b *MemoryBudget) Shared() int64 { return min(b.limit, maxSharedMemory) }

// Reserve returns an empty reservation.
func (b *MemoryBudget) Reserve(account quota.Account) *Reservation {
	return &Reservation{budget: b, account: account}
}

// Reservation is one request's share of a budget. It only grows until it is released, and releasing it again has no effect.
type Reservation struct {
	budget   *MemoryBudget
	account  quota.Account
	reserved int64
}

// GrowTo raises the reservation to an estimate. A failure releases it.
func (r *Reservation) GrowTo(estimate int64) *problem.Error {
	b := r.budget
	needed := estimate - unmeteredMemory
	if needed <= r.reserved {
		return nil
	}

	if needed > b.limit {
		r.Release()
		remedy := "send fewer or smaller entries"
		if b.limit < maxRequestMemory {
			remedy += ", or raise the agent's MemoryMax= or GOMEMLIMIT and restart it"
		}
		return problem.New(http.StatusRequestEntityTooLarge, fmt.Sprintf(
			"the body needs more than the %d MiB of memory that this director allows for requests: %s", b.limit>>20, remedy))
	}

	if !b.pool.TryExchange(r.account, r.reserved, needed) {
		r.reserved = 0
		return problem.New(http.StatusServiceUnavailable, "other large requests are using this director's memory: retry in a second")
	}
	r.reserved = needed
	return nil
}

// Release returns the memory to the budget.
func (r *Reservation) Release() {
	r.budget.pool.Release(r.account, r.reserved)
	r.reserved = 0
}
