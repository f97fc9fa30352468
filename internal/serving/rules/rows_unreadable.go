package rules

import (
	"cmp"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the row in which a director can judge only itself.

func (c Case) isBlind() bool { return c.Holder.Director == nil || c.Candidate.Director == nil }

func (c Case) asker() Standing {
	if c.Cause == Preemption {
		return c.Candidate
	}
	return c.Holder
}

func (c Case) partnerIsUnreadable() Decision {
	switch {
	case !c.isBlind():
		return next
	case c.Cause == Preemption:
		return c.preemptBlindly()
	}
	return c.yieldBlindly()
}

// preemptBlindly keeps a pause of the holder's API from returning the VIPs to a director that cannot serve. But the holder may
// be no better, so in the end the priorities decide.
func (c Case) preemptBlindly() Decision {
	own := c.Candidate
	fact := own.suspectedFact()

	switch {
	case own.isDisconnected():
		// The holder's adverts arrive, so it is unlikely to be worse off.
		return stay(own.Status.Network.Detail).endedBy(own.repair())
	case own.Status.FailedTakeover != "":
		return stay(takeoverWasUndone).endedBy(own.undoFailover())
	case !own.Status.Network.FlappingUntil.IsZero():
		return waitUntil(own.Status.Network.FlappingUntil, networkFlaps)

	case fact != "" && c.Lasted < MaxBusy:
		generic := fmt.Sprintf("%q in yield_on counts against this director, and the active one cannot be reached", fact)
		return wait(cmp.Or(own.Status.LocalService.Detail, own.Status.Network.Detail, generic)).after(MaxBusy - c.Lasted).endedBy(own.repair())

	case c.Unsynced != "", c.Incomplete != "":
		return wait(cmp.Or(c.Unsynced, c.Incomplete))
	case !c.HoldDown.IsZero():
		return waitUntil(c.HoldDown, hasJustYielded)
	}
	return move("")
}

// yieldBlindly offers the VIPs of a stopped service to any router, since it has no client to lose. It does so once, or two
// stopped services would pass them back and forth.
func (c Case) yieldBlindly() Decision {
	own := c.Holder
	hasOutage := own.yieldsOn(spec.YieldOnService) && own.HasStopped()
	mustKeep := own.Spec.Priority == spec.OwnerPriority || serving.FollowsPrimary(own.Director, own.Spec)
	if !hasOutage || mustKeep || c.HasResigned {
		d := stay(spec.UnreachableCandidate).endedBy(own.repair())
		d.Unreachable = true
		return d
	}

	// If no router takes over, the hook runs again and begins the restart anew. A weight has already offered the VIPs.
	hasOffered := own.Spec.Preempt && own.LostPriority() > 0
	if restart, _ := own.unfinishedRestart(); restart != "" && hasOffered {
		return wait(restart).endedBy(own.repair())
	}

	detail := "this director cannot serve, and cannot reach another one: " + own.Status.LocalService.Detail
	return move(detail).urgently().after(weightsFirst - c.Lasted)
}
