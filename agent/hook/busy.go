package hook

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Busy reports whether a hook of an object has yet to finish its first attempt at an event. Retries and repetitions do not
// count, because they may never end.
func (h *Hooks) Busy(object spec.Subject) bool {
	hooks := h.Desired().Hooks(object.Kind, object.Name)

	h.mu.Lock()
	defer h.mu.Unlock()

	for name := range hooks {
		q := h.queues[spec.HookID{Kind: object.Kind, Object: object.Name, Name: name}]
		if q.awaitsFirstAttempt() {
			return true
		}
	}
	return false
}

// BlocksTakeover returns a hook whose program would delay that of an instance's takeover, or "".
func (h *Hooks) BlocksTakeover(instance string) (name string) {
	programs := maps.Clone(h.Desired().Hooks(spec.KindVRRPInstance, instance))
	maps.DeleteFunc(programs, func(_ string, v spec.Hook) bool { return v.Webhook != nil })

	runsAtTakeover := func(v spec.Hook) bool { return v.Covers(string(spec.InstanceActive)) }
	if !slices.ContainsFunc(slices.Collect(maps.Values(programs)), runsAtTakeover) {
		return ""
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	for _, name := range slices.Sorted(maps.Keys(programs)) {
		if h.queues[spec.HookID{Kind: spec.KindVRRPInstance, Object: instance, Name: name}].awaitsFirstAttempt() {
			return name
		}
	}
	return ""
}

// awaitsFirstAttempt is true until that attempt has finished. The receiver may be nil.
func (q *hookQueue) awaitsFirstAttempt() bool {
	return q != nil && len(q.waiting) > 0 && !q.failing && q.completed.state == ""
}
