package trial

import (
	"context"
	"slices"
	"sync"
)

// serviceLocks queues the trials of each virtual server, which would otherwise keep invalidating each other.
type serviceLocks struct {
	mu   sync.Mutex
	held map[string]chan struct{} // closed on unlock
}

// lock locks all of these virtual servers together.
func (l *serviceLocks) lock(ctx context.Context, names ...string) (unlock func(), err error) {
	released := make(chan struct{})
	for busy := l.take(names, released); busy != nil; busy = l.take(names, released) {
		select {
		case <-busy:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, name := range names {
			delete(l.held, name)
		}
		close(released)
	}, nil
}

// take takes all names, or returns the channel of one that is held.
func (l *serviceLocks) take(names []string, released chan struct{}) (busy <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.IndexFunc(names, func(name string) bool { return l.held[name] != nil }); i >= 0 {
		return l.held[names[i]]
	}
	if l.held == nil {
		l.held = map[string]chan struct{}{}
	}
	for _, name := range names {
		l.held[name] = released
	}
	return nil
}
