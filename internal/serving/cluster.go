package serving

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Cluster has the snapshots of directors by name. An unreachable director has a nil snapshot.
type Cluster map[string]*spec.Snapshot

// Served reports whether a director holds or announces the VIP of a service, and every such director can serve it.
// A last-resort announcement counts only if there is no better one. An unreachable director matters only if no other
// has the VIP.
//
// If the snapshots do not show where the traffic arrives, as with a firewall mark or a VIP that other software manages,
// the verdict is the one that all candidates share, and otherwise Unknown.
func (c Cluster) Served(name string) Answer {
	v, having := c.find(name)
	best, strongest := c.strongest(v)
	located := best.role != unmanaged && (v.Address.IsValid() || v.Follow != "")
	if len(having) > 0 && located && best.carries() {
		answer := yes()
		for _, d := range strongest {
			answer = answer.and(c.serves(d, name))
		}
		return answer
	}
	if carrying := slices.DeleteFunc(slices.Clone(having), func(d string) bool { return !Carries(c[d], name) }); len(carrying) > 0 {
		return c.unanimous(carrying, name)
	}
	for _, d := range c.names() {
		if c[d] == nil {
			return unreachable().on(d)
		}
	}
	if len(having) == 0 {
		return no(NotConfigured, "no director has the virtual server")
	}
	answer := c.unanimous(having, name)
	switch {
	case !located:
		return answer
	case best.role != ineligible: // an election is under way, or a router outside the cluster is active
		return unknown(HolderUnknown, best.detail).on(strongest[0])
	case answer.Verdict == No: // the likely cause of the fault or the withdrawal
		return answer
	}
	return no(NoHolder, best.detail).on(strongest[0])
}

// Ready reports whether a director could take the traffic of a VIP without loss: it is eligible and current, its
// first health checks have finished, and it can serve every service on the VIP that a present holder serves. With VRRP,
// snapshots do not show the progress of connection sync.
func (c Cluster) Ready(director string, vip netip.Addr) Answer {
	return c.ready(director, spec.VirtualServer{Address: vip})
}

// Redundant reports whether a service is served, and a second director is ready for it.
func (c Cluster) Redundant(name string) Answer {
	if served := c.Served(name); served.Verdict != Yes {
		return served
	}
	v, having := c.find(name)
	_, strongest := c.strongest(v)
	first := having[max(0, slices.IndexFunc(having, func(d string) bool { return slices.Contains(strongest, d) }))]
	answer := no(NoStandby, "no other director has the virtual server")
	for _, d := range c.names() {
		if d == first || c[d] != nil && !slices.Contains(having, d) {
			continue
		}
		switch ready := c.ready(d, v); {
		case ready.Verdict == Yes:
			return ready
		case answer.Reason == NoStandby, answer.Verdict == No && ready.Verdict == Unknown:
			answer = ready
		}
	}
	return answer
}

// ready is Ready for the traffic of v, and of the services that move with it.
func (c Cluster) ready(director string, v spec.VirtualServer) Answer {
	s := c[director]
	if s == nil {
		return unreachable().on(director)
	}
	best, holders := c.strongest(v)
	answer := c.current(director)
	for _, name := range c.movingWith(v) {
		needed := (best.carries() || best.role == unmanaged) &&
			slices.ContainsFunc(holders, func(d string) bool { return c.serves(d, name).Verdict == Yes })
		if can := CanServe(s, name); needed && can.Verdict != Yes && can.Reason != ChecksPaused {
			can.Detail = "virtual server " + name + ": " + can.Detail
			answer = answer.and(can)
		} else if poolOf(s.VirtualServers[name]).absent > 0 {
			answer = answer.and(unknown(ChecksPending, "the first health checks of virtual server "+name+" have not finished"))
		}
	}
	switch own := claimFor(s, v); {
	case own.role == unmanaged && best.role != unmanaged:
		answer = no(NotConfigured, "no VRRP instance or anycast address has the VIP")
	case own.role == ineligible, own.role == lastResort:
		answer = answer.and(no(Ineligible, own.detail))
	case own.role == waiting:
		answer = answer.and(unknown(Waiting, own.detail))
	}
	return answer.on(director)
}

// movingWith returns the services that have the VIP or the firewall mark of v, or follow the VIP's instance.
func (c Cluster) movingWith(v spec.VirtualServer) []string {
	names := map[string]bool{}
	for _, s := range c {
		if s == nil {
			continue
		}
		for name, service := range s.VirtualServers {
			other := service.Spec
			if other.Address == v.Address && other.FirewallMark == v.FirewallMark && other.Family == v.Family ||
				other.Follow != "" && includes(s.VRRPInstances[other.Follow].Spec, v.Address) {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// serves is CanServe for a director that receives the traffic now, so that a service on standby does not count.
func (c Cluster) serves(director, name string) Answer {
	answer := CanServe(c[director], name)
	if standby := c[director].VirtualServers[name].Status.Standby; standby != "" {
		answer = answer.and(no(NotProgrammed, standby))
	}
	return answer.on(director)
}

// unanimous returns the verdict of CanServe if these directors agree on it.
func (c Cluster) unanimous(directors []string, name string) Answer {
	worst, agree := CanServe(c[directors[0]], name).on(directors[0]), true
	for _, d := range directors[1:] {
		answer := CanServe(c[d], name).on(d)
		agree = agree && answer.Verdict == worst.Verdict
		worst = worst.and(answer)
	}
	if !agree && worst.Verdict == No {
		worst.Verdict, worst.Reason = Unknown, HolderUnknown
	}
	return worst
}

// find returns the directors that have a service, and its spec. During a rollout the specs differ, and that of a
// director with traffic counts.
func (c Cluster) find(name string) (v spec.VirtualServer, having []string) {
	for _, d := range c.names() {
		if c[d] == nil {
			continue
		}
		if service, ok := c[d].VirtualServers[name]; ok {
			if having == nil || Carries(c[d], name) {
				v = service.Spec
			}
			having = append(having, d)
		}
	}
	return v, having
}

// strongest returns the strongest claim on the traffic of a service, and the reachable directors in that role.
func (c Cluster) strongest(v spec.VirtualServer) (best claim, directors []string) {
	for _, d := range c.names() {
		switch own := claimFor(c[d], v); {
		case c[d] == nil:
		case own.role > best.role:
			best, directors = own, []string{d}
		case own.role == best.role:
			directors = append(directors, d)
		}
	}
	return best, directors
}

func (c Cluster) names() []string { return slices.Sorted(maps.Keys(c)) }
