package serving

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// vip is a VRRP instance or an anycast address across the cluster. It gets the same verdicts with or without virtual servers.
type vip struct {
	Cluster
	subject   spec.Subject
	addresses []netip.Addr
	// members are the reachable directors that have it. The first one is the reference.
	members []member
}

// member is one director's part in a VIP.
type member struct {
	director string
	position
	// name, addresses and scripts are those of the object on that director.
	name      string
	addresses []netip.Addr
	scripts   []string
	// activeRouter is the router that a VRRP backup follows.
	activeRouter netip.Addr
	path         spec.Answer
}

// VIPVerdict is the judgment of a VRRP instance or an anycast address.
type VIPVerdict struct {
	Served spec.Answer
	// Redundant is the zero value if only one director should have the VIP.
	Redundant spec.Answer
	// Path is what the witness of the active director has seen.
	Path spec.Answer
	// Problems are in the order of spec.ServingProblems. Advice changes no exit status.
	Problems, Advice spec.Warnings
}

// VIP judges a VRRP instance or an anycast address. It omits the problems that the virtual servers on it have too.
func (c Cluster) VIP(object spec.Subject) VIPVerdict {
	j := c.judge(servesClients)
	return j.reportVIP(object, func(service string) []spec.WarningCode {
		verdict, _ := j.report(service)
		return verdict.Problems
	})
}

func (j *judge) reportVIP(object spec.Subject, problemsOf func(service string) []spec.WarningCode) (verdict VIPVerdict) {
	v := j.vipOf(object)
	if len(v.members) == 0 {
		return VIPVerdict{Served: no(NotConfigured, "no director has it")}
	}

	verdict = v.judge()
	if verdict.Problems == nil && verdict.Advice == nil {
		return verdict
	}

	var reported []spec.WarningCode
	for _, address := range v.addresses {
		for _, service := range j.servicesOn(address) {
			reported = append(reported, problemsOf(service)...)
		}
	}

	isReported := func(w spec.Warning) bool { return slices.Contains(reported, w.Code) }
	verdict.Problems = slices.DeleteFunc(verdict.Problems, isReported)
	verdict.Advice = slices.DeleteFunc(verdict.Advice, isReported)
	return verdict
}

// vipOf finds an object on all directors. The first director that has it under this name is the reference.
func (c Cluster) vipOf(object spec.Subject) vip {
	v := vip{Cluster: c, subject: object}
	reference := slices.IndexFunc(c.names(), func(d string) bool { return c[d] != nil && has(c[d], object) })
	if reference < 0 {
		return v
	}

	s := c[c.names()[reference]]
	if object.Kind == spec.KindVRRPInstance {
		v.addresses = s.VRRPInstances[object.Name].Spec.VIPs()
	} else {
		v.addresses = s.AnycastAddresses[object.Name].Spec.Addresses
	}

	for _, d := range slices.Concat(c.names()[reference:], c.names()[:reference]) {
		if m, found := v.memberOn(c[d], s); found {
			m.director = d
			v.members = append(v.members, m)
		}
	}

	return v
}

func has(s *spec.Snapshot, object spec.Subject) (exists bool) {
	if object.Kind == spec.KindVRRPInstance {
		_, exists = s.VRRPInstances[object.Name]
	} else {
		_, exists = s.AnycastAddresses[object.Name]
	}
	return exists
}

