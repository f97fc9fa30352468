package readiness

import (
	"cmp"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// question is a move that this director considers. It is the candidate of a preemption, and otherwise the holder.
type question struct {
	cause   rules.Cause
	object  spec.Subject
	ranking rules.Ranking
	// elapsed is for how long a candidate has wanted to preempt, or how long ago a holder was elected.
	elapsed time.Duration
}

func (f facts) question(cause rules.Cause, object spec.Subject, elapsed time.Duration) question {
	return question{cause: cause, object: object, ranking: f.rank(object), elapsed: elapsed}
}

// caseOf is the only place that gives the table this director's facts, so that every cause judges by the same ones. partner is
// the zero value if it cannot be read.
func (f facts) caseOf(q question, partner rules.Standing) rules.Case {
	own, _ := q.ranking.Own()
	group := groupOf(f.own, q.object)
	yieldsFrom, returnsFrom := f.holdDowns.ends(group)
	c := rules.Case{Cause: q.cause, HasResigned: f.resigned[group]}

	if q.cause == rules.Preemption {
		c.Holder, c.Candidate = partner, own
		c.Waited, c.HoldDown = q.elapsed, returnsFrom
		c.Unsynced, c.Incomplete = f.unsynced(q.elapsed), f.awaitedServices(q, partner)
	} else {
		c.Holder, c.Candidate = own, partner
		c.SinceElection, c.HoldDown = q.elapsed, yieldsFrom
		c.Unsynced, c.HasWeakened = f.unsyncedPeers(), f.terms.hasWeakened(q.object)
		c.AwaitsTrackers = f.awaitsTrackers
	}

	if q.object.Kind == spec.KindVRRPInstance {
		c.Lagging = f.lagging[q.object.Name][c.Candidate.Name]
		if f.blockingHook != nil {
			c.BlockingHook = f.blockingHook(q.object.Name)
		}
	}
	return c
}

// awaitedServices returns why this director may lack services that it is about to get, or "".
func (f facts) awaitedServices(q question, holder rules.Standing) string {
	if holder.Director == nil {
		return cmp.Or(f.filling(q.elapsed), f.recovering(q.object.Name, q.elapsed))
	}
	return f.incomplete(q.ranking)
}

// timed adds to a case for how long its grounds have lasted.
func (f facts) timed(object spec.Subject, c rules.Case) rules.Case {
	if grounds := c.Grounds(); grounds != "" {
		c.Lasted = f.lasted(condition{object, string(grounds) + " " + c.Holder.Name + c.Candidate.Name})
	}
	return c
}
