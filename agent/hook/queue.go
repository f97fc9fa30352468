package hook

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// hookQueue has the pending notifications of a hook, in order, and its statistics. The lock of Hooks protects it.
//
// At most one goroutine delivers from a queue. The first notification stays in place during its attempts, until it is
// delivered, rejected or obsolete. One that is dropped or rejected is counted in the Lost field of the next one waiting.
type hookQueue struct {
	id      spec.HookID
	waiting []spec.Notification
	// delivering is set while a goroutine delivers the first notification.
	delivering bool
	// started is set during an attempt, once it no longer waits for other hooks.
	started bool
	// wake interrupts the delay before the next attempt.
	wake chan struct{}
	// failing is set if the last attempt failed and will be retried. Changing the hook clears it.
	failing bool
	// retrying is like failing, but changing the hook does not clear it.
	retrying bool
	// completed is set only for a converging hook.
	completed completedRun

	deliveredCount, failures, lost uint64
	reason                         string
	// exitedNonzero means that the reason, if any, is the exit status of a program that is not retried.
	exitedNonzero bool
}

// add appends a notification. If there are too many, it drops the oldest one that is not being delivered. The next one
// then counts it as lost: dropped and changed are those two.
func (q *hookQueue) add(n spec.Notification) (dropped, changed *spec.Notification) {
	q.waiting = append(q.waiting, n)
	if len(q.waiting) <= Capacity {
		return nil, nil
	}

	at := 0
	if q.delivering {
		at = 1
	}
	oldest, next := q.waiting[at], q.waiting[at+1]
	next.Lost += oldest.Lost + 1
	q.lost++

	// The gap is closed from the front, which moves at most the notification that is being delivered.
	copy(q.waiting[1:at+1], q.waiting[:at])
	q.waiting = q.waiting[1:]
	q.waiting[at] = next
	return &oldest, &next
}

// hasEarlier reports whether an earlier event of the same object is pending. Each real server is an object of its own.
func (q *hookQueue) hasEarlier(e spec.Event) bool {
	for i := 0; i < len(q.waiting) && q.waiting[i].Event.Revision < e.Revision; i++ {
		if earlier := &q.waiting[i].Event; earlier.Kind == e.Kind && earlier.Server == e.Server {
			return true
		}
	}
	return false
}

// delivered removes the first notification after it was delivered or rejected.
func (q *hookQueue) delivered(r Result, err error) (first spec.Notification) {
	first = q.removeFirst()
	if err != nil {
		q.failures++
		q.reason = err.Error()
		q.exitedNonzero = isExitStatus(err)
	}

	if r == Delivered {
		q.deliveredCount++
		return first
	}

	q.lost++
	if len(q.waiting) > 0 {
		q.waiting[0].Lost += first.Lost + 1
	}
	return first
}

// removeFirst removes the first notification, along with its failure.
func (q *hookQueue) removeFirst() spec.Notification {
	first := q.waiting[0]
	q.waiting = q.waiting[1:]

	q.reason = ""
	q.failing, q.retrying = false, false
	return first
}

// retry records a failed attempt. It reports whether the error differs from the last one.
func (q *hookQueue) retry(err error) (changed bool) {
	q.failures++
	q.failing, q.retrying = true, true
	changed = q.reason != err.Error()
	q.reason = err.Error()
	q.exitedNonzero = false
	return changed
}

// retryNow interrupts the delay before the next attempt, because the hook was changed.
func (q *hookQueue) retryNow() {
	q.failing = false
	goroutine.Wake(q.wake)
}

func (q *hookQueue) status() spec.HookStatus {
	return spec.HookStatus{
		Waiting:   len(q.waiting),
		Delivered: q.deliveredCount,
		Failures:  q.failures,
		Lost:      q.lost,
		Reason:    q.reason,
	}
}
