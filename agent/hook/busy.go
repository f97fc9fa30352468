package hook

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Busy reports whether a hook of an object has yet to finish its first attempt at an event. Retries and repetitions do not
// count, because they may never end.
func (h *Hooks) Busy(object spec.Subject) bool {
	hooks := h.Desired().Hooks(object.Kind, object.Name)

	h.mu.Lock()
	defer h.mu.Unlock()

	for name := range hooks {
		q := h.queues[spec.HookID{Kind: object.Kind, Object: object.Name, Name: name}]
		if q != nil && len(q.waiting) > 0 && !q.failing && q.completed.state == "" {
			return true
		}
	}
	return false
}
