package quota

import (
	"maps"
	"sync"
	"time"
)

// burst is the time for which an idle account can save up its rate.
const burst = time.Second

// Rate paces work by account. Each partner has the whole rate, and the other active accounts divide it evenly. The zero
// value is ready for use.
type Rate struct {
	mu sync.Mutex
	// free has the time at which each active account may begin more work.
	free map[Account]time.Time
}

// Reserve books some units of work at a rate per second, and returns how long they must wait. If that would take maxWait
// or more, it books nothing and returns false.
func (r *Rate) Reserve(a Account, units, perSecond int, maxWait time.Duration) (wait time.Duration, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	idleSince := now.Add(-burst)
	maps.DeleteFunc(r.free, func(_ Account, free time.Time) bool { return free.Before(idleSince) })
	if r.free == nil {
		r.free = map[Account]time.Time{}
	}
	if _, isActive := r.free[a]; !isActive {
		r.free[a] = idleSince
	}

	wait = r.free[a].Sub(now)
	if wait >= maxWait {
		return 0, false
	}
	cost := time.Duration(units*r.sharers(a)) * time.Second / time.Duration(perSecond)
	r.free[a] = r.free[a].Add(cost)
	return max(0, wait), true
}

// sharers returns the number of accounts with which an active one shares the rate, including itself.
func (r *Rate) sharers(a Account) (n int) {
	if a.Partner != "" {
		return 1
	}
	for other := range r.free {
		if other.Partner == "" {
			n++
		}
	}
	return n
}
