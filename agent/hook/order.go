package hook

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// awaitTurn makes the programs for the different states of one object run in the order of their events. Otherwise a slow
// program for "active" could finish last on a backup, or one for "down" on a service that is up again.
func (h *Hooks) awaitTurn(ctx context.Context, id spec.HookID, a attempt) {
	if a.hook.Webhook != nil || a.notification.Event.State == nil {
		return
	}

	for {
		progress := h.precedingProgram(id, a.notification.Event)
		if progress == nil {
			return
		}

		select {
		case <-ctx.Done():
			return
		case <-progress:
		}
	}
}

// precedingProgram returns a channel that is closed after the next attempt of any hook, or nil if no program has to run
// before this event.
func (h *Hooks) precedingProgram(id spec.HookID, e spec.Event) <-chan struct{} {
	desired := h.Desired()
	h.mu.Lock()
	defer h.mu.Unlock()

	owner := object{id.Kind, id.Object}
	defined := h.definitions.find(owner, desired)
	for other, q := range h.queues {
		if !owner.hasHook(other) || !q.hasEarlier(e) {
			continue
		}
		if v, ok := defined.Hook(other); !ok || !q.precedes(v, e.State.To) {
			continue
		}

		if h.progress == nil {
			h.progress = make(chan struct{})
		}
		return h.progress
	}

	return nil
}

// precedes reports whether programs for a state have to wait for the earlier events in this queue, whose hook is v.
func (q *hookQueue) precedes(v spec.Hook, state string) bool {
	if v.Webhook != nil {
		return false
	}

	// A program that cannot be started would block the others indefinitely. A converging one does not, because it is
	// not retried for a past state.
	if q.failing && !v.Converges() {
		return false
	}

	// A program that also receives the new state ends in that state anyway.
	receivesState := len(v.States) == 0 || slices.Contains(v.States, state)
	return !receivesState
}

// noteProgress wakes awaitTurn. The caller holds mu.
func (h *Hooks) noteProgress() {
	if h.progress != nil {
		close(h.progress)
		h.progress = nil
	}
}
