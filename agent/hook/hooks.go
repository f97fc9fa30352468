package hook

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Capacity is the maximum number of pending notifications per hook. It is enough for 5,000 real servers to go down and
// recover. Beyond that, the oldest are dropped.
const Capacity = 10_000

// stopGrace is how long a stopping agent waits for deliveries. The next agent delivers the rest.
const stopGrace = spec.HookStopGrace

// Events is the log of events; see agent/state/event.
type Events interface {
	Read(after uint64) (events []spec.Event, more <-chan struct{}, ok bool)
	Status() spec.EventsStatus
}

// NotificationStore keeps pending notifications across restarts.
type NotificationStore interface {
	// Notifications returns all notifications by hook, in the order of their events.
	Notifications() (map[spec.HookID][]spec.Notification, error)
	// Change atomically adds the notifications in keep and then removes those in forget, identified by hook and revision.
	Change(keep, forget map[spec.HookID][]spec.Notification) error
}

// Notifier sends a notification to a hook.
type Notifier interface {
	// Notify must return when ctx is canceled. It can return an error even if the notification was delivered.
	Notify(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (Result, error)
}

// Result is the result of an attempt.
type Result int

// Possible results.
const (
	// Undelivered means that the notification must be retried.
	Undelivered Result = iota
	// Delivered means that the program ran, or the webhook endpoint accepted the notification.
	Delivered
	// Rejected means that the webhook endpoint returned a permanent error.
	Rejected
)

// Config is the configuration of Hooks. All fields are required.
type Config struct {
	// Director is this director's name.
	Director string
	Events   Events
	// Desired returns the desired state with its hooks.
	Desired  func() spec.Desired
	Store    NotificationStore
	Notifier Notifier
	// State returns the present state of an object, or nil.
	State func(spec.Subject) *spec.StateChange
	// Log records when a hook starts failing and when it recovers.
	Log *slog.Logger
}

// Hooks sends events to all hooks of a director.
type Hooks struct {
	Config
	concurrency concurrency
	journal     *journal
	definitions *hookDefinitions

	mu     sync.Mutex
	queues map[spec.HookID]*hookQueue
	// converging lists the hooks that enforce a state. It is owned by Run.
	converging  []spec.HookID
	lastResorts lastResorts
	// progress is closed when an attempt finishes. It is nil if there are no waiters.
	progress chan struct{}
	// lastRevision is the revision of the last event that was read, or nil.
	lastRevision *uint64
}

// New returns Hooks that have not read any events.
func New(c Config) *Hooks {
	h := &Hooks{Config: c, concurrency: newConcurrency(), definitions: newHookDefinitions(), queues: map[spec.HookID]*hookQueue{}}
	h.lastResorts = lastResorts{}
	h.journal = &journal{Config: &h.Config}
	return h
}

// Committed notes the hooks of the objects in a store commit, before its events are published. An object can be renamed or
// deleted before Run reads its events, so Config.Desired alone may never show its hooks. Committed does not block.
func (h *Hooks) Committed(after spec.Desired, changes []spec.Change) {
	for _, c := range changes {
		h.definitions.changed(object{c.Kind, c.Key}, after)
	}
}

// LastRevision returns the revision of the last event that was queued for hooks. The next process passes it to
// ContinueAfter.
func (h *Hooks) LastRevision() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lastRevision == nil {
		return h.Events.Status().Compacted
	}
	return *h.lastRevision
}

// ContinueAfter makes Run start after this revision, instead of with the oldest event.
func (h *Hooks) ContinueAfter(after uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastRevision = &after
}

// Run delivers events until ctx is canceled, and then flushes the remaining ones for up to stopGrace. It never fails:
// delivery errors appear in the hooks' status. Calling Run again resumes delivery.
func (h *Hooks) Run(ctx context.Context) error {
	// Deliveries may outlive ctx by stopGrace.
	delivering, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()

	d := &deliveries{hooks: h, ctx: delivering, stopping: ctx.Done()}
	after := h.LastRevision()
	h.catchUp()

	// Resume the previous agent's pending deliveries, then continue after its last event.
	if err := h.resumeDeliveries(d); err != nil {
		h.Log.Error("the pending hook notifications of the previous agent are lost", "error", err)
	}

	for {
		events, more, ok := h.Events.Read(after)
		switch {
		case !ok:
			// The log has dropped events that were not read yet.
			now := h.Events.Status()
			events = []spec.Event{lostEvents(after, now.Compacted)}
			after = now.Compacted
			h.catchUp()

		case len(events) > 0:
			after = events[len(events)-1].Revision

		case ctx.Err() != nil:
			// All events have been read, so only their deliveries remain.
			d.wait(stop)
			h.journal.sync(stopGrace)
			h.ContinueAfter(after)
			return nil

		default:
			select {
			case <-more:
			case <-h.converge(d):
			case <-ctx.Done():
			}
			continue
		}
		h.enqueue(events, d)
	}
}

