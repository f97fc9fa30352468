package trial

import (
	"context"
	"sync"
)

// namedLocks has one lock for each virtual server or sync group. The zero value has all of them unlocked.
//
// A caller takes all of its names or none, so callers with overlapping names cannot deadlock. mu guards the map, and is not
// locked while a caller waits.
type namedLocks struct {
	mu sync.Mutex
	// locked has a channel for each locked name, which is closed on unlock.
	locked map[string]chan struct{}
}

// lock locks all of these names together.
func (l *namedLocks) lock(ctx context.Context, names ...string) (unlock func(), err error) {
	released := make(chan struct{})
	for {
		busy := l.take(names, released)
		if busy == nil {
			return func() { l.release(names, released) }, nil
		}

		select {
		case <-busy:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// take takes all names, or returns the channel of one that is locked.
func (l *namedLocks) take(names []string, released chan struct{}) (busy <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, name := range names {
		if other, isLocked := l.locked[name]; isLocked {
			return other
		}
	}

	if l.locked == nil {
		l.locked = map[string]chan struct{}{}
	}
	for _, name := range names {
		l.locked[name] = released
	}
	return nil
}

func (l *namedLocks) release(names []string, released chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, name := range names {
		delete(l.locked, name)
	}
	close(released)
}