// memberOn finds the reference's object on a director by its name, or else by its addresses, as after a missed rename.
func (v vip) memberOn(s, reference *spec.Snapshot) (_ member, found bool) {
	if s == nil {
		return member{}, false
	}

	if v.subject.Kind == spec.KindAnycastAddress {
		name, found := lookUp(s.AnycastAddresses, v.subject.Name, func(a spec.AnycastAddress, named bool) bool {
			return named || v.sharesAddress(a.Addresses)
		})
		a := s.AnycastAddresses[name]
		return member{position: anycastPosition(name, a.Status), name: name, addresses: a.Spec.Addresses, scripts: a.Spec.TrackScripts}, found
	}

	id := reference.VRRPInstances[v.subject.Name].Spec.VirtualRouterID
	name, found := lookUp(s.VRRPInstances, v.subject.Name, func(i spec.VRRPInstance, named bool) bool {
		// The name is not enough, because two pairs of directors may each have an instance of that name.
		sameInstance := named && i.VirtualRouterID == id
		return sameInstance || v.sharesAddress(i.VIPs())
	})

	i := s.VRRPInstances[name]
	m := member{position: instancePosition(name, i.Status), path: i.Status.Path, scripts: slices.Sorted(maps.Keys(i.Spec.TrackScripts))}
	m.name, m.addresses = name, i.Spec.VIPs()
	m.local = cmp.Or(superseded(s, i.Spec), m.local)
	if i.Status.State == spec.InstanceBackup {
		// The address is empty, and stays invalid, before the first advert.
		m.activeRouter, _ = netip.ParseAddr(i.Status.ActiveRouter)
	}

	return m, found
}

// sharesAddress reports whether the VIP has one of some addresses. Link-local ones are not unique, so they do not count.
func (v vip) sharesAddress(addresses []netip.Addr) bool {
	return slices.ContainsFunc(addresses, func(a netip.Addr) bool {
		return !a.IsLinkLocalUnicast() && slices.Contains(v.addresses, a)
	})
}

// lookUp returns the object of a name if it matches, and otherwise the first other one that does.
func lookUp[Spec, State any](all map[string]spec.Object[Spec, State], name string, matches func(_ Spec, named bool) bool) (string, bool) {
	if o, exists := all[name]; exists && matches(o.Spec, true) {
		return name, true
	}

	for _, other := range slices.Sorted(maps.Keys(all)) {
		if matches(all[other].Spec, false) {
			return other, true
		}
	}
	return "", false
}

// service is Yes unless the director's trackers, hooks or firewall prevent it from serving.
func (c position) service() spec.Answer {
	if c.local.Verdict == "" || c.local.Reason == spec.ReasonSystemdBusy {
		return yes()
	}
	return c.local
}

// strongestMembers returns those in the highest role.
func (v vip) strongestMembers() []member {
	best := slices.MaxFunc(v.members, func(a, b member) int { return cmp.Compare(a.role, b.role) })
	return slices.DeleteFunc(slices.Clone(v.members), func(m member) bool { return m.role != best.role })
}

// served returns the worst answer among the holders and their witnesses.
func (v vip) served() spec.Answer {
	strongest := v.strongestMembers()
	best := strongest[0]
	if !best.hasClients() {
		return v.withoutHolder(best)
	}

	// A holder that reaches no host has probably been succeeded, so the failure of its own service proves no outage.
	isIsolated := len(strongest) == 1 && best.network.Reason == spec.ReasonNoNeighbor
	if missing := v.Unreachable(); isIsolated && len(missing) > 0 && best.service().Verdict == spec.VerdictNo {
		return unreachable().On(missing[0])
	}

	answer := yes()
	var holders []string
	for _, m := range strongest {
		answer = answer.And(m.service().On(m.director))
		answer = answer.And(m.reach().On(m.director))
		answer = answer.And(undisputed(v.instanceOf(m), m.addresses...).On(m.director))
		answer = answer.And(witnessed(m.path, m.director))
		answer = answer.And(v.holderScripts(m))
		answer = answer.And(v.holdsAllAddresses(m))
		holders = append(holders, m.director)
	}

	// Only an anycast address may have several holders.
	if len(holders) > 1 && best.carries() && v.subject.Kind == spec.KindVRRPInstance {
		slices.Sort(holders)
		return no(TwoHolders, "it is active on "+spec.FirstFew(holders))
	}
	return answer
}

// withoutHolder judges a VIP that no reachable director holds. It returns No only if no other host may hold it.
func (v vip) withoutHolder(best member) spec.Answer {
	if missing := v.Unreachable(); len(missing) > 0 {
		return unreachable().On(missing[0])
	}

	for _, m := range v.members {
		if m.activeRouter.IsValid() && !v.isDirector(m.activeRouter) {
			return unknown(HeldElsewhere, m.detail+", and the active router is not a known director").On(m.director)
		}
	}

	switch {
	case best.role != ineligible:
		// An election is in progress.
		return unknown(HolderUnknown, best.detail).On(best.director)
	case len(v.Cluster) == 1:
		// A director that this one does not know may have taken over.
		return unknown(HeldElsewhere, best.detail+", and no other director is known").On(best.director)
	}
	return no(NoHolder, best.detail).On(best.director)
}