// catchUp follows the writes and deletes whose events Run has not read: those before it started, and those that were lost.
func (h *Hooks) catchUp() {
	desired := h.Desired()
	objects := h.definitions.objects()
	for _, id := range desired.AllHooks() {
		objects = append(objects, object{id.Kind, id.Object})
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.converging = nil
	for _, o := range objects {
		h.definitions.changed(o, desired)
		h.noteConverging(o, desired)
	}
	for _, q := range h.queues {
		h.dropIfUnused(q, desired)
	}
}

// lostEvents returns the event that reports others as lost.
func lostEvents(after, until uint64) spec.Event {
	return spec.Event{Revision: until, Time: time.Now().Round(0), Type: spec.EventLost,
		Reason: fmt.Sprintf("%d events arrived faster than hooks could be notified", until-after)}
}

// resumeDeliveries resumes the notifications that the previous agent left pending.
func (h *Hooks) resumeDeliveries(d *deliveries) error {
	kept, err := h.Store.Notifications()

	h.mu.Lock()
	defer h.mu.Unlock()
	for id, waiting := range kept {
		h.queue(id).waiting = waiting
	}
	for _, q := range h.queues {
		q.delivering = false
		d.start(q)
	}
	return err
}

// enqueue adds events to the queues of the hooks that want them.
func (h *Hooks) enqueue(events []spec.Event, d *deliveries) {
	desired := h.Desired()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.definitions.expire()

	keep := map[spec.HookID][]spec.Notification{}
	forget := map[spec.HookID][]spec.Notification{}
	for _, published := range events {
		e, ok := withoutUncheckedFault(published)
		if !ok {
			continue
		}

		if e.Type == spec.EventSpecChanged {
			h.changed(e, desired)
		}
		if e.Type == spec.EventStateChanged {
			h.stateChanged(objectOf(e))
		}

		defined := h.definitions.find(objectOf(e), desired)
		for id, n := range h.notifications(e, defined) {
			dropped, changed := h.queue(id).add(n)
			keep[id] = append(keep[id], n)
			if dropped != nil {
				forget[id] = append(forget[id], *dropped)
				keep[id] = append(keep[id], *changed)
			}
		}
	}
	if len(keep) == 0 {
		return
	}

	h.journal.change(keep, forget)
	for id := range keep {
		d.start(h.queues[id])
	}
}

// notifications returns what each hook gets for an event. The caller holds mu.
func (h *Hooks) notifications(e spec.Event, d spec.Desired) map[spec.HookID]spec.Notification {
	alert, plain := h.lastResorts.views(e)
	isAlert := func(id spec.HookID) bool {
		v, _ := d.Hook(id)
		return alertsOnFault(v)
	}

	all := map[spec.HookID]spec.Notification{}
	for _, id := range slices.DeleteFunc(d.HooksFor(plain), isAlert) {
		all[id] = h.notification(id, plain, d)
	}
	if alert == nil {
		return all
	}

	for _, id := range d.HooksFor(*alert) {
		if isAlert(id) {
			all[id] = h.notification(id, *alert, d)
		}
	}
	return all
}

func (h *Hooks) notification(id spec.HookID, e spec.Event, d spec.Desired) spec.Notification {
	n := spec.Notification{Director: h.Director, Event: e}
	if id.Kind == spec.KindVRRPInstance {
		n.SyncGroup = d.VRRPInstances[id.Object].SyncGroup
	}
	return n
}

// changed immediately retries the hooks of an object that was written or deleted.
func (h *Hooks) changed(e spec.Event, desired spec.Desired) {
	h.definitions.changed(objectOf(e), desired)
	h.noteConverging(objectOf(e), desired)

	for id, q := range h.queues {
		if id.Kind != e.Kind || id.Object != e.Name {
			continue
		}
		q.retryNow()
		h.dropIfUnused(q, desired)
	}
}

// dropIfUnused removes the queue of a hook that no longer exists. A queue with notifications stays until they are delivered,
// even if its delivery has not started yet. The caller holds mu.
func (h *Hooks) dropIfUnused(q *hookQueue, desired spec.Desired) {
	_, wanted := desired.Hook(q.id)
	busy := q.delivering || len(q.waiting) > 0
	if !wanted && !busy {
		delete(h.queues, q.id)
	}
}

// queue returns the queue of a hook. The caller holds mu.
func (h *Hooks) queue(id spec.HookID) *hookQueue {
	q, ok := h.queues[id]
	if !ok {
		q = &hookQueue{id: id, wake: make(chan struct{}, 1)}
		h.queues[id] = q
	}
	return q
}

// Status returns the status of all hooks with notifications, by HookID.String().
func (h *Hooks) Status() map[string]spec.HookStatus {
	desired := h.Desired()
	h.mu.Lock()
	defer h.mu.Unlock()

	all := map[string]spec.HookStatus{}
	for id, q := range h.queues {
		if _, wanted := desired.Hook(id); wanted {
			all[id.String()] = q.status()
		}
	}
	return all
}
