package moves

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// elections shares the reads of the partners among all moves. Each partner has at most one request in flight, and no caller
// waits for it, so a director without power delays nothing.
type elections struct {
	partners func() spec.Partners
	read     func(ctx context.Context, partner string) (spec.Election, error)
	workers  *sync.WaitGroup

	mu     sync.Mutex
	latest map[string]reading
}

// reading is a partner's last response, which is empty after an error.
type reading struct {
	spec.Election
	requested time.Time
	took      time.Duration
	// refreshing means that the next request is in flight.
	refreshing bool
}

// since returns the partners' states of an instance that were requested since some time, and starts the next reads.
func (e *elections) since(ctx context.Context, earliest time.Time, instance string) (states []spec.ElectionState) {
	partners := slices.Sorted(maps.Keys(e.partners()))

	e.mu.Lock()
	defer e.mu.Unlock()

	for _, partner := range partners {
		r := e.latest[partner]
		if state, exists := r.Instances[instance]; exists && !r.requested.Before(earliest) {
			states = append(states, state)
		}

		if !r.refreshing && time.Since(r.requested) >= minPoll/2 {
			r.refreshing = true
			e.latest[partner] = r
			e.workers.Go(func() { e.refresh(ctx, partner) })
		}
	}
	return states
}

// readsPerPickup is how many reads pass before a former holder knows of its successor: each side may have to read twice.
const readsPerPickup = 4

// delay returns how much longer the two sides of a move need to find each other, because a director is busy.
func (e *elections) delay() (longest time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()

	for _, r := range e.latest {
		longest = max(longest, readsPerPickup*r.took)
	}
	return longest
}

func (e *elections) refresh(ctx context.Context, partner string) {
	ctx, cancel := context.WithTimeout(ctx, pickupTimeout)
	defer cancel()

	r := reading{requested: time.Now()}
	if election, err := e.read(ctx, partner); err == nil {
		r.Election, r.took = election, time.Since(r.requested)
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	e.latest[partner] = r
}