// isDirector reports whether an advert from an address may come from one of the directors.
func (c Cluster) isDirector(router netip.Addr) bool {
	return slices.ContainsFunc(c.names(), func(d string) bool { return slices.Contains(c[d].Addresses, router) })
}

// redundant returns the best answer among the other directors that should have the VIP, or the zero value without any.
func (v vip) redundant() (best spec.Answer) {
	holder := v.strongestMembers()[0]
	placement := v.Cluster[v.members[0].director].OwnershipOf(v.subject.Kind, v.subject.Name)

	for _, d := range v.names() {
		var answer spec.Answer
		switch i := slices.IndexFunc(v.members, func(m member) bool { return m.director == d }); {
		case d == holder.director:
			continue
		case i >= 0:
			answer = v.wouldSucceed(holder, v.members[i])
		case !placement.BelongsOn(v.Cluster[d]):
			continue
		case v.Cluster[d] == nil:
			answer = unreachable().On(d)
		case v.isMissingFrom(v.Cluster[d], placement):
			answer = no(NotConfigured, "it lacks the "+v.subject.String()).On(d)
		}

		isBetter := best.Verdict == "" || best.IsWorseThan(answer)
		if answer.Verdict != "" && isBetter {
			best = answer
		}
	}

	return best
}

// couldServe judges a director that does not hold the VIP, or is one of several that announce it.
func (v vip) couldServe(m member) spec.Answer {
	if outdated := v.outdated(m.director); outdated != "" {
		return no(Stale, outdated).On(m.director)
	}

	service := m.service().On(m.director)
	switch {
	case m.failedTakeover.Verdict == spec.VerdictNo:
		return m.failedTakeover.On(m.director)
	case service.Reason == Standby:
		// A standby database can be promoted, so the VIP is redundant.
		service.Verdict = spec.VerdictYes
	case service.Verdict != spec.VerdictYes:
		return service
	case m.role == ineligible, m.role == lastResort:
		return no(Ineligible, m.detail).On(m.director)
	case m.waits():
		return unknown(Waiting, m.detail).On(m.director)
	}
	return service.And(m.reception().On(m.director))
}

func (v vip) judge() VIPVerdict {
	verdict := VIPVerdict{Served: v.served(), Redundant: v.redundant(), Path: v.strongestMembers()[0].path}
	verdict.Problems = notServed(v.subject, verdict.Served)
	if w, found := v.multiplePrimaries(); found {
		verdict.Problems = append(verdict.Problems, w)
	}

	switch redundant := verdict.Redundant; {
	case redundant.Verdict == "":
		// Only one director should have the VIP.
	case verdict.Served.Verdict != spec.VerdictYes:
		verdict.Redundant = verdict.Served
	case redundant.Verdict == spec.VerdictNo, redundant.Reason == NotForwarded, v.isHeldBack(redundant), v.doubtsBackup(redundant):
		verdict.Problems = append(verdict.Problems, notRedundant(v.subject, redundant))
	case redundant.Reason == TrackerUnproven:
		verdict.Advice = spec.Warnings{{
			Code:    spec.WarningNotRedundant,
			Object:  v.subject,
			Message: "it may not be redundant: " + redundant.String(),
			Fix:     "set proves_service on the tracker: true if that director cannot serve now, or false if the tracker only selects a role",
		}}
	}

	v.reviewFences(&verdict)

	// Without a working writer, there is nothing to replicate.
	if verdict.Served.Verdict == spec.VerdictYes {
		v.reviewReplicas(&verdict)
	}

	// As for a service, a difference is reported only if there is no other problem.
	if w, found := v.missingParts(); found && verdict.Problems == nil {
		verdict.Problems = spec.Warnings{w}
	}
	return verdict
}
