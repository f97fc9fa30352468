package serving

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// redundant implements Cluster.Redundant. It returns the best answer among the other directors.
func (j *judge) redundant(name string) spec.Answer {
	if served := j.served(name); served.Verdict != spec.VerdictYes {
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

		ready := j.standsBy(d, v)
		if difference := j.difference(name, first, d); difference != "" && ready.Verdict == spec.VerdictYes {
			ready = no(j.differenceReason(name, first, d), difference).On(d)
		}
		if ready.Verdict == spec.VerdictYes {
			return ready
		}

		isFirstStandby := answer.Reason == NoStandby
		if isFirstStandby || answer.IsWorseThan(ready) {
			answer = ready
		}
	}

	return answer
}

// reference returns an existing service, and the director to compare the others with: one that has its traffic, if possible.
func (j *judge) reference(name string) (spec.VirtualServer, string) {
	v, having := j.find(name)
	_, strongest := j.strongest(v)
	if local := j.withAddress(having, name); len(local) > 0 {
		having = local
	}

	for _, d := range having {
		if slices.Contains(strongest, d) {
			return v, d
		}
	}
	return v, having[0]
}

// standsBy reports whether a director provides redundancy for the traffic of v, and of the services that move with it.
// Unlike Ready, it permits no move. It therefore accepts intended differences, and also judges VIPs that no agent manages.
func (j *judge) standsBy(director string, v spec.VirtualServer) spec.Answer {
	s := j.Cluster[director]
	if s == nil {
		return unreachable().On(director)
	}

	key := readinessKey{keyOf(v), director, v.Follow}
	if answer, known := j.readiness[key]; known {
		return answer
	}

	own := j.positionFor(s, v)
	best, holders := j.strongest(v)
	if own.role == unmanaged && best.role != unmanaged {
		return lacksVIP().On(director)
	}

	// Any director may have the traffic of an unmanaged VIP.
	if !best.carries() && best.role != unmanaged {
		holders = nil
	}

	answer := j.current(director)
	for _, name := range j.movingWith(v) {
		answer = answer.And(j.standsByFor(director, name, holders))
	}
	answer = answer.And(own.eligibility()).And(own.reception()).On(director)

	j.readiness[key] = answer
	return answer
}

// standsByFor is standsBy for one service. The director needs it only if a holder serves it now, and it is intended for both.
func (j *judge) standsByFor(director, service string, holders []string) spec.Answer {
	for _, holder := range holders {
		why, lacks := j.lacks(director, holder, service)
		if lacks && j.serves(holder, service).Verdict == spec.VerdictYes && j.isIntendedFor(service, holder, director) {
			return why
		}
	}

	if poolOf(j.Cluster[director].VirtualServers[service]).absent > 0 {
		return unknown(ChecksPending, "the first health checks of virtual server "+service+" have not finished")
	}
	return yes()
}
