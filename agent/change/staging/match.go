package staging

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PlanOf returns the plan that a write belongs to. Terraform rarely reports which plan it applies, so several may account
// for the write. The result then exempts the write from verification only where all of them do.
func PlanOf(before, after spec.Desired, name string, by ownership.Resource) Plan {
	var considered []*Plan
	matching := func(notes []spec.PlanNote) []*Plan {
		settles := map[string]bool{}
		for i, n := range notes {
			if n.IsTentativeFor(by.ID) {
				notes[i] = settled(n, before, after, name)
				settles[n.Plan] = true
			}
		}

		plans := plansIn(notes, name)
		for _, p := range plans {
			p.Settles = settles[p.id]
		}

		considered = slices.Clone(plans)
		if by.Undo {
			// No plan lists the delete that undoes a failed create.
			return plans
		}
		return slices.DeleteFunc(plans, func(p *Plan) bool { return !p.accountsFor(before, after) })
	}
	candidates, basis := ownership.SelectPlans(by, before, ownership.PlanQuery[*Plan]{
		Kind: spec.KindVirtualServer, Key: name, Relevant: isEdit, Read: matching,
	})
	if len(candidates) == 0 {
		return Plan{service: name}
	}

	_, staged := before.Stages[name]
	takesOut := onlyTakesOut(before.RealServers[name], after.RealServers[name])

	latest := latestOfEachCaller(candidates)
	switch {
	case hasWeight(after.RealServers[name]):
		// A plan with more writes would put off the trial until after the apply.
		latest = preferring(latest, func(p *Plan) bool { return p.isComplete(after) })
	case staged && !takesOut:
		// No other plan may end the stage before its servers have arrived.
		latest = preferring(latest, func(p *Plan) bool { return p.Awaits(after) })
	}

	needsRest := staged || takesOut
	p := following(mostCareful(latest, needsRest), candidates, basis)
	p.considered = considered
	p.isNamed = basis == ownership.Exact && spec.IsNamedRun(by.Run)

	// Taking a server out is an explicit request, which neither a revised plan nor another directory may delay.
	if takesOut {
		p.Presumed = false
		p.rivals = latest
	}
	return p
}

// following returns the plan of a write that follows one of its candidates, and records where the others disagree.
func following(chosen *Plan, candidates []*Plan, basis ownership.Basis) Plan {
	p := *chosen
	if !p.Compound {
		// The writes of a simple plan are safe in any order, so each one is judged by itself.
		p = Plan{service: p.service, caller: p.caller, at: p.at}
	}

	p.Presumed = basis == ownership.Presumed
	p.candidates = candidates
	p.rivals = candidates

	for _, other := range candidates {
		disagrees := other.Compound != chosen.Compound || other.Destroys != chosen.Destroys || other.AddsVIP != chosen.AddsVIP
		p.Disputed = p.Disputed || disagrees
		p.Destroys = p.Destroys && other.Destroys
	}
	return p
}

// plansIn merges notes into their plans, and returns the newest plan first.
func plansIn(notes []spec.PlanNote, service string) (plans []*Plan) {
	type key struct{ id, caller string }
	known := map[key]*Plan{}
	for _, n := range notes {
		p := known[key{n.Plan, n.Caller}]
		if p == nil {
			p = newPlan(n, service)
			known[key{n.Plan, n.Caller}] = p
			plans = append(plans, p)
		}
		p.add(n)
	}

	slices.SortStableFunc(plans, func(a, b *Plan) int { return b.at.Compare(a.at) })
	return plans
}

// latestOfEachCaller drops the plans that their caller has revised by planning the same write again.
func latestOfEachCaller(newestFirst []*Plan) (latest []*Plan) {
	for _, p := range newestFirst {
		if !slices.ContainsFunc(latest, func(newer *Plan) bool { return newer.caller == p.caller }) {
			latest = append(latest, p)
		}
	}
	return latest
}

// isComplete reports whether the plan has no more writes that its result needs, and does more than take servers out.
func (p *Plan) isComplete(d spec.Desired) bool {
	onlyRemoves := len(p.Weights) > 0 && !p.WritesServers()
	return !onlyRemoves && !p.AddsUnknown && !p.Awaits(d)
}

// preferring moves some plans to the front.
func preferring(plans []*Plan, preferred func(*Plan) bool) (ordered []*Plan) {
	var rest []*Plan
	for _, p := range plans {
		if preferred(p) {
			ordered = append(ordered, p)
		} else {
			rest = append(rest, p)
		}
	}
	return append(ordered, rest...)
}

// care ranks plans by how well following them protects traffic.
type care int

const (
	// mayDeferTrial is a compound plan, whose further writes may put off the trial of this one.
	mayDeferTrial care = iota
	// triesImmediately is a simple plan.
	triesImmediately
	// guardsWrite is a compound plan that prevents harm which a simple plan would allow.
	guardsWrite
)

// mostCareful chooses the first of the most careful plans. needsRest is set if, under a simple plan, the write would take
// effect without the rest of its edit.
func mostCareful(plans []*Plan, needsRest bool) *Plan {
	careOf := func(p *Plan) care {
		triesEachServer := p.Rechecks && p.Updates == ""
		switch {
		case !p.Compound:
			return triesImmediately
		case needsRest, triesEachServer:
			return guardsWrite
		}
		return mayDeferTrial
	}

	return slices.MaxFunc(plans, func(a, b *Plan) int { return cmp.Compare(careOf(a), careOf(b)) })
}

func hasWeight(servers map[netip.AddrPort]spec.RealServer) bool {
	for _, server := range servers {
		if server.Weight > 0 {
			return true
		}
	}
	return false
}

// onlyTakesOut reports whether a write takes all weight from a server, and adds weight to none.
func onlyTakesOut(before, after map[netip.AddrPort]spec.RealServer) bool {
	for address, server := range after {
		if server.PrimaryWeight() > before[address].PrimaryWeight() {
			return false
		}
	}

	for address, server := range before {
		if server.PrimaryWeight() > 0 && after[address].PrimaryWeight() == 0 {
			return true
		}
	}
	return false
}

// certainlyTakesOut reports whether the apply takes a server out, whichever plan it belongs to.
func (p *Plan) certainlyTakesOut(address netip.AddrPort) bool {
	keepsServer := func(rival *Plan) bool {
		weight, listed := rival.Weights[address]
		return !listed || weight > 0
	}

	return !p.Presumed && !slices.ContainsFunc(p.rivals, keepsServer)
}
