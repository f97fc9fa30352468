package vrrp

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A fault is unchecked while its only cause is a required tracker without a first result, as after every boot. The election
// treats it like any other fault. Its events are marked, so that hooks can skip it.
//
// It begins only in initialize or backup. It ends with the next state, or with an event from fault to fault as soon as
// something does fail. Such a fault never becomes unchecked again, so hooks are notified of it once.

// firstUnchecked returns the reason of the first required tracker that has no result, or "".
func firstUnchecked(results []TrackResult) string {
	for _, t := range results {
		if !t.Known && t.isFault() {
			return t.Reason
		}
	}
	return ""
}

// applyUnchecked makes a missing result the instance's fault, unless something has failed. It runs after all failures of the
// sync group are known, so that a slow check hides none of them.
func (in *instanceInput) applyUnchecked() {
	if in.fault == "" {
		in.fault = in.unchecked
	} else {
		in.unchecked = ""
	}
}

// uncheckedFrom returns the state before the router's unchecked fault, or "" if it is not in one.
func (r *virtualRouter) uncheckedFrom(old *spec.VRRPInstanceState) spec.InstanceState {
	// A router that recovers is still in the fault state for one step, without a reason.
	hasFailed := r.fault != "" && !r.unchecked

	switch {
	case r.machine.State() != spec.InstanceFault, hasFailed:
		return ""
	case old.State == spec.InstanceActive:
		// It loses its VIPs, so its hooks have to undo the takeover now.
		return ""
	case old.State == spec.InstanceFault:
		return old.UncheckedFrom
	}
	return old.State
}

// uncheckedEnded returns the event for the end of an unchecked fault that began in the given state.
func (r *virtualRouter) uncheckedEnded(began spec.InstanceState) logEntry {
	e := r.stateChanged(spec.InstanceFault)
	e.State.UncheckedFrom = began
	if r.machine.State() == spec.InstanceFault {
		e.Time = time.Now().Round(0) // the state is older than the failure
	}
	return logEntry{transition: true, events: []spec.Event{e}}
}
