package hook

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Retries use exponential backoff with jitter. Each delay is between half and all of a maximum, which starts at
// firstRetryDelay and doubles up to maxRetryDelay.
const (
	firstRetryDelay = time.Second
	maxRetryDelay   = time.Minute
)

// deliveries has a goroutine for each hook with pending notifications.
type deliveries struct {
	hooks *Hooks
	// ctx cancels attempts. stopping interrupts the delays between them.
	ctx      context.Context
	stopping <-chan struct{}
	running  sync.WaitGroup
}

// start starts a goroutine for a queue, if it needs one. The caller holds the lock of Hooks.
func (d *deliveries) start(q *hookQueue) {
	if q.delivering || len(q.waiting) == 0 {
		return
	}
	q.delivering = true
	d.running.Go(func() { d.deliverAll(q) })
}

// wait returns when all notifications are delivered or have failed, or after stopGrace.
func (d *deliveries) wait(stop func()) {
	timer := time.AfterFunc(stopGrace, stop)
	defer timer.Stop()
	d.running.Wait()
}

// deliverAll delivers the notifications of a queue in order.
func (d *deliveries) deliverAll(q *hookQueue) {
	h := d.hooks
	retries := backoff.Doubling{First: firstRetryDelay, Max: maxRetryDelay}
	pause := retries.First

	for {
		next, ok := h.next(q)
		if !ok {
			return
		}

		result, err := d.deliver(q, next)
		done := h.finishAttempt(q, next, result, err)
		if done {
			pause = retries.First
			continue
		}

		if !d.waitForRetry(q, pause) {
			return
		}
		pause = retries.After(pause)
		if next.hook.Converges() {
			pause = min(pause, maxConvergeDelay)
		}
	}
}

// attempt is a hook as currently configured, and its next notification.
type attempt struct {
	hook         spec.Hook
	notification spec.Notification
	failing      bool
}

// deliver makes an attempt when there is a free slot.
func (d *deliveries) deliver(q *hookQueue, a attempt) (Result, error) {
	id := q.id

	// With the journal on disk, a crash loses no notification and repeats at most the last one.
	d.hooks.journal.sync(diskTimeout)

	d.hooks.awaitTurn(d.ctx, id, a)
	end, err := d.hooks.concurrency.acquire(d.ctx, a.hook, a.failing)
	if err != nil {
		return Undelivered, err
	}
	defer end()

	// The state may have changed during these waits, and may change again during the attempt.
	if d.hooks.isObsolete(id, a) {
		return Rejected, errObsolete
	}

	d.hooks.startAttempt(q)
	result, err := d.hooks.Notifier.Notify(d.ctx, id, a.hook, a.notification)
	if result == Undelivered && d.hooks.isObsolete(id, a) {
		return Rejected, errObsolete
	}
	return result, err
}

var errObsolete = errors.New("the state is over")

// waitForRetry waits until the next attempt. It returns false if the retry is canceled.
func (d *deliveries) waitForRetry(q *hookQueue, pause time.Duration) bool {
	timer := time.NewTimer(pause/2 + rand.N(pause/2))
	defer timer.Stop()

	select {
	case <-d.stopping:
		return false
	case <-q.wake:
	case <-timer.C:
	}
	return true
}

// next returns the next attempt. ok is false if there is no notification or no hook any more.
func (h *Hooks) next(q *hookQueue) (a attempt, ok bool) {
	desired := h.Desired()
	h.mu.Lock()
	defer h.mu.Unlock()

	v, ok := h.definitions.find(object{q.id.Kind, q.id.Object}, desired).Hook(q.id)
	if !ok && len(q.waiting) > 0 {
		h.Log.Info("a hook was removed, and its pending notifications were discarded",
			"hook", q.id.String(), "notifications", len(q.waiting))
		h.forget(q.id, q.waiting...)
		q.waiting = nil
		h.noteProgress()
	}

	if len(q.waiting) == 0 {
		q.delivering = false
		if _, wanted := desired.Hook(q.id); !wanted {
			delete(h.queues, q.id)
		}
		return attempt{}, false
	}
	return attempt{hook: v, notification: q.waiting[0], failing: q.failing}, true
}

func (h *Hooks) startAttempt(q *hookQueue) {
	h.mu.Lock()
	defer h.mu.Unlock()
	q.started = true
}

// finishAttempt records the result of an attempt. It returns false if the notification has to be sent again.
func (h *Hooks) finishAttempt(q *hookQueue, a attempt, result Result, err error) bool {
	h.mu.Lock()
	q.started = false
	h.noteProgress()

	if errors.Is(err, errObsolete) {
		first := q.removeFirst()
		h.mu.Unlock()
		h.forget(q.id, first)
		return true
	}

	if result == Undelivered {
		changed := q.retry(err)
		h.mu.Unlock()
		if changed {
			h.Log.Warn("hook delivery failed; retrying", "hook", q.id.String(), "error", err)
		}
		return false
	}

	before := q.reason
	first := q.delivered(result, err)
	if state := first.Event.State; a.hook.Converges() && state != nil && len(q.waiting) == 0 {
		q.completed = completedRun{state: state.To, hook: a.hook, at: time.Now()}
	}
	h.mu.Unlock()
	h.forget(q.id, first)

	log := h.Log.With("hook", q.id.String(), "revision", first.Event.Revision)
	switch {
	case result == Rejected:
		log.Warn("a hook rejected a notification", "error", err)
	case err != nil:
		log.Warn("hook failed", "error", err)
	case before != "":
		log.Info("hook delivery recovered")
	}
	return true
}

func (h *Hooks) forget(id spec.HookID, all ...spec.Notification) {
	// A converging hook also runs without an event, and such a notification is not stored.
	if len(all) == 1 && all[0].Event.Revision == 0 {
		return
	}
	h.journal.change(nil, map[spec.HookID][]spec.Notification{id: all})
}
