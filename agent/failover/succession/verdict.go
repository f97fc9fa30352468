package succession

import (
	"cmp"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// verdict is what a partner's state means for a claim. Of several verdicts, the greatest applies.
type verdict int

const (
	succeed verdict = iota
	// leaveToTimer means that the partner cannot be read, so the protocol decides.
	leaveToTimer
	// readAgain means that the partner has yet to respond, to claim the role, or to give way.
	readAgain
	giveWay
	doubtSilence
)

// predecessorTimeout is how long an instance waits for the director that was last active. That one has
// resigned or fallen silent, often because its host is down.
const predecessorTimeout = 50 * time.Millisecond

// judge returns the verdict on the claims of an instance or a sync group, as far as this partner is concerned.
func (p *partner) judge(own spec.Election, c *contest) (worst verdict) {
	for _, name := range c.members {
		worst = max(worst, p.judgeMember(own, c, name))
	}
	return worst
}

func (p *partner) judgeMember(own spec.Election, c *contest, name string) verdict {
	claim := c.claims[name]
	if claim.Cause == spec.VacancyRejoined {
		return p.judgeRejoined(own, c, name)
	}

	recovered := claim.Cause == spec.VacancyRecovered
	isPredecessor := p.sources[claim.Predecessor]

	// The predecessor's advert has just shown its state. An agent that is exiting could not respond either.
	if isPredecessor && !recovered {
		return succeed
	}

	// A response to an earlier request may precede a claim of the partner, which then has not seen this director's.
	if p.round < c.round {
		if isPredecessor && time.Since(c.began) >= predecessorTimeout {
			return succeed
		}
		return readAgain
	}
	if p.err != nil {
		return judgeUnreadable(claim, isPredecessor)
	}

	other, competes := own.Counterpart(name, p.election)
	switch {
	case !competes:
		return succeed
	case other.State == spec.InstanceActive && recovered:
		return doubtSilence
	case other.State == spec.InstanceActive:
		return giveWay
	}

	// A promotion fences the former primary at once, so its resignation may arrive before the new primary has left fault.
	aboutToRecover := other.Promoted && other.State == spec.InstanceFault && claim.Cause == spec.VacancyResigned
	if aboutToRecover && !own.Instances[name].Promoted {
		return readAgain
	}

	return judgeBackup(claim, other, p.ranksHigher(own, c))
}

func judgeUnreadable(claim spec.ElectionClaim, isPredecessor bool) verdict {
	switch {
	case claim.Cause == spec.VacancyDropped:
		// A router that consults no partner takes over after a few milliseconds, so any further wait would let a worse backup win.
		return succeed
	case isPredecessor:
		return succeed
	}
	return leaveToTimer
}

// judgeBackup returns the verdict on a claim, given a partner's instance that is not active.
func judgeBackup(claim spec.ElectionClaim, other spec.ElectionState, ranksHigher bool) verdict {
	if other.Claim.Exists() {
		if ranksHigher {
			return giveWay
		}

		// The partner may have read this director before its claim, and be taking over right now.
		return readAgain
	}

	// A better backup is about to notice the vacancy too. That does not hold for a drop, since it may not preempt.
	aboutToClaim := other.WouldTakeOver && !other.GaveWay && claim.Cause != spec.VacancyDropped
	if aboutToClaim && ranksHigher {
		return readAgain
	}
	return succeed
}

// ranksHigher reports whether the partner is the better successor. In a sync group, the fitness of every member counts. As in
// the protocol, the first member then decides for all, because the addresses may have a different order on each network.
func (p *partner) ranksHigher(own spec.Election, c *contest) bool {
	var byChoice, byFitness, byProtocol int
	for _, name := range c.members {
		if other, competes := own.Counterpart(name, p.election); competes {
			self := own.Instances[name]
			byChoice = cmp.Or(byChoice, falseFirst(!slices.Contains(c.chosen, other.Source), !slices.Contains(c.chosen, self.Source)))
			byFitness = cmp.Or(byFitness, compareFitness(other, self))
			byProtocol = cmp.Or(byProtocol, cmp.Compare(self.Priority, other.Priority), self.Source.Compare(other.Source))
		}
	}
	return cmp.Or(byChoice, byFitness, byProtocol) < 0
}

// compareFitness sorts the better successor first, for a vacancy that no decision of the table has caused.
func compareFitness(a, b spec.ElectionState) int {
	return cmp.Or(
		falseFirst(a.Claim.ServiceFails, b.Claim.ServiceFails),
		// A primary that was not promoted may be a replica that has restarted empty, or a restored backup.
		falseFirst(!a.Promoted, !b.Promoted),
		falseFirst(a.Claim.NetworkFails, b.Claim.NetworkFails),
		falseFirst(a.Claim.Defers, b.Claim.Defers),
		// The other claims depend on fewer partners.
		falseFirst(a.Claim.Cause == spec.VacancyRejoined, b.Claim.Cause == spec.VacancyRejoined),
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
