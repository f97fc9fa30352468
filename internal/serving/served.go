package serving

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// served implements Cluster.Served.
func (j *judge) served(name string) spec.Answer {
	c := j.Cluster
	v, having := j.find(name)
	best, strongest := j.strongest(v)

	// A firewall mark may match any VIP, so the roles show where its traffic arrives only if it follows an instance.
	tiedToVIP := v.Address.IsValid() || v.Follow != ""
	located := tiedToVIP && best.role != unmanaged
	if len(having) > 0 && located && best.hasClients() {
		return j.servedBy(strongest, name)
	}

	carrying := slices.DeleteFunc(slices.Clone(having), func(d string) bool { return !j.carries(c[d], name) })
	if len(carrying) > 0 {
		return j.unanimous(carrying, name)
	}

	// No reachable director is known to have the traffic.
	if missing := c.Unreachable(); len(missing) > 0 {
		return unreachable().On(missing[0])
	}
	if len(having) == 0 {
		return no(NotConfigured, "no director has the virtual server")
	}
	if !located {
		return j.servedUnmanaged(v, name, having)
	}

	switch answer := j.unanimous(having, name); {
	case best.role == backup && c.followsForeignRouter(v):
		return unknown(HeldElsewhere, best.detail+", and the active router is not a known director").On(strongest[0])
	case best.role != ineligible:
		// An election is in progress.
		return unknown(HolderUnknown, best.detail).On(strongest[0])
	case answer.Verdict == spec.VerdictNo:
		// The service's failure is the likely cause of the fault or the withdrawal.
		return answer
	}
	return no(NoHolder, best.detail).On(strongest[0])
}

// servedBy returns the worst answer among the holders of a service's VIP and their witnesses.
func (j *judge) servedBy(holders []string, name string) spec.Answer {
	answer := yes()
	for _, d := range holders {
		answer = answer.And(j.serves(d, name)).And(j.connected(d, name))
		if len(holders) == 1 {
			answer = answer.And(j.undisputedService(d, name))
		}

		// In a split brain, what seems to intercept the probes is the other active director.
		path := j.servicePath(d, name)
		isOtherHolder := len(holders) > 1 && path.Reason == spec.ReasonIntercepted

		// A warning names the real servers that lose the probes, and the others serve.
		isExplained := j.isReport && path.Reason == spec.ReasonPathLossy && hasUnansweredServers(j.Cluster[d], name)
		if !isOtherHolder && !isExplained {
			answer = answer.And(witnessed(path, d))
		}
	}

	return answer
}

// servedUnmanaged judges a service whose VIP the agents do not manage, by the directors whose hosts have it.
func (j *judge) servedUnmanaged(v spec.VirtualServer, name string, having []string) spec.Answer {
	// A director with another form of the service may manage that one's VIP. It does not hold it now.
	managed := func(d string) bool { return j.manages(j.Cluster[d], j.Cluster[d].VirtualServers[name].Spec.Address) }
	if local := slices.DeleteFunc(j.withAddress(having, name), managed); len(local) > 0 {
		answer := j.unanimous(local, name)

		// A firewall mark may match a managed VIP, and a staged service still runs on its previous VIP.
		staged := !j.Cluster[local[0]].VirtualServers[name].Status.StagedUntil.IsZero()
		mayNeedVRRP := v.FirewallMark != 0 || staged
		if mayNeedVRRP && answer.Verdict == spec.VerdictYes && j.allDeserted(local) {
			return unknown(HolderUnknown, "no router is active for any VRRP instance").On(local[0])
		}
		return answer
	}

	answer := j.unanimous(having, name)
	switch {
	case answer.Verdict == spec.VerdictNo:
		return answer
	case len(j.Cluster) == 1 && !HoldsAny(j.Cluster[having[0]]):
		return unknown(HeldElsewhere, v.Address.String()+" is not on this host, and no other director is known").On(having[0])
	}
	return no(NoHolder, "no director with this virtual server has its VIP "+v.Address.String())
}

func (c Cluster) allDeserted(directors []string) bool {
	for _, d := range directors {
		if !isDeserted(c[d]) {
			return false
		}
	}
	return true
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
			if err != nil || instance.Status.State != spec.InstanceBackup {
				continue
			}

			hasService := name == v.Follow || includes(instance.Spec, v.Address)
			if hasService && !c.isDirector(router) {
				return true
			}
		}
	}
	return false
}

// serves is canServe for a director that receives the traffic now, so that a service on standby does not count.
func (j *judge) serves(director, name string) spec.Answer {
	name = j.nameOn(j.Cluster[director], name)
	answer := j.canServe(j.Cluster[director], name)
	if standby := j.Cluster[director].VirtualServers[name].Status.Standby; standby != "" {
		answer = answer.And(no(NotProgrammed, standby))
	}
	return answer.On(director)
}

// unanimous returns the verdict of canServe if these directors agree on it.
func (j *judge) unanimous(directors []string, name string) spec.Answer {
	worst := j.canServe(j.Cluster[directors[0]], name).On(directors[0])
	agree := true
	for _, d := range directors[1:] {
		answer := j.canServe(j.Cluster[d], name).On(d)
		agree = agree && answer.Verdict == worst.Verdict
		worst = worst.And(answer)
	}

	// The traffic may not arrive at the director that fails.
	if !agree && worst.Verdict == spec.VerdictNo {
		worst.Verdict, worst.Reason = spec.VerdictUnknown, HolderUnknown
	}
	return worst
}
