package rules

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// MayApply reports whether a change may move a VIP to a director, by tripping a tracker on each of its holders.
func MayApply(cluster serving.Cluster, director string, vip netip.Addr) bool {
	ready := cluster.Ready(director, vip)
	if cluster[director] == nil {
		return false
	}

	for name, instance := range cluster[director].VRRPInstances {
		// Unrelated instances may have the same link-local address.
		hasVIP := slices.Contains(instance.Spec.VIPs(), vip) && !vip.IsLinkLocalUnicast()
		if !hasVIP {
			continue
		}

		r := Rank(cluster, director, spec.KindVRRPInstance.Named(name), cluster.Shortfalls())
		candidate, _ := r.Own()
		if holders := r.Holders(); len(holders) > 0 && !candidate.Active {
			c := Case{Cause: Apply, Holder: holders[0], Candidate: candidate, ready: ready}
			return Decide(c).Outcome == Move && len(r.Others(c.isInterceptedBy)) == 0
		}
	}

	// With anycast, or without another holder, there is no election to decide.
	return ready.Verdict == serving.Yes
}

// isInterceptedBy reports whether the priorities would elect another backup than the candidate, which lacks a service or
// replication. The election passes over only a backup that is worse by yield_on.
func (c Case) isInterceptedBy(other Standing) bool {
	wouldWin := other.eligible && !other.Active && other.Status.EffectivePriority >= c.Candidate.Status.EffectivePriority
	other.Outdated = "" // the apply updates it

	c.Cause, c.Candidate = Failover, other
	return wouldWin && Decide(c).Rule == spec.RuleBehind
}
