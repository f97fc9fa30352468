package hook

import (
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// diskTimeout is how long a delivery waits for the disk. A takeover must not depend on it.
const diskTimeout = time.Second

// journal writes changes to the NotificationStore in order, and without blocking its callers.
type journal struct {
	*Config

	mu sync.Mutex
	// next collects the changes that arrive during a write. It is nil if there are none.
	next *batch
	// last is the newest batch, and writingSince when the write in progress began, or zero.
	last         *batch
	writingSince time.Time
}

type batch struct {
	keep, forget map[spec.HookID][]spec.Notification
	written      chan struct{}
}

// change queues additions and removals.
func (j *journal) change(keep, forget map[spec.HookID][]spec.Notification) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.next == nil {
		j.next = &batch{map[spec.HookID][]spec.Notification{}, map[spec.HookID][]spec.Notification{}, make(chan struct{})}
		j.last = j.next
	}
	for id, all := range keep {
		if len(j.next.keep[id]) < 2*Capacity { // the disk may never come back
			j.next.keep[id] = append(j.next.keep[id], all...)
		}
	}
	for id, all := range forget {
		if len(j.next.forget[id]) < 4*Capacity { // enough for all that are stored or about to be
			j.next.forget[id] = append(j.next.forget[id], all...)
		}
	}
	if j.writingSince.IsZero() {
		j.writingSince = time.Now()
		go j.write()
	}
}

func (j *journal) write() {
	for {
		j.mu.Lock()
		b := j.next
		if j.next, j.writingSince = nil, time.Now(); b == nil {
			j.writingSince = time.Time{}
			j.mu.Unlock()
			return
		}
		j.mu.Unlock()
		switch err := j.Store.Change(b.keep, b.forget); {
		case err != nil && len(b.keep) > 0:
			j.Log.Error("cannot store hook notifications; they are lost if the agent exits before delivery", "error", err)
		case err != nil:
			for id := range b.forget {
				j.Log.Warn("a hook may receive a notification twice", "hook", id.String(), "error", err)
			}
		}
		close(b.written)
	}
}

// sync returns when all changes so far are written, or when a write has taken this long.
func (j *journal) sync(timeout time.Duration) {
	j.mu.Lock()
	last, since := j.last, j.writingSince
	j.mu.Unlock()
	if since.IsZero() {
		return
	}
	select {
	case <-last.written:
	case <-time.After(timeout - time.Since(since)):
	}
}
