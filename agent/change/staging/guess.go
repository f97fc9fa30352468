package staging

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A director does not guess between plans with different results. If it staged a write for the larger of two plans, the apply of
// the smaller one would succeed while the previous form serves.

// SmallerRival returns a plan that the apply of a write may belong to, and that ends while the director would wait for the rest
// of another one. No write can tell the two apart. own is the result of PlanOf.
func SmallerRival(own Plan, before, after spec.Desired, by ownership.Resource) (rival *Plan, found bool) {
	// A destroy identifies its plan, but the writes that follow it do not. The apply has to fail before its first one.
	followed := own
	if by.KnowsPlan() {
		if !own.Compound || !own.Awaits(after) {
			return nil, false
		}

		unidentified := by
		unidentified.Plan = ""
		followed = PlanOf(before, after, own.service, unidentified)
	}

	if !followed.Compound {
		return nil, false
	}

	_, isStaged := before.Stages[own.service]
	i := slices.IndexFunc(followed.considered, func(rival *Plan) bool {
		// Once the plan of another caller is complete, it is preferred. That of the same caller counts as revised.
		isCandidate, isRevised := slices.Contains(followed.candidates, rival), rival.caller == followed.caller
		wouldBeIgnored := isRevised || !rival.Awaits(after)

		// A write that only the larger plan has fails too, so that none is stored. During a stage, some already are.
		sharesLaterWrites := isRevised && rival.Compound && rival.Awaits(after)
		isAffected := isCandidate || (sharesLaterWrites && !isStaged)
		hasUnidentifiedWrites := !by.KnowsPlan() || rival.Awaits(after)

		return wouldBeIgnored && isAffected && hasUnidentifiedWrites && rival.fitsStage(before) && followed.extends(rival, before)
	})
	if i < 0 {
		return nil, false
	}
	return followed.considered[i], true
}

// fitsStage is false if the plan is older than the stage, and cannot have made the writes which that holds back.
func (p *Plan) fitsStage(d spec.Desired) bool {
	stage, staged := d.Stages[p.service]
	return !staged || p.at.After(stage.Since) || p.accountsFor(Effective(d), d)
}

// extends reports whether the plan has all writes that another one has yet to make, and expects more after those.
func (p *Plan) extends(part *Plan, d spec.Desired) bool {
	hasOtherUnknowns := part.AddsUnknown && !p.AddsUnknown
	if part.isApplied(d) || hasOtherUnknowns {
		return false
	}

	updates := part.UpdatePending(d)
	updatesDifferently := part.result != "" && p.result != "" && part.result != p.result
	if updates && (!p.UpdatePending(d) || updatesDifferently) {
		return false
	}

	for address, weight := range part.Weights {
		if weight == d.RealServers[p.service][address].PrimaryWeight() {
			continue
		}

		own, isListed := p.Weights[address]
		writesSame := isListed && own == weight
		removesBoth := weight == 0 && p.removed[address]
		if !writesSame && !removesBoth && !p.AddsUnknown {
			return false
		}
	}

	return p.expectsMoreThan(part, d)
}

func (p *Plan) expectsMoreThan(part *Plan, d spec.Desired) bool {
	for address, weight := range p.Weights {
		reached, isListed := part.Weights[address]
		if !isListed {
			reached = d.RealServers[p.service][address].PrimaryWeight()
		}
		if weight > reached {
			return true
		}
	}

	expectsUpdate := p.UpdatePending(d) && !part.UpdatePending(d)
	expectsServers := p.AddsUnknown && !part.AddsUnknown
	expectsVIP := p.AddsVIP && !part.AddsVIP
	return expectsUpdate || expectsServers || expectsVIP
}

// isApplied reports whether the state has every weight and update that the plan knows.
func (p *Plan) isApplied(d spec.Desired) bool {
	for address, weight := range p.Weights {
		if weight != d.RealServers[p.service][address].PrimaryWeight() {
			return false
		}
	}
	return !p.UpdatePending(d)
}

// Reverted returns the changes that delete the notes of the applied plans whose effect another plan's write undoes. They would look
// unapplied again, and be rivals of every later plan that repeats them, as in a switch from blue to green and back.
func Reverted(before, after spec.Desired, name string) []spec.Change {
	reverted := map[string]bool{}
	for _, p := range plansIn(before.PlanNotes.Of(spec.KindVirtualServer, name, isEdit), name) {
		// A plan's own write may destroy a server that it creates again.
		if p.isApplied(before) && !p.isApplied(after) && !p.accountsFor(before, after) {
			reverted[p.id] = true
		}
	}
	if len(reverted) == 0 {
		return nil
	}

	return after.DeletePlanNotes(spec.KindVirtualServer, name, func(n spec.PlanNote) bool { return isEdit(n) && reverted[n.Plan] })
}

// DisputesVIP reports whether the candidates disagree on what follows the removal of the virtual server's VIP.
func (p *Plan) DisputesVIP(before spec.Desired) bool {
	return slices.ContainsFunc(p.candidates, func(rival *Plan) bool {
		// The notes of an earlier move outlast its apply.
		if hasMoved := rival.Moves && !rival.UpdatePending(before); hasMoved {
			return false
		}

		if p.MayMove(before) {
			return !rival.movesLater(before) && !rival.AddsVIP
		}
		return rival.Destroys != p.Destroys || rival.AddsVIP != p.AddsVIP
	})
}

// Ambiguity returns the rejection of a write that the director could only stage on a guess.
func (p *Plan) Ambiguity() *spec.Regression {
	return &spec.Regression{Reason: fmt.Sprintf("the director cannot tell what this apply does to virtual server %q. %s. "+
		"Run terraform apply without a saved plan, or %s", p.service, severalPlans, p.identification())}
}

const severalPlans = "Several plans contain this change, and Terraform does not report which saved plan it applies"

// Doubt returns a sentence to append to the rejection of a write whose plan is disputed, or "".
func (p *Plan) Doubt() string {
	if !p.Disputed {
		return ""
	}

	return ". " + severalPlans + ". If this plan is complete, run terraform apply without a saved plan, or " + p.identification()
}

// DoubtAboutServers returns a sentence to append to the rejection of a write that was tried with the servers of its plan,
// although another candidate has other servers. It returns "" otherwise.
func (p *Plan) DoubtAboutServers() string {
	differs := func(rival *Plan) bool { return !maps.Equal(rival.Weights, p.Weights) }
	if !p.Compound || !slices.ContainsFunc(p.candidates, differs) {
		return ""
	}

	return ". Several plans contain this change, and the director may have tried it with the servers of another one. " +
		"To identify the plan, " + p.identification()
}

// identification returns the advice on how to let a director recognize the plan.
func (p *Plan) identification() string {
	if p.isNamed {
		return "give each plan its own plan_id, because these plans share one"
	}

	return "set plan_id in the provider block and plan again"
}
