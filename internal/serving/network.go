package serving

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// MayBeCutOff reports whether an instance has a problem with its networks that another director may not have.
func MayBeCutOff(s spec.VRRPInstanceState) bool {
	return s.Network.Reason != "" && s.Network.Reason != spec.ReasonRouterDown
}

// IsCutOff reports whether the network is known to keep clients from a director. Silence alone does not show that, because a
// partner that is down may be its only known neighbor.
func IsCutOff(n spec.NetworkState) bool {
	lostEveryNeighbor := n.Reason == spec.ReasonNoNeighbor && n.NoRouter
	return n.Reason == spec.ReasonCutOff || lostEveryNeighbor
}

// NetworkDeficit returns why an instance may reach its clients worse than that of another director, or "". proven means that
// the other director has reached a router that this one has lost.
func NetworkDeficit(own, other spec.VRRPInstanceState, otherDirector string) (detail string, proven bool) {
	if own.Network.Reason == spec.ReasonCutOff {
		return own.Network.Detail, own.Network.IsReachedBy(otherDirector)
	}

	// A mere doubt does not count against a director if the other one is in doubt too, or worse.
	if !MayBeCutOff(own) || MayBeCutOff(other) {
		return "", false
	}
	return own.Network.Detail, false
}

// localAnswer returns what keeps a director from serving the VIPs of an instance, apart from its virtual servers.
func localAnswer(s spec.VRRPInstanceState) spec.Answer {
	if s.Network.Reason == spec.ReasonCutOff {
		return spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonCutOff, Detail: s.Network.Detail}
	}
	return s.LocalService
}

// connected returns Yes, unless a director is cut off from the network of a virtual server's VIP.
func (j *judge) connected(director, name string) spec.Answer {
	s := j.Cluster[director]
	service, exists := s.VirtualServers[j.nameOn(s, name)]
	tiedToVIP := service.Spec.Address.IsValid() || service.Spec.Follow != ""
	if !exists || !tiedToVIP {
		return yes()
	}

	c := j.positionFor(s, service.Spec)
	if local := c.service(); local.Reason == CutOff {
		return local.On(director)
	}
	return c.reach().On(director)
}

// reach is never No, because the clients may not depend on a neighbor that no director is known to reach. Its reason reports
// that the holder has lost one. Without any router, only the clients on its own network can still be served.
func (c position) reach() spec.Answer {
	n := c.network
	switch n.Reason {
	case spec.ReasonRouterLost, spec.ReasonRouterDown, spec.ReasonNoNeighbor:
		if n.NoRouter {
			return unknown(spec.Reason(n.Reason), n.Detail)
		}
		return spec.Answer{Verdict: spec.VerdictYes, Reason: spec.Reason(n.Reason), Detail: n.Detail}
	case "", spec.ReasonChecksPending:
		if n.NoRouter {
			return unknown(RouterUnconfirmed, n.Detail)
		}

		// A detail without a reason is no failure, but missing evidence.
		if n.Reason == "" && n.Detail != "" {
			return spec.Answer{Verdict: spec.VerdictYes, Reason: RouterUnconfirmed, Detail: n.Detail}
		}
	}
	return yes()
}
