package serving

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// judge answers any number of questions about one set of snapshots, and shares the work between the services of a VIP.
type judge struct {
	Cluster
	canServe func(s *spec.Snapshot, name string) Answer
	// excuses makes a director ready without the services that the configuration keeps off it.
	excuses bool
	// byVIP is built on first use.
	byVIP     map[vipKey][]string
	readiness map[readinessKey]Answer
	// byEndpoint is the cache of nameOn.
	byEndpoint map[*spec.Snapshot]map[string]string
}

// vipKey identifies the traffic that moves between directors as a whole.
type vipKey struct {
	address netip.Addr
	mark    int64
	family  spec.Family
}

func keyOf(v spec.VirtualServer) vipKey { return vipKey{v.Address, v.FirewallMark, v.Family} }

type readinessKey struct {
	vipKey
	director, follow string
}

func (c Cluster) judge(canServe func(*spec.Snapshot, string) Answer) *judge {
	j := &judge{Cluster: c, readiness: map[readinessKey]Answer{}, byEndpoint: map[*spec.Snapshot]map[string]string{}}
	j.canServe = func(s *spec.Snapshot, name string) Answer { return canServe(s, j.nameOn(s, name)) }
	return j
}

// standbyJudge is the judge for redundancy, where an intended difference is not a fault. A takeover must not lose even those
// services.
func (c Cluster) standbyJudge(canServe func(*spec.Snapshot, string) Answer) *judge {
	j := c.judge(canServe)
	j.excuses = true
	return j
}

func (j *judge) served(name string) Answer {
	c := j.Cluster
	v, having := c.find(name)
	best, strongest := c.strongest(v)
	located := best.role != unmanaged && (v.Address.IsValid() || v.Follow != "")
	if len(having) > 0 && located && best.carries() {
		answer := yes()
		for _, d := range strongest {
			answer = answer.and(j.serves(d, name))
			// In a split brain, what seems to intercept the probes is the other active director.
			if path := j.servicePath(d, name); len(strongest) == 1 || path.Reason != spec.ReasonIntercepted {
				answer = answer.and(witnessed(path, d))
			}
		}
		return answer
	}
	if carrying := slices.DeleteFunc(slices.Clone(having), func(d string) bool { return !Carries(c[d], name) }); len(carrying) > 0 {
		return j.unanimous(carrying, name)
	}
	if missing := c.Unreachable(); len(missing) > 0 {
		return unreachable().on(missing[0])
	}
	if len(having) == 0 {
		return no(NotConfigured, "no director has the virtual server")
	}
	if !located {
		return j.servedUnmanaged(v, name, having)
	}
	switch answer := j.unanimous(having, name); {
	case best.role == backup && c.followsForeignRouter(v):
		return unknown(HeldElsewhere, best.detail+", and the active router is not a known director").on(strongest[0])
	case best.role != ineligible: // an election is under way
		return unknown(HolderUnknown, best.detail).on(strongest[0])
	case answer.Verdict == No: // the likely cause of the fault or the withdrawal
		return answer
	}
	return no(NoHolder, best.detail).on(strongest[0])
}

// servedUnmanaged judges a service whose VIP the agents do not manage, by the directors whose hosts have it.
func (j *judge) servedUnmanaged(v spec.VirtualServer, name string, having []string) Answer {
	// A director with another form of the service may manage that one's VIP. It does not hold it now.
	managed := func(d string) bool { return Manages(j.Cluster[d], j.Cluster[d].VirtualServers[name].Spec.Address) }
	if local := slices.DeleteFunc(j.withAddress(having, name), managed); len(local) > 0 {
		answer := j.unanimous(local, name)
		staged := !j.Cluster[local[0]].VirtualServers[name].Status.StagedUntil.IsZero() // it still runs on its previous VIP
		if (v.FirewallMark != 0 || staged) && answer.Verdict == Yes && !slices.ContainsFunc(local, func(d string) bool { return !isDeserted(j.Cluster[d]) }) {
			return unknown(HolderUnknown, "no router is active for any VRRP instance").on(local[0])
		}
		return answer
	}
	answer := j.unanimous(having, name)
	switch {
	case answer.Verdict == No:
		return answer
	case len(j.Cluster) == 1 && !HoldsAny(j.Cluster[having[0]]):
		return unknown(HeldElsewhere, v.Address.String()+" is not on this host, and no other director is known").on(having[0])
	}
	return no(NoHolder, "no director with this virtual server has its VIP "+v.Address.String())
}

// isDeserted reports whether a director has VRRP instances, and knows of no router that holds any of its VIPs.
func isDeserted(s *spec.Snapshot) bool {
	for _, v := range s.VRRPInstances {
		if v.Status.State == spec.InstanceBackup && v.Status.ActiveRouter != "" {
			return false
		}
	}
	return len(s.VRRPInstances) > 0 && !HoldsAny(s)
}

