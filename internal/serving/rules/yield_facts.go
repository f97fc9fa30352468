package rules

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file compares two directors by the facts that yield_on can name.

// harm is what clients suffer on a director. A greater value is worse, which decides between directors with different failures.
type harm int

const (
	noHarm harm = iota
	// serviceImpaired means timeouts or errors. An overloaded service causes those, and still serves some clients.
	serviceImpaired
	// cutOff means that at most the clients on the director's own network are served.
	cutOff
	// serviceDown means that the service is known to have no clients.
	serviceDown
	// writesLost means that a database accepts writes that the true primary never gets.
	writesLost
)

// deficit is how a director does worse than another one. The zero value means that it does not.
type deficit struct {
	harm   harm
	detail string
	// unproven means that the other director may be no better. That keeps VIPs from coming here, but moves none away.
	unproven bool
	// suspected means that even the failure is not established, as with a router that may be down for all directors.
	suspected bool
}

// yieldFact is one value of yield_on.
type yieldFact struct {
	name string
	// suspect reports whether a director's own snapshot suggests a deficit. A holder then polls its partners.
	suspect func(Member) bool
	// compare is relative, so that a shared failure moves nothing.
	compare func(m, other Member) deficit
}

var yieldFacts = []yieldFact{
	{name: spec.YieldOnSuperseded, suspect: mayBeSecondPrimary, compare: primaryDeficit},
	{name: spec.YieldOnService, suspect: failsService, compare: serviceDeficit},
	{name: spec.YieldOnNetwork, suspect: mayBeCutOff, compare: networkDeficit},
}

// yieldsOn reports whether the instance, or another one in its sync group, has a fact in yield_on.
func (m Member) yieldsOn(fact string) bool {
	return slices.ContainsFunc(m.group(), func(v spec.VRRPInstance) bool { return v.YieldsOn(fact) })
}

// SeeksSuccessor reports whether the member would give up the VIPs to a director that is in order.
func (m Member) SeeksSuccessor() bool { return m.suspectedFact() != "" || m.failsAgain() }

// suspectedFact returns a fact in yield_on that may count against the member, or "".
func (m Member) suspectedFact() string {
	for _, fact := range yieldFacts {
		if m.yieldsOn(fact.name) && fact.suspect(m) {
			return fact.name
		}
	}
	return ""
}

// reasonToYield returns the deficit for which the member gives the VIPs to another one. Of two directors, at most one has any.
func (m Member) reasonToYield(other Member) deficit {
	own := worstOf(slices.DeleteFunc(m.deficits(other, m.yieldsOn), func(d deficit) bool { return d.unproven }))
	if own.harm == noHarm {
		return deficit{}
	}

	// A move must not make things worse, even by a fact that yield_on does not name. A suspicion is no match for a
	// proven failure.
	theirs := slices.DeleteFunc(other.deficits(m, everyFact), func(d deficit) bool { return d.suspected })
	if own.harm <= worstOf(theirs).harm {
		return deficit{}
	}
	return own
}

// reasonToStayBackup returns the deficit for which the member leaves the VIPs with their holder.
func (m Member) reasonToStayBackup(holder Member) deficit {
	if holder.reasonToYield(m).harm != noHarm {
		return deficit{}
	}
	return worstOf(m.deficits(holder, m.yieldsOn))
}

// deficits compares the member with another one, by the facts that count.
func (m Member) deficits(other Member, counts func(fact string) bool) (all []deficit) {
	for _, fact := range yieldFacts {
		if counts(fact.name) {
			all = append(all, fact.compare(m, other))
		}
	}
	return all
}

func everyFact(string) bool { return true }

func worstOf(deficits []deficit) (worst deficit) {
	for _, d := range deficits {
		if d.harm > worst.harm {
			worst = d
		}
	}
	return worst
}
