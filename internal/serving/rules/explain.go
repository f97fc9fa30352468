package rules

import (
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Report is serving.Report with the explanations.
func Report(directors []spec.ClusterDirector) *spec.Serving {
	report := serving.Report(directors)

	cluster := serving.Cluster{}
	var unreachable []string
	for _, d := range directors {
		if _, taken := cluster[d.Name]; taken {
			d.Name += " at " + d.Endpoint
		}
		cluster[d.Name] = d.Snapshot

		// A missing credential is no sign that a director is down.
		if d.Snapshot == nil && !d.NoAccess {
			unreachable = append(unreachable, d.Name)
		}
	}
	report.Explanations = explain(cluster, unreachable)
	return report
}

// Explain returns, by VRRP instance, the rulings on all VIPs that are not on their preferred director or stay on a failing one,
// and on all standing failovers. It is nil if there are none.
func Explain(cluster serving.Cluster) map[string][]spec.Explanation {
	return explain(cluster, cluster.Unreachable())
}

// ExpectsMove reports whether a director will take over some VIPs as soon as it is ready. A preempt_delay or a damping does not
// count, because it is meant to keep the VIPs where they are.
func ExpectsMove(report *spec.Serving) bool {
	if report == nil {
		return false
	}

	isGettingReady := func(e spec.Explanation) bool {
		switch e.Rule {
		case spec.RuleStarting, spec.RuleUnsynced:
			return true
		case spec.RuleHeld, spec.RulePriority:
			return e.Fix == "" // their lasting cases need an operator
		default:
			return false
		}
	}
	for _, all := range report.Explanations {
		if slices.ContainsFunc(all, isGettingReady) {
			return true
		}
	}
	return false
}

func explain(cluster serving.Cluster, unreachable []string) map[string][]spec.Explanation {
	e := explainer{cluster: cluster, shortfalls: sync.OnceValue(cluster.Shortfalls), all: map[string][]spec.Explanation{}}

	readable := slices.DeleteFunc(slices.Sorted(maps.Keys(cluster)), func(director string) bool { return cluster[director] == nil })
	for _, director := range readable {
		e.addHolder(director)
		e.addUnreachable(cluster[director], unreachable)
	}
	for _, director := range readable {
		e.addBackup(cluster[director])
	}

	if len(e.all) == 0 {
		return nil
	}
	return e.all
}

type explainer struct {
	cluster    serving.Cluster
	shortfalls func() func(string, []netip.Addr) serving.Shortfall
	all        map[string][]spec.Explanation
}

// add omits a rule that is already given for the candidate.
func (e explainer) add(instance, holder string, r spec.Ruling) {
	isSame := func(known spec.Explanation) bool { return known.Rule == r.Rule && known.Candidate == r.Candidate }
	if r.Rule != "" && !slices.ContainsFunc(e.all[instance], isSame) {
		e.all[instance] = append(e.all[instance], spec.Explanation{Holder: holder, Ruling: r})
	}
}

// addHolder explains what a director holds. It asks the table once for each sync group.
func (e explainer) addHolder(director string) {
	s := e.cluster[director]
	index := serving.IndexOf(s)
	hasEvidence := func(instance string) bool {
		m := MemberOn(s, instance)
		return m.Status.Ruling.Rule != "" || m.showsFailure()
	}

	for _, group := range activeGroups(s) {
		speaker := group[max(0, slices.IndexFunc(group, hasEvidence))]
		for _, r := range e.rulings(director, speaker, index) {
			for _, instance := range group {
				e.add(instance, s.Name, r)
			}
		}
	}
}

// addUnreachable names the directors that a holder may be standing in for. Their priorities are unknown, so any may be preferred.
func (e explainer) addUnreachable(holder *spec.Snapshot, directors []string) {
	for _, director := range directors {
		r := spec.Ruling{
			Rule:        spec.RuleUnreadable,
			Candidate:   director,
			Detail:      spec.UnreachableCandidate,
			Unreachable: true,
			Fix:         Standing{Member: Member{Director: &spec.Snapshot{Name: director}}}.repair(),
		}

		for name, v := range holder.VRRPInstances {
			mayStandIn := v.Status.State == spec.InstanceActive && v.Spec.Priority != spec.OwnerPriority
			isExplained := v.Status.Ruling.Rule == spec.RuleUnreadable
			if mayStandIn && !isExplained && holder.OwnershipOf(spec.KindVRRPInstance, name).BelongsOn(nil) {
				e.add(name, holder.Name, r)
			}
		}
	}
}

// addBackup adds what a director reports about itself, which needs no readable holder.
func (e explainer) addBackup(s *spec.Snapshot) {
	for name, v := range s.VRRPInstances {
		if v.Status.State == spec.InstanceActive {
			continue
		}

		holder := v.Status.ActiveRouter
		if known := e.all[name]; len(known) > 0 {
			holder = known[0].Holder
		}
		e.add(name, holder, v.Status.Ruling)

		// An earlier row, such as that for a fault, must not hide a failover.
		if v.Status.Failover {
			own := Standing{Member: Member{s, v}, object: spec.KindVRRPInstance.Named(name)}
			r := Case{Candidate: own}.candidateHasFailedOver().Ruling
			r.Rule, r.Candidate = spec.RuleFailedOver, s.Name
			e.add(name, holder, r)
		}
	}
}

// activeGroups returns the names of a director's active instances, by what moves together.
func activeGroups(s *spec.Snapshot) [][]string {
	active := map[string]spec.VRRPInstance{}
	for name, v := range s.VRRPInstances {
		if v.Status.State == spec.InstanceActive {
			active[name] = v.Spec
		}
	}
	return spec.Groups(active)
}

// rulings returns why a director keeps the VIPs of an instance. No rule explains a split brain.
func (e explainer) rulings(director, instance string, index *serving.Index) []spec.Ruling {
	// The shortfalls are the expensive part, and a healthy cluster needs none.
	object := spec.KindVRRPInstance.Named(instance)
	r := Rank(e.cluster, director, object, func(string, []netip.Addr) serving.Shortfall { return serving.Shortfall{} })
	holder, found := r.Own()
	if !found || len(r.Holders()) > 0 {
		return nil
	}

	cause := inquiry
	holder.OnVIPs = index.ServicesOn(r.VIPs)
	if holder.MayBeFailing() || index.IsTroubled(r.VIPs) {
		cause = Yield
	}

	published := holder.Status.Ruling
	isUnexplained := func(s Standing) bool {
		isExpected := cause == Yield || s.Status.Failover || s.Status.Ruling.Rule != "" || s.isPreferredTo(holder)
		return isExpected && s.Director.Name != published.Candidate
	}
	all := []spec.Ruling{published}
	if len(r.Others(isUnexplained)) == 0 {
		return all
	}

	r = Rank(e.cluster, director, object, e.shortfalls())
	holder, _ = r.Own()
	for _, s := range r.Others(isUnexplained) {
		all = append(all, Case{Cause: cause, Holder: holder, Candidate: s, SinceElection: ElectionWindow}.ruling())
	}
	return all
}

// ruling prefers what the candidate has published, because only a director itself knows its clocks. It is zero if a move is due.
func (c Case) ruling() spec.Ruling {
	if published := c.Candidate.Status.Ruling; published.Rule != "" {
		return published
	}

	// A backup may wait for something that no rule decides, such as a change of its instance.
	if c.Cause == inquiry && c.Candidate.Status.WaitsOnlyToPreempt() && !c.Candidate.Status.Failover {
		return spec.Ruling{Rule: spec.RuleStarting, Candidate: c.Candidate.Director.Name, Detail: c.Candidate.Status.Reason}
	}

	if d := Decide(c); d.Outcome != Move && d.Left == 0 {
		return d.Ruling
	}
	return spec.Ruling{}
}

// isPreferredTo is false for a database in another role, since its VIPs follow the role and not the priority.
func (s Standing) isPreferredTo(holder Standing) bool {
	return s.BestPriority() > holder.BestPriority() && !s.Status.IsStandby()
}