// withAddress returns the directors that do not report the VIP of a service as missing.
func (c Cluster) withAddress(directors []string, name string) []string {
	return slices.DeleteFunc(slices.Clone(directors), func(d string) bool { return c[d].VirtualServers[name].Status.AddressMissing })
}

// followsForeignRouter reports whether a backup for the service receives adverts from a router that is not a director.
func (c Cluster) followsForeignRouter(v spec.VirtualServer) bool {
	for _, s := range c {
		for name, instance := range s.VRRPInstances {
			router, err := netip.ParseAddr(instance.Status.ActiveRouter)
			if err == nil && instance.Status.State == spec.InstanceBackup && (name == v.Follow || includes(instance.Spec, v.Address)) &&
				!c.isDirector(router) {
				return true
			}
		}
	}
	return false
}

func (j *judge) redundant(name string) Answer {
	if served := j.served(name); served.Verdict != Yes {
		return served
	}
	v, first := j.reference(name)
	answer := no(NoStandby, "no other director has the virtual server")
	for _, d := range j.names() {
		if _, has := j.Cluster[d].Service(name); d == first || j.Cluster[d] != nil && !has {
			continue
		}
		ready := j.ready(d, v)
		if difference := j.difference(name, first, d); difference != "" && ready.Verdict == Yes {
			ready = no(j.differenceReason(name, first, d), difference).on(d)
		}
		switch {
		case ready.Verdict == Yes:
			return ready
		case answer.Reason == NoStandby, answer.Verdict == No && ready.Verdict == Unknown:
			answer = ready
		}
	}
	return answer
}

// reference returns an existing service, and the director to compare the others with: one that has its traffic, if possible.
func (c Cluster) reference(name string) (spec.VirtualServer, string) {
	v, having := c.find(name)
	_, strongest := c.strongest(v)
	if local := c.withAddress(having, name); len(local) > 0 {
		having = local
	}
	return v, having[max(0, slices.IndexFunc(having, func(d string) bool { return slices.Contains(strongest, d) }))]
}

// ready is Cluster.Ready for the traffic of v, and of the services that move with it.
func (j *judge) ready(director string, v spec.VirtualServer) Answer {
	s, key := j.Cluster[director], readinessKey{keyOf(v), director, v.Follow}
	if s == nil {
		return unreachable().on(director)
	}
	if answer, known := j.readiness[key]; known {
		return answer
	}
	best, holders := j.strongest(v)
	answer := j.current(director)
	for _, name := range j.movingWith(v) {
		needed := (best.carries() || best.role == unmanaged) &&
			slices.ContainsFunc(holders, func(d string) bool {
				return j.serves(d, name).Verdict == Yes && (!j.excuses || j.isIntendedFor(name, d, director))
			})
		if can := j.canServe(s, name); needed && can.Verdict != Yes && can.Reason != ChecksPaused {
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
	case own.local.Verdict == spec.VerdictNo:
		answer = answer.and(own.service())
	case own.role == waiting:
		answer = answer.and(unknown(Waiting, own.detail))
	}
	j.readiness[key] = answer.on(director)
	return j.readiness[key]
}

// movingWith returns the services that have the VIP or the firewall mark of v, or follow the VIP's instance.
func (j *judge) movingWith(v spec.VirtualServer) []string {
	if j.byVIP == nil {
		j.byVIP = map[vipKey][]string{}
		for _, s := range j.Cluster {
			if s != nil {
				j.index(s)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(j.byVIP[keyOf(v)])))
}

func (j *judge) index(s *spec.Snapshot) {
	for name, service := range s.VirtualServers {
		keys, followed := []vipKey{keyOf(service.Spec)}, s.VRRPInstances[service.Spec.Follow].Spec
		for _, vip := range followed.VIPs() {
			keys = append(keys, vipKey{address: vip})
		}
		if previous, err := netip.ParseAddr(service.Status.StagedAddress); err == nil {
			keys = append(keys, vipKey{address: previous}) // clients still use it
		}
		for _, key := range keys {
			j.byVIP[key] = append(j.byVIP[key], name)
		}
	}
}

// serves is canServe for a director that receives the traffic now, so that a service on standby does not count.
func (j *judge) serves(director, name string) Answer {
	name = j.nameOn(j.Cluster[director], name)
	answer := j.canServe(j.Cluster[director], name)
	if standby := j.Cluster[director].VirtualServers[name].Status.Standby; standby != "" {
		answer = answer.and(no(NotProgrammed, standby))
	}
	return answer.on(director)
}

// unanimous returns the verdict of canServe if these directors agree on it.
func (j *judge) unanimous(directors []string, name string) Answer {
	worst, agree := j.canServe(j.Cluster[directors[0]], name).on(directors[0]), true
	for _, d := range directors[1:] {
		answer := j.canServe(j.Cluster[d], name).on(d)
		agree = agree && answer.Verdict == worst.Verdict
		worst = worst.and(answer)
	}
	if !agree && worst.Verdict == No {
		worst.Verdict, worst.Reason = Unknown, HolderUnknown
	}
	return worst
}
