package rules

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Lag has why databases lack the holder's earlier writes, by instance and director.
type Lag map[string]map[string]string

// MayApply reports whether a change may move a VIP to a director, by tripping a tracker on each of its holders.
func MayApply(cluster serving.Cluster, director string, vip netip.Addr, lag Lag) bool {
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
			c := Case{Cause: Apply, Holder: holders[0], Candidate: candidate, Lagging: lag[name][director], ready: ready}
			intercepts := func(other Standing) bool { return c.isInterceptedBy(other, lag[name][other.Name]) }
			return Decide(c).Outcome == Move && len(r.Others(intercepts)) == 0
		}
	}

	// With anycast, or without another holder, there is no election to decide.
	return ready.Verdict == spec.VerdictYes
}

// isInterceptedBy reports whether the priorities would elect another backup than the candidate, which lacks a service or
// replication. The election passes over only a backup that is worse by yield_on.
func (c Case) isInterceptedBy(other Standing, lagging string) bool {
	wouldWin := other.eligible && !other.Active && other.Status.EffectivePriority >= c.Candidate.Status.EffectivePriority
	other.Outdated = "" // the apply updates it

	c.Cause, c.Candidate, c.Lagging = Failover, other, lagging
	return wouldWin && Decide(c).Rule == spec.RuleBehind
}
