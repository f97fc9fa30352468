package hook

import (
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// diskTimeout is how long a delivery waits for the disk. A takeover must not depend on it.
const diskTimeout = time.Second

// journal writes changes to the NotificationStore in order, and without blocking its callers.
//
// Changes collect in one batch while the previous one is written. At most one goroutine writes, and it runs exactly while
// writingSince is set.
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
		j.next = &batch{
			keep:    map[spec.HookID][]spec.Notification{},
			forget:  map[spec.HookID][]spec.Notification{},
			written: make(chan struct{}),
		}
		j.last = j.next
	}

	// The disk may never come back, so a batch is bounded. The limit on removals covers all notifications that are stored
	// or about to be.
	for id, all := range keep {
		if len(j.next.keep[id]) < 2*Capacity {
			j.next.keep[id] = append(j.next.keep[id], all...)
		}
	}
	for id, all := range forget {
		if len(j.next.forget[id]) < 4*Capacity {
			j.next.forget[id] = append(j.next.forget[id], all...)
		}
	}

	if j.writingSince.IsZero() {
		j.writingSince = time.Now()
		go j.write()
	}
}

// write stores batches until none is left.
func (j *journal) write() {
	for b := j.takeBatch(); b != nil; b = j.takeBatch() {
		err := j.Store.Change(b.keep, b.forget)
		switch {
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

// takeBatch returns the next batch to write. If it returns nil, the writer must exit, and the next change starts a new one.
func (j *journal) takeBatch() *batch {
	j.mu.Lock()
	defer j.mu.Unlock()

	b := j.next
	if b == nil {
		j.writingSince = time.Time{}
		return nil
	}

	j.next = nil
	j.writingSince = time.Now()
	return b
}

// sync returns when all changes so far are written, or when a write has taken this long.
func (j *journal) sync(timeout time.Duration) {
	j.mu.Lock()
	last := j.last
	since := j.writingSince
	j.mu.Unlock()
	if since.IsZero() {
		return
	}

	select {
	case <-last.written:
	case <-time.After(timeout - time.Since(since)):
	}
}
