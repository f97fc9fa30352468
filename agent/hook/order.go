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
// before this event. It ignores programs that also receive this event, and programs that cannot be started.
func (h *Hooks) precedingProgram(id spec.HookID, e spec.Event) <-chan struct{} {
	desired := h.Desired()
	h.mu.Lock()
	defer h.mu.Unlock()
	defined := h.definitions.find(object{id.Kind, id.Object}, desired)
	for other, q := range h.queues {
		if other.Kind != id.Kind || other.Object != id.Object || !q.hasEarlier(e) {
			continue
		}
		if v, ok := defined.Hook(other); ok && (!q.failing || v.Converges()) && v.Webhook == nil && len(v.States) > 0 && !slices.Contains(v.States, e.State.To) {
			if h.progress == nil {
				h.progress = make(chan struct{})
			}
			return h.progress
		}
	}
	return nil
}

// noteProgress wakes awaitTurn. The caller holds mu.
func (h *Hooks) noteProgress() {
	if h.progress != nil {
		close(h.progress)
		h.progress = nil
	}
}
