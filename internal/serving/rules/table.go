// Package rules decides where a VIP belongs. Every voluntary move asks the same table, so that no two causes disagree about a
// director. The package is pure: it has no clock, and reads no director. docs/decisions/readiness.md has the design.
package rules

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Cause is why a move is considered. A row of the table has a set of them.
type Cause uint8

// The causes.
const (
	// Preemption is a backup's higher priority, or the first announcement of an anycast address.
	Preemption Cause = 1 << iota
	// Yield is the holder's own review.
	Yield
	// Failover is an operator's request, and Resumption its repetition after the director had to take the VIPs back.
	Failover
	Resumption
	// Shutdown is a failover of a host that is going down. A backup gets the VIPs anyway, so Stay only forgoes the drain.
	Shutdown
	// Undo is the return from a successor that does not serve.
	Undo
	// Apply is a change that trips a tracker on the holder.
	Apply
	// inquiry moves nothing. It asks why a director does not even try to preempt.
	inquiry

	automatic = Preemption | Yield | Resumption
	planned   = Failover | Resumption | Shutdown | Apply
	anyMove   = automatic | planned | Undo
	always    = anyMove | inquiry
)

// row returns the zero Decision unless it applies.
type row struct {
	rule   spec.Rule
	causes Cause
	decide func(Case) Decision
}

// table is in the order of precedence: the first row that applies decides.
var table = []row{
	// No failure of the holder outweighs these.
	{spec.RuleUnreadable, Preemption | Yield, Case.partnerIsUnreadable},
	{spec.RuleOwner, Yield | Undo, Case.holderOwnsAddresses},
	{spec.RuleShuttingDown, always, Case.candidateIsShuttingDown},
	{spec.RuleHeld, always &^ Preemption, Case.candidateIsHeld},
	{spec.RuleRisksWrites, always, Case.candidateRisksWrites},
	{spec.RuleCutOff, always, Case.candidateIsCutOff},
	{spec.RuleApply, Apply, Case.candidateIsNotFullyReady},

	// The holder fails, and the candidate ends that.
	{spec.RuleOutage, anyMove, Case.holderHasOutage},
	{spec.RuleHoldDown, Yield, Case.holderHasJustYielded},
	{spec.RuleOverload, anyMove, Case.holderMayBeOverloaded},
	{spec.RuleUnserved, anyMove, Case.holderLeavesServiceUnserved},
	{spec.RuleUndo, Yield | Undo, Case.holderHasFailedItsTakeover},

	// The operator's weights decide, unless the candidate is away or worse.
	{spec.RuleFailedOver, automatic | Apply | inquiry, Case.candidateHasFailedOver},
	{spec.RuleWorse, always, Case.candidateIsWorse},
	{spec.RuleTracker, Preemption | Yield | Failover | Shutdown, Case.holderFailsTracker},
	{spec.RuleUnproven, Failover | Resumption, Case.candidateFailsUnprovenScript},

	// The holder serves, so a move must cost no traffic.
	{spec.RuleFailedTakeover, anyMove, Case.candidateHasFailedItsTakeover},
	{spec.RuleDamped, automatic, Case.candidateIsDamped},
	{spec.RuleUnsynced, anyMove &^ Shutdown, Case.candidateLacksConnections},
	{spec.RuleBehind, anyMove, Case.candidateIsBehind},
	{spec.RuleStarting, anyMove &^ Shutdown, Case.candidateIsStarting},

	// Both can serve.
	{spec.RuleRequested, planned, Case.moveIsRequested},
	{spec.RuleOutdated, Yield, Case.holderIsOutdated},
	{spec.RulePriority, always, Case.priorityDecides},
}

// Decide returns whether the VIPs move from the holder to the candidate.
func Decide(c Case) (d Decision) {
	for _, r := range table {
		if r.causes&c.Cause == 0 {
			continue
		}

		if d = r.decide(c); d.Outcome != 0 {
			d.Rule = r.rule
			break
		}
	}

	if c.Candidate.Director != nil {
		d.Candidate = c.Candidate.Director.Name
	}
	return c.advise(d)
}
