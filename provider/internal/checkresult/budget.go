package checkresult

import (
	"sync"
	"time"
)

// budget measures the time in which at least one resource waits, so concurrent waits are counted once.
type budget struct {
	mu      sync.Mutex
	waiters int
	// spent excludes the time since the present waiters began.
	spent time.Duration
	since time.Time
}

// begin starts a wait, and returns when it has to end.
func (b *budget) begin(total time.Duration) (deadline time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.waiters == 0 {
		b.since = time.Now()
	}
	b.waiters++
	return b.since.Add(total - b.spent)
}

func (b *budget) end() {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.waiters--
	if b.waiters == 0 {
		b.spent += time.Since(b.since)
	}
}
