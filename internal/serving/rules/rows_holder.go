package rules

import (
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the rows about the holder, and those that remain if both directors can serve.

func (c Case) holderOwnsAddresses() Decision {
	if c.Holder.Spec.Priority != spec.OwnerPriority {
		return next
	}
	return stay("the owner of the addresses never yields").endedByFailover(c.Holder)
}

// holderHasOutage comes before all damping: the holder has nothing to lose, however often this happens.
func (c Case) holderHasOutage() Decision { return c.rescueFrom(spec.RuleOutage) }

// holderHasJustYielded damps a failure that follows the VIPs.
func (c Case) holderHasJustYielded() Decision {
	if c.HoldDown.IsZero() || c.Grounds() == "" {
		return next
	}
	return waitUntil(c.HoldDown, "the active director gave up the VIPs only a moment ago").endedByFailover(c.Holder)
}

func (c Case) holderMayBeOverloaded() Decision {
	d := c.rescueFrom(spec.RuleOverload)

	// A candidate with a record leaves the move to the holder's damped yield, because an overload would follow the VIPs. The
	// wait is bounded, since the holder may be frozen.
	left := MaxUncertain - c.Lasted
	if record := c.Candidate.record(); d.Outcome == Move && c.Cause == Preemption && record != "" && left > 0 {
		return wait(record + ", and the active director may only be overloaded").after(left).withVeto().endedByFailover(c.Holder)
	}
	return d
}

func (c Case) holderLeavesServiceUnserved() Decision {
	d := c.rescueFrom(spec.RuleUnserved)
	if d.Outcome == Wait && c.Cause == Preemption {
		return next // a candidate that is ready needs no failure of the holder
	}
	return d
}

// rescueFrom moves the VIPs if the holder's failure is one that a rule acts on.
func (c Case) rescueFrom(rule spec.Rule) Decision {
	f := c.failure()
	if f.rule != rule {
		return next
	}

	d := c.rescue(f.detail)
	if c.Cause&(Preemption|Yield) == 0 {
		return d
	}
	return d.after(f.settle - c.Lasted).endedByFailover(c.Holder)
}

func (c Case) rescue(failure string) Decision {
	return move(fmt.Sprintf("director %s can serve, and this one cannot: %s", c.Candidate.Name, failure)).urgently()
}

// holderHasFailedItsTakeover returns the VIPs after a move, or from such a director that was only a last resort.
func (c Case) holderHasFailedItsTakeover() Decision {
	if !c.isReturn() {
		return next
	}

	s := c.Candidate
	fails := s.Status.LocalService.Verdict == spec.VerdictNo || s.failsUnlike(c.Holder.Member) || s.isDisconnected()
	if fails || s.FailedTakeover != "" || c.losesService() {
		return stay("director " + s.Name + " cannot serve either").endedBy(s.repair())
	}
	return c.rescue(c.Holder.Status.Path.Detail)
}

// isReturn reports whether the move rests only on the holder's witness.
func (c Case) isReturn() bool {
	wasLastResort := c.Cause == Yield && c.Holder.failsAgain() && c.failure().rule == ""
	return c.Cause == Undo || wasLastResort
}

// holderFailsTracker keeps readiness from protecting a holder that the operator's weights have voted out.
func (c Case) holderFailsTracker() Decision {
	if c.Cause == Yield {
		return c.yieldInPlaceOfPreemption()
	}

	holder, candidate := c.Holder, c.Candidate
	fails := holder.failsUnlike(candidate.Member)

	if c.Cause != Preemption {
		fails = fails && !c.losesService()
	} else if !holder.isAnycast() && candidate.record() == "" {
		// A preferred holder can be preempted only because it has lost priority, even if its snapshot does not show that yet.
		fails = fails || holder.BestPriority() >= candidate.BestPriority()
	}
	if !fails {
		return next
	}

	// A director that has missed a change may merely lack the failing tracker, so its move is not urgent.
	d := move("a tracked check counts against the active director")
	d.Urgent = candidate.Outdated == ""
	return d
}

// yieldInPlaceOfPreemption first gives the candidate time to notice a failure that they share.
func (c Case) yieldInPlaceOfPreemption() Decision {
	if !c.weightsOverrideFailover() {
		return next
	}

	_, delay := c.Candidate.Preemption()
	detail := "a tracker has lowered this director's priority, and not that of director " + c.Candidate.Name
	return move(detail).urgently().after(max(c.Holder.noticeTime(), delay.Std()) - c.Lasted).endedBy(c.Holder.listTrackers())
}

// weightsOverrideFailover reports whether only its failover keeps the candidate from preempting a holder whose tracker has failed,
// such as a link. The operator has accepted what already failed at the takeover, but nothing that fails later.
func (c Case) weightsOverrideFailover() bool {
	holder, candidate := c.Holder, c.Candidate
	if c.Cause != Yield || !c.HasWeakened || !candidate.Status.Failover {
		return false
	}

	preempts, _ := candidate.Preemption()
	outranks := candidate.Status.EffectivePriority > holder.Status.EffectivePriority
	doesBetter := holder.IsOutweighedBy(candidate.Member) && !candidate.hasScriptAboutToFail()
	return preempts && outranks && doesBetter && !c.losesService()
}

func (c Case) moveIsRequested() Decision {
	if c.Cause == Resumption && failsService(c.Candidate.Member) {
		return wait(c.Candidate.Status.LocalService.Detail)
	}
	if c.Cause == Resumption && c.AwaitsTrackers && c.Candidate.IsOutweighedBy(c.Holder.Member) {
		return wait("its trackers still lower its priority")
	}
	return move("")
}

func (c Case) holderIsOutdated() Decision {
	f := c.outdated()
	if f.rule == "" {
		return next
	}
	return move(f.detail).after(f.settle - c.Lasted).endedBy(fixByApply)
}

// priorityDecides leaves the case to VRRP, which is what asks for a preemption.
func (c Case) priorityDecides() Decision {
	holder, candidate := c.Holder, c.Candidate
	own, theirs := candidate.Status.EffectivePriority, holder.Status.EffectivePriority
	comparison := fmt.Sprintf("%d, and the active director's is %d", own, theirs)
	preempts, delay := candidate.Preemption()

	switch {
	case c.Cause == Preemption:
		return move("")
	case c.Cause == Yield && failsService(holder.Member) && failsService(candidate.Member):
		return stay("its service fails too").endedBy(candidate.repair())
	case own <= theirs && candidate.LostPriority() > 0:
		return stay("its tracked checks lower its priority to " + comparison).endedBy(candidate.listTrackers())
	case own <= theirs:
		return stay("its priority is " + comparison + c.despiteFailure()).endedByFailover(holder)
	case !preempts:
		return stay("it has preempt = false" + c.despiteFailure()).endedByFailover(holder)
	case delay > 0:
		return wait(fmt.Sprintf("it preempts after its preempt_delay of %s", delay)).endedByFailover(holder)
	}
	return wait("it is about to preempt")
}
