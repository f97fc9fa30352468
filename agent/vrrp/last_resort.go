package vrrp

import (
	"cmp"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// An instance is a last resort while a failing check script drops its priority to 1 in place of a fault. Its state does not show
// that, so events mark the beginning and the end, and the changes of state in between.

// firstReplacedFault returns the reason of the first tracker that makes an instance a last resort, or "".
func firstReplacedFault(results []TrackResult) string {
	for _, t := range results {
		if t.ReplacesFault && t.Known && !t.Passing {
			return t.Reason
		}
	}
	return ""
}

// beginLastResort is called before the router gets the priority that belongs to the reason.
func (r *virtualRouter) beginLastResort(l *eventLoop, reason string) {
	if reason != "" && !r.lastResort {
		r.lastResort = true
		l.log(r.lastResortEntry(spec.EventLastResortBegun, reason))
	}
}

// endLastResort is called afterward, so that its event has the resulting state.
func (r *virtualRouter) endLastResort(l *eventLoop, reason string) {
	if reason == "" && r.lastResort {
		r.lastResort = false
		l.log(r.lastResortEntry(spec.EventLastResortEnded, ""))
	}
}

func (r *virtualRouter) lastResortEntry(what spec.EventType, reason string) logEntry {
	// Hooks know nothing of an unchecked fault.
	now := r.state.Load()
	state := cmp.Or(now.UncheckedFrom, now.State)

	e := r.stateChanged(state)
	e.Type, e.Time, e.Reason = what, time.Now().Round(0), reason
	e.State.To, e.State.Unchecked = string(state), false
	if r.lastResort {
		e.State.EffectivePriority = 1
	}
	return logEntry{events: []spec.Event{e}}
}
