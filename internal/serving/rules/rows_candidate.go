package rules

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the rows that keep the VIPs from a candidate.

const (
	takeoverWasUndone = "its last takeover was undone"
	hasJustYielded    = "it has just yielded"
)

var fixByApply = spec.FixByRunning("on the Terraform host, run", "terraform apply")

func (c Case) candidateIsShuttingDown() Decision {
	if !c.Candidate.Status.ShuttingDown || c.candidateIsLastResort() {
		return next
	}
	return stay("its host is shutting down").withVeto().endedBy("wait until it has booted again")
}

// candidateIsLastResort reports whether a host whose reboot still waits has to rescue the holder. Without that wait, it might
// be back by now.
func (c Case) candidateIsLastResort() bool {
	phase := c.Candidate.Status.Reboot
	if stillRuns := phase == spec.RebootDraining || phase == spec.RebootServing; !stillRuns {
		return false
	}

	if c.Cause == Preemption {
		return failsService(c.Holder.Member) && c.Holder.failsUnlike(c.Candidate.Member)
	}
	return c.failure().rule != "" || c.isReturn()
}

// candidateIsHeld does not apply to a preemption, which such a director never begins.
func (c Case) candidateIsHeld() Decision {
	switch s := c.Candidate; {
	case s.isAnycast() && !s.Active:
		return stay("it does not announce the address")
	case s.isAnycast(), s.Status.WouldTakeOver():
		return next
	case s.Active:
		return stay("it is active too, so the adverts decide").endedBy(s.repair())
	case s.Status.State == spec.InstanceFault:
		return stay("it is in fault: " + s.Status.Reason).endedBy(s.repair())
	default:
		return wait(cmp.Or(s.Status.Reason, "it is starting or stopping"))
	}
}

func (c Case) candidateRisksWrites() Decision {
	// A hook may have promoted the holder's database, and no check need have noticed that yet.
	if c.isReturn() && serving.FollowsPrimary(c.Holder.Director, c.Holder.Spec) {
		return stay("the database on another director may be superseded").endedBy(c.Holder.repair())
	}

	// This ends by itself if the holder learns of a promotion.
	if d := c.Candidate.reasonToStayBackup(c.Holder.Member); d.harm == writesLost {
		return wait(d.detail).withVeto().endedBy("find out which database has the latest writes, and demote the other one")
	}
	return next
}

// candidateIsCutOff comes before a virtual server that the candidate could restore, because no client would reach that. It does
// not protect a holder whose service has stopped.
func (c Case) candidateIsCutOff() Decision {
	losesClients := c.Candidate.isDisconnected() && !c.Holder.isDisconnected()
	if !losesClients {
		return next
	}
	return c.candidateIsWorse()
}

// candidateIsNotFullyReady makes an apply stricter than a failover. An operator may leave a failing holder at any price, but a
// change must not.
func (c Case) candidateIsNotFullyReady() Decision {
	if c.ready.Verdict == spec.VerdictYes {
		return next
	}
	return stay(c.ready.Detail)
}

func (c Case) candidateHasFailedOver() Decision {
	if !c.Candidate.Status.Failover || c.weightsOverrideFailover() {
		return next
	}
	return stay("it has failed over on request").endedBy(c.Candidate.undoFailover())
}

// candidateIsWorse has a veto, because a drop of the holder's priority would hand a slow service's clients to a dead one.
func (c Case) candidateIsWorse() Decision {
	d := c.Candidate.reasonToStayBackup(c.Holder.Member)
	switch {
	case d.harm == noHarm:
		return c.candidateIsRestarting()
	case d.suspected:
		return wait(d.detail).withVeto().endedBy(c.Candidate.repair())
	}
	return stay(d.detail).withVeto().endedBy(c.Candidate.repair())
}

// candidateIsRestarting lets the restart from the candidate's last takeover finish, because another takeover would begin it anew.
func (c Case) candidateIsRestarting() Decision {
	reason, provesService := c.Candidate.unfinishedRestart()
	if reason == "" {
		return next
	}

	// A script that proves nothing must not block the rescue from another failure.
	if !provesService && c.Holder.failsUnlike(c.Candidate.Member) {
		return next
	}
	return wait(reason).withVeto().endedBy(c.Candidate.repair())
}

// candidateFailsUnprovenScript guards a request, which overrides the weights. Such a script may well test the service, and since
// it proves nothing, the move would not be undone either.
func (c Case) candidateFailsUnprovenScript() Decision {
	s := c.Candidate
	for _, v := range s.group() {
		for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
			track, script := v.TrackScripts[name], s.Director.CheckScripts[name]
			failsOnlyThere := script.Status.IsTrouble() && c.Holder.Director.CheckScripts[name].Status.Passing

			if track.IsUnclassified(script.Spec) && failsOnlyThere {
				return stay("check script " + name + " fails there; if it does not test the service, set proves_service = false").
					endedBy(s.listTrackers())
			}
		}
	}
	return next
}

