package check

import (
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// inconclusiveError is the result of a round that does not show whether the service works: systemd does not respond, or
// a database responds but does not let the check in. Counting it as a failure would take the VIP from a working service.
type inconclusiveError struct {
	error
	// fullPort is the port of a server that has no free connection slot, or 0.
	fullPort uint16
	// hidesRole is set if the check selects servers that accept writes. Another server may be promoted meanwhile.
	hidesRole bool
}

// Is makes the error match spec.ErrInconclusive.
func (inconclusiveError) Is(target error) bool { return target == spec.ErrInconclusive }

// asInconclusive returns nil unless the error is inconclusive.
func asInconclusive(err error) *inconclusiveError {
	if e, is := errors.AsType[inconclusiveError](err); is {
		return &e
	}
	return nil
}

// verdict is what the last conclusive round of a target showed. It is the zero value until the present check has had
// one, so the result of an earlier check never excuses a new one, such as one with a wrong password.
type verdict struct {
	at                       time.Time
	failed, standby, stopped bool
}

func verdictOf(r result) verdict {
	return verdict{at: r.at, failed: r.err != nil, standby: r.standby, stopped: r.stopped}
}

// keepsHealth reports whether the target's health stands after an inconclusive round. Otherwise the round counts as a
// failure.
func (t *target) keepsHealth(e *inconclusiveError) bool {
	switch {
	case t.verdict.at.IsZero():
		// The agent may have restarted during a peak. A full server stays in or out of the table, unless it must be
		// known to be healthy. A tracker has no earlier state to keep.
		mustBeVerified := t.fenced || e.hidesRole || t.id.script != ""
		return e.fullPort != 0 && !mustBeVerified
	case t.counter.health != spec.Healthy:
		return t.verdict.failed && t.counter.health == spec.Unhealthy
	}
	return !e.hidesRole || t.objection.reason == ""
}

// keepsRole reports whether the target is healthy only because a role that cannot be verified still stands.
func (t *target) keepsRole() bool {
	return t.kept && t.counter.health == spec.Healthy && t.last.inconclusive.hidesRole
}

// full reports whether the last round of a running check found no free connection slot.
func (t *target) full() bool { return t.run != nil && t.last.full() }

// Full reports whether a real server's database had no free connection slot in the last round.
func (c *Checker) Full(key spec.ServerKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, known := c.servers.Get(key)
	return known && t.full()
}
