package staging

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PlanOf returns the plan that a write belongs to. Terraform rarely reports which plan it applies, so several may account
// for the write. The result then exempts the write from verification only where all of them do.
func PlanOf(before, after spec.Desired, name string, by ownership.Resource) Plan {
	matching := func(notes []spec.PlanNote) []*Plan {
		return slices.DeleteFunc(plansIn(notes, name), func(p *Plan) bool { return !by.Undo && !p.accountsFor(before, after) })
	}
	candidates, basis := ownership.SelectPlans(by, before, ownership.PlanQuery[*Plan]{
		Kind: spec.KindVirtualServer, Key: name, Relevant: isEdit, Read: matching,
	})
	if len(candidates) == 0 {
		return Plan{service: name}
	}

	_, staged := before.Stages[name]
	latest, takesOut := latestOfEachCaller(candidates), onlyTakesOut(before.RealServers[name], after.RealServers[name])
	hasServer := slices.ContainsFunc(slices.Collect(maps.Values(after.RealServers[name])), func(s spec.RealServer) bool { return s.Weight > 0 })
	switch {
	case hasServer: // a plan with more writes would put off the trial until after the apply
		latest = preferring(latest, func(p *Plan) bool { return p.isComplete(after) })
	case staged && !takesOut: // no other plan may end the stage before its servers have arrived
		latest = preferring(latest, func(p *Plan) bool { return p.Awaits(after) })
	}
	chosen := mostCareful(latest, staged || takesOut)
	p := *chosen
	if !p.Compound {
		p = Plan{service: name, caller: p.caller, at: p.at}
	}
	p.basis, p.candidates, p.rivals = basis, candidates, candidates
	p.Presumed = basis == ownership.Presumed
	if takesOut { // an explicit request, which neither a revised plan nor another directory may delay
		p.Presumed, p.rivals = false, latest
	}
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
			p = &Plan{id: n.Plan, caller: n.Caller, service: service, removed: map[netip.AddrPort]bool{}, written: map[netip.AddrPort]bool{}}
			p.Weights = map[netip.AddrPort]int{}
			known[key{n.Plan, n.Caller}], plans = p, append(plans, p)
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
	return (p.WritesServers() || len(p.Weights) == 0) && !p.AddsUnknown && !p.Awaits(d)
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

// mostCareful chooses the first of the most careful plans.
// A simple one has the write verified immediately, which is the careful choice unless the
// write would take effect without the rest of its edit. needsRest is set in that case.
func mostCareful(plans []*Plan, needsRest bool) *Plan {
	care := func(p *Plan) int {
		switch {
		case p.Compound && (needsRest || p.Rechecks && p.Updates == ""): // each recheck gets a trial of its own
			return 2
		case !p.Compound:
			return 1
		}
		return 0
	}
	return slices.MaxFunc(plans, func(a, b *Plan) int { return cmp.Compare(care(a), care(b)) })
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
	return !p.Presumed && !slices.ContainsFunc(p.rivals, func(c *Plan) bool {
		weight, listed := c.Weights[address]
		return !listed || weight > 0
	})
}