// candidateHasFailedItsTakeover is not lifted by the holder's witness, which has the same evidence against the candidate.
func (c Case) candidateHasFailedItsTakeover() Decision {
	evidence := c.Candidate.FailedTakeover
	holderFails := c.Cause == Preemption && c.Holder.Status.LocalService.Verdict == spec.VerdictNo
	holderIsNoBetter := c.Cause != Preemption && c.Holder.FailedTakeover != ""
	if evidence == "" || holderFails || holderIsNoBetter {
		return next
	}
	return stay(takeoverWasUndone + ": " + evidence).withVeto().endedBy(c.Candidate.undoFailover())
}

func (c Case) candidateIsDamped() Decision {
	what, until := c.Candidate.flapping()
	isHeldDown := c.Cause == Preemption && !c.HoldDown.IsZero()

	switch {
	case what == "" && !isHeldDown:
		return next
	case c.Holder.MayBeFailing():
		// A service that works most of the time is better than that.
		return next
	case what == "":
		return waitUntil(c.HoldDown, hasJustYielded).endedByFailover(c.Holder)
	}
	return waitUntil(until, what).withVeto().endedByFailover(c.Holder)
}

// record describes the past failures of a director that works now, or returns "".
func (s Standing) record() string {
	if s.FailedTakeover != "" {
		return takeoverWasUndone
	}
	what, _ := s.flapping()
	return what
}

func (c Case) candidateLacksConnections() Decision {
	// All anycast directors hash a connection to the same server, so one that joins needs no sync.
	if c.Cause == Preemption && c.Candidate.isAnycast() {
		return next
	}

	if c.Unsynced != "" {
		return wait(c.Unsynced).endedBy(c.Candidate.repair())
	}
	if problem := serving.SyncProblem(c.Candidate.Director); problem != "" {
		return stay(problem).endedBy(c.Candidate.repair())
	}
	return next
}

func (c Case) candidateIsBehind() Decision {
	if replica := serving.Replicates(c.Candidate.Director, c.Holder.Director, c.Candidate.Spec); replica.Verdict != spec.VerdictYes {
		return stay(replica.Detail).endedBy("repair its replication")
	}
	if c.Lagging != "" {
		return wait(c.Lagging).endedBy("let its replication catch up, and release any read lock")
	}

	switch lack := c.lack(); {
	case lack.Verdict != spec.VerdictNo:
		return next
	case lack.Reason == serving.Stale, lack.Reason == serving.NotConfigured:
		return stay(lack.Detail).endedBy(fixByApply)
	default:
		return stay(lack.Detail).endedBy(c.Candidate.repair())
	}
}

// lack returns what the holder has or serves, and the candidate does not. A failed takeover has its own row.
func (c Case) lack() spec.Answer {
	short := c.Candidate.Shortfall
	short.FailedTakeover = ""

	// The candidate's former configuration is about to serve the clients anyway.
	if c.Cause == Shutdown {
		short.Outdated = ""
	}
	return short.Trails(c.Holder.Shortfall)
}

func (c Case) candidateIsStarting() Decision {
	s := c.Candidate
	checks := c.lack().Detail

	// A preemption is in no hurry, so it waits for the holder's whole pool. But only a definite shortfall blocks it for good.
	if c.Cause == Preemption {
		checks = cmp.Or(checks, serving.Unsettled(c.Holder.Director, s.Director, c.Holder.OnVIPs))
		switch left := MaxUncertain - c.Waited; {
		case checks != "" && left > 0:
			return wait(checks).after(left)
		case c.Incomplete != "":
			return wait(c.Incomplete).endedBy(fixByApply)
		case c.BlockingHook != "" && !c.Holder.MayBeFailing():
			// The hook's timeout bounds this wait.
			return wait("its hook " + c.BlockingHook + " is still running, and would delay its takeover hook")
		}
		return next
	}

	switch {
	case checks != "":
		return wait(checks)
	case serving.Unchecked(s.Director, s.OnVIPs):
		return wait("its first health checks have not finished")
	case s.Status.WaitsOnlyToPreempt() && !c.isRequestDespiteDamping():
		// Only the candidate itself knows how far its connection sync and its first apply are.
		return wait(s.Status.Reason)
	}
	return next
}

// isRequestDespiteDamping reports whether the candidate waits for what must not block an operator.
func (c Case) isRequestDespiteDamping() bool {
	flapping, _ := c.Candidate.flapping()
	isDamped := c.Candidate.Status.Ruling.Rule == spec.RuleDamped || flapping != ""
	return c.Cause == Failover && isDamped
}
