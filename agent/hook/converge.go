package hook

import (
	"cmp"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A converging hook (spec.Hook.Converges) is level-triggered: it runs until it has run for the current state of its object,
// and never for a past state. An "active" hook on a backup would take a floating IP from the active director.

const (
	// convergeInterval is how often the states of objects with such hooks are read, in addition to their events.
	convergeInterval = time.Second
	// maxConvergeDelay replaces maxRetryDelay, because clients may be waiting.
	maxConvergeDelay = 15 * time.Second
)

// completedRun is the last run of a converging hook that needs no retry, in the present state of its object.
type completedRun struct {
	state string
	hook  spec.Hook
	at    time.Time
}

// isCurrent reports whether the hook does not have to run again yet.
func (r completedRun) isCurrent(v spec.Hook, state string) bool {
	repeatDue := v.Repeat != 0 && time.Since(r.at) >= v.Repeat.Std()
	return r.state == state && !repeatDue && spec.Equal(r.hook, v)
}

// noteConverging updates the list of converging hooks for an object that was written or deleted.
func (h *Hooks) noteConverging(o object, desired spec.Desired) {
	h.converging = slices.DeleteFunc(h.converging, o.hasHook)
	for name, v := range desired.Hooks(o.kind, o.name) {
		if v.Converges() {
			h.converging = append(h.converging, spec.HookID{Kind: o.kind, Object: o.name, Name: name})
		}
	}
}

// stateChanged clears the results of an object's converging hooks, and cancels their retries. The caller holds mu.
func (h *Hooks) stateChanged(o object) {
	for _, id := range h.converging {
		q := h.queues[id]
		if q == nil || !o.hasHook(id) {
			continue
		}

		q.completed = completedRun{}
		if q.failing {
			q.retryNow()
		} else {
			q.reason = ""
		}
	}
}

// converge starts the converging hooks that are due without an event, and returns when to call it again.
func (h *Hooks) converge(d *deliveries) <-chan time.Time {
	if len(h.converging) == 0 {
		return nil
	}

	desired := h.Desired()
	for _, id := range h.converging {
		v, _ := desired.Hook(id)
		state := h.State(id.Kind.Named(id.Object))
		if state == nil || state.Unchecked || !v.Converges() || !v.Covers(state.To) {
			continue
		}
		state.From = state.To

		h.mu.Lock()
		q := h.queue(id)
		if len(q.waiting) == 0 && !q.completed.isCurrent(v, state.To) {
			e := spec.Event{Time: time.Now().Round(0), Type: spec.EventStateChanged, Kind: id.Kind, Name: id.Object, State: state}
			q.add(h.notification(id, e, desired))
			d.start(q)
		}
		h.mu.Unlock()
	}

	return time.After(convergeInterval)
}

// isObsolete reports whether an attempt would enforce a past state.
func (h *Hooks) isObsolete(id spec.HookID, a attempt) bool {
	if !a.hook.Converges() || a.notification.Event.State == nil {
		return false
	}

	now := cmp.Or(h.State(id.Kind.Named(id.Object)), &spec.StateChange{To: finalState(id.Kind)})
	return now.Unchecked || now.To != a.notification.Event.State.To
}

// finalState is the state in which a deleted object remains.
func finalState(kind spec.Kind) string {
	if kind == spec.KindAnycastAddress {
		return string(spec.AnycastWithdrawn)
	}
	return string(spec.InstanceInitialize)
}

// Outcome reports whether a hook with Retry has succeeded in the present state of its object, and why its last attempt
// failed.
func (h *Hooks) Outcome(id spec.HookID) (succeeded bool, failure string) {
	h.mu.Lock()
	defer h.mu.Unlock()

	q := h.queues[id]
	if q == nil {
		return false, ""
	}
	if q.retrying {
		failure = q.reason
	}
	return q.completed.state != "", failure
}
