package hook

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxTakeoverDelay is how long a takeover's program may be queued without a warning. A hook with the default timeout never
// delays the next one for longer.
const maxTakeoverDelay = 10 * time.Second

// Warnings reports the hooks whose last attempt failed, and the takeovers whose programs have not started in time.
func (h *Hooks) Warnings() spec.Warnings {
	desired := h.Desired()
	all := h.failureWarnings(desired)

	// State takes the locks of other components, so it is called without mu.
	for id, warning := range h.delayWarnings(desired) {
		if h.isActive(id.Kind.Named(id.Object)) {
			all = append(all, warning)
		}
	}

	slices.SortStableFunc(all, func(a, b spec.Warning) int { return cmp.Compare(a.Object.Name, b.Object.Name) })
	return all
}

func (h *Hooks) failureWarnings(desired spec.Desired) (all spec.Warnings) {
	h.mu.Lock()
	defer h.mu.Unlock()

	for id, q := range h.queues {
		if _, wanted := desired.Hook(id); !wanted || q.reason == "" {
			continue
		}

		warning := spec.Warning{
			Code: spec.WarningHookFails, Object: spec.Subject{Name: id.String()},
			Message: fmt.Sprintf("hook %s failed on its last attempt: %s", id, q.reason),
		}
		if q.exitedNonzero {
			warning.Fix = `repair the program, or end it with "exit 0" if it works (keepalived ignores the exit status); ` +
				"the next successful run clears this warning"
		}
		all = append(all, warning)
	}
	return all
}

// delayWarnings returns a warning for each program with an overdue takeover, even if its instance is no longer active.
func (h *Hooks) delayWarnings(desired spec.Desired) map[spec.HookID]spec.Warning {
	h.mu.Lock()
	defer h.mu.Unlock()

	all := map[spec.HookID]spec.Warning{}
	for id, q := range h.queues {
		// A hook that is being retried has a warning with the cause.
		if !isProgram(desired, id) || q.retrying || !q.hasOverdueTakeover() {
			continue
		}

		all[id] = spec.Warning{
			Code: spec.WarningHookDelayed, Object: spec.Subject{Name: id.String()},
			Message: fmt.Sprintf("VRRP instance %s is active, but its hook %s has waited over %s for %s, so the service may not be ready",
				id.Object, id.Name, maxTakeoverDelay, h.describeObstacle(q, desired)),
			Fix: "make slow hooks exit sooner, or lower their timeout",
		}
	}
	return all
}

// hasOverdueTakeover reports whether the latest takeover has been queued for longer than maxTakeoverDelay.
func (q *hookQueue) hasOverdueTakeover() bool {
	const active = string(spec.InstanceActive)

	for i, n := range slices.Backward(q.waiting) {
		change := n.Event.State
		if isTakeover := change != nil && change.To == active && change.From != active; isTakeover {
			runs := i == 0 && q.started
			return !runs && time.Since(n.Event.Time) > maxTakeoverDelay
		}
	}
	return false
}

// describeObstacle names what a queued takeover waits for. The caller holds mu.
func (h *Hooks) describeObstacle(delayed *hookQueue, desired spec.Desired) string {
	if delayed.started {
		return "its own earlier run"
	}

	var names []string
	for name, v := range desired.Hooks(delayed.id.Kind, delayed.id.Object) {
		q := h.queues[spec.HookID{Kind: delayed.id.Kind, Object: delayed.id.Object, Name: name}]
		if q != nil && q.started && q.precedes(v, string(spec.InstanceActive)) {
			names = append(names, name)
		}
	}

	if len(names) == 0 {
		return "other hooks"
	}
	return "hook " + slices.Min(names)
}

func (h *Hooks) isActive(instance spec.Subject) bool {
	state := h.State(instance)
	return state != nil && state.To == string(spec.InstanceActive)
}

func isProgram(desired spec.Desired, id spec.HookID) bool {
	v, wanted := desired.Hook(id)
	return wanted && v.Webhook == nil
}
