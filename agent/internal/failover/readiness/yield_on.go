package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file acts on a deficit: a holder yields, and a backup does not preempt.

const (
	// weightsFirst is how long a failing holder leaves the move to its tracker's weight, which needs no API.
	weightsFirst = 100 * time.Millisecond
	// failingPoll is how often a failing holder looks for a successor. No event reports another director's recovery.
	failingPoll = 500 * time.Millisecond
)

// deficitMove returns the move to a director that does better than the holder by a fact in yield_on.
func (f facts) deficitMove(object spec.Subject, r ranking) (_ move, found bool) {
	own, exists := r.own()
	if !exists {
		return move{}, false
	}

	for _, successor := range slices.Concat(r.others(own.isDemotedBy), r.others(own.hasLastResortIn)) {
		notHeldBack := successor.Status.Reason == "" || successor.Status.WaitsOnlyToPreempt()
		wouldTakeOver := !successor.active && notHeldBack
		d := own.reasonToYield(successor.member)
		if !wouldTakeOver || d.harm == noHarm {
			continue
		}

		// The directors share their real servers, so this one may only be the first to notice. outage waits for the others.
		if d.harm == serviceImpaired && own.mayFailOnlyByPool() {
			continue
		}

		// The move must not trade one outage for another, but lost writes are worse than an outage.
		if d.harm != writesLost && serving.Lost(own.director, successor.director, r.vips) != "" {
			continue
		}

		m := move{reason: outageReason(successor, d.detail), urgent: true, harm: d.harm}
		if failsService(own.member) {
			m.wait = weightsFirst - f.lasted(condition{object, "local service"})
		}
		return m, true
	}
	return move{}, false
}

// hasLastResortIn reports whether a director that has failed over is still needed. It would take over if the holder
// died, and a holder without its service or network is no better. One that may only be overloaded does not undo the request.
func (s standing) hasLastResortIn(other standing) bool {
	failedOver := other.Status.State == spec.InstanceBackup && other.Status.Failover
	return failedOver && s.reasonToYield(other.member).harm > serviceImpaired
}

func (f facts) lacksDeficitMove(object spec.Subject) bool {
	_, found := f.deficitMove(object, f.rank(object))
	return !found
}

// deficitObstacle returns why a fact in yield_on or a failed takeover keeps an instance from preempting, or "". veto means
// that the holder's snapshot confirms the reason, so that it applies even if the holder's priority drops.
func (f facts) deficitObstacle(instance string) (reason string, veto bool) {
	own := member{f.own, f.own.VRRPInstances[instance]}
	object := spec.KindVRRPInstance.Named(instance)
	r := f.rank(object)

	holders := r.holders()
	if len(holders) == 0 {
		return f.obstacleWithoutHolder(object, own), false
	}
	holder := holders[0]

	d := own.reasonToStayBackup(holder.member)
	distrust := cmp.Or(own.failedTakeover(), own.flapping())
	switch {
	case d.harm == noHarm && distrust == "":
		return "", false
	case own.hazard(holder.member) == "" && f.endsOutage(object, r):
		return "", false
	case d.harm != noHarm:
		return d.detail, true
	}

	// A service that works most of the time is better than a failing holder.
	holderFails := holder.Status.LocalService.Verdict == spec.VerdictNo || holder.failsUnlike(own)
	if holderFails && !f.awaitsYield(object, holder.member, own) {
		return "", false
	}
	return distrust, true
}

// obstacleWithoutHolder judges a backup by itself. A pause of the holder's API must not return the VIPs to a director that
// cannot serve. But the holder may be no better, so in the end the priorities decide.
func (f facts) obstacleWithoutHolder(object spec.Subject, own member) string {
	// The holder's adverts arrive, so it is unlikely to be worse off than a director that is cut off.
	if own.isDisconnected() {
		return own.Status.Network.Detail
	}
	if distrust := cmp.Or(own.failedTakeover(), own.networkFlapping()); distrust != "" {
		return distrust
	}

	fact := own.suspectedFact()
	if fact == "" || f.lasted(condition{object, "unreadable holder"}) >= maxBusy {
		return ""
	}

	generic := fmt.Sprintf("%q in yield_on counts against this director, and the active one cannot be read", fact)
	return cmp.Or(own.Status.LocalService.Detail, own.Status.Network.Detail, generic)
}
