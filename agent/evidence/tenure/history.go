package tenure

import (
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// settleTime is how long a holder without a witness has to be free of problems before it counts as having served. It
// outlasts both the alarm of a witness and the undo of a move.
const settleTime = 15 * time.Second

// history has the terms of one instance, oldest first. There is at least one, and only the last one can last.
type history struct {
	// router is Observation.Router, or "" until the instance has been observed.
	router string
	terms  []spec.Term
	// servingSince is when the last term's Serving was set.
	servingSince time.Time
	// failedOver is set from a failover until the next term.
	failedOver bool
	// outranked means that the last term was lost by priority, and that its reason does not name the trackers yet.
	outranked bool
}

func (h *history) last() *spec.Term { return &h.terms[len(h.terms)-1] }

// begin records that the instance has been active since a time.
func (h *history) begin(at time.Time) {
	// A handover keeps the time of the last change of state, so the term continues.
	if h.last().Began.Equal(at) {
		h.last().Interrupted = false
		return
	}

	h.end(at, "")
	h.failedOver, h.outranked = false, false
	h.terms = append(h.terms, spec.Term{Began: at})
	h.trim()
}

// trim keeps the recent terms, and the last one in which the director served.
func (h *history) trim() {
	cut := max(0, len(h.terms)-spec.RecentTerms)
	kept := slices.Clone(h.terms[cut:])

	for i, t := range slices.Backward(h.terms) {
		if t.Served.IsZero() {
			continue
		}
		if i < cut {
			kept = slices.Insert(kept, 0, t)
		}
		break
	}
	h.terms = kept
}

// leave ends the term because of a change of state.
func (h *history) leave(e spec.Event, stopping bool) {
	switch {
	case !h.last().Lasts():
	case e.Reason != "":
		h.end(e.Time, e.Reason)
	case stopping:
		h.end(e.Time, "the agent stopped")
	case h.failedOver:
		h.end(e.Time, "manual failover")
	case e.State.To == string(spec.InstanceBackup):
		h.end(e.Time, fmt.Sprintf("preempted at priority %d", e.State.EffectivePriority))
		h.outranked = true
	default:
		h.end(e.Time, "the instance was restarted")
	}
}

func (h *history) end(at time.Time, reason string) {
	if t := h.last(); t.Lasts() {
		h.stopServing(at)
		t.Ended, t.Reason = at, reason
	}
}

func (h *history) stopServing(at time.Time) {
	t := h.last()
	if t.Serving && !t.Served.IsZero() {
		t.Served = at
	}
	t.Serving = false
}

// observe updates the last term. It ignores an observation that an event has overtaken.
func (h *history) observe(o Observation, now time.Time) {
	t := h.last()
	if h.outranked && !o.Active {
		h.outranked = false
		if i := slices.IndexFunc(o.Trackers, spec.TrackerStatus.IsAdverse); i >= 0 {
			t.Reason += fmt.Sprintf(", while %s was %s", o.Trackers[i].Label(), o.Trackers[i].Result)
		}
	}

	if !t.Lasts() || !t.Began.Equal(o.Since) {
		return
	}
	if !o.Serves {
		h.stopServing(now)
		return
	}

	if !t.Serving {
		t.Serving, h.servingSince = true, now
	}
	t.Witnessed = t.Witnessed || o.Witnessed

	proven := o.Witnessed || now.Sub(h.servingSince) >= settleTime
	if proven && t.Served.IsZero() {
		t.Served = now
	}
}

// isUnsettled reports whether the director holds the VIPs, and has yet to show that it serves.
func (h *history) isUnsettled() bool {
	t := h.last()
	serves := t.Serving && !t.Served.IsZero()
	return t.Lasts() && !serves
}
