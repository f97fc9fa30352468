package serving

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// redundant implements Cluster.Redundant. It returns the best answer among the other directors.
func (j *judge) redundant(name string) Answer {
	if served := j.served(name); served.Verdict != Yes {
		return served
	}

	v, first := j.reference(name)
	answer := no(NoStandby, "no other director has the virtual server")
	for _, d := range j.names() {
		_, has := j.Cluster[d].Service(name)
		knownToLack := j.Cluster[d] != nil && !has
		if d == first || knownToLack {
			continue
		}

		ready := j.ready(d, v)
		if difference := j.difference(name, first, d); difference != "" && ready.Verdict == Yes {
			ready = no(j.differenceReason(name, first, d), difference).on(d)
		}
		if ready.Verdict == Yes {
			return ready
		}

		isFirstStandby := answer.Reason == NoStandby
		if isFirstStandby || ready.severity() < answer.severity() {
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

	for _, d := range having {
		if slices.Contains(strongest, d) {
			return v, d
		}
	}
	return v, having[0]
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
