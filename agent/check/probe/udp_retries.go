package probe

import (
	"maps"
	"net/netip"
	"sync"
	"time"
)

// retrySpacing exceeds the second in which Linux sends one ICMP error to each host (net.ipv4.icmp_ratelimit).
const retrySpacing = 1500 * time.Millisecond

// Retries gives turns to the UDP probes whose ICMP errors come from one sender. If they were all sent in every round, the sender
// would suppress most errors, and dead servers would pass by their silence. The zero value is ready to use.
type Retries struct {
	mu sync.Mutex
	// free is the next free turn, by sender.
	free map[netip.Addr]time.Time
}

func (r *Retries) reserve(sender netip.Addr) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	turn, isBusy := r.free[sender]
	if !isBusy || turn.Before(now) {
		turn = now
	}

	if r.free == nil {
		r.free = map[netip.Addr]time.Time{}
	}
	if !isBusy {
		maps.DeleteFunc(r.free, func(_ netip.Addr, at time.Time) bool { return at.Before(now) })
	}
	r.free[sender] = turn.Add(retrySpacing)
	return turn
}
