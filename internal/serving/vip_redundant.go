package serving

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what a healthy backup needs besides its health: the holder's VIPs, and a rule that moves them.

const fixNoFailover = `set yield_on = ["service"], or proves_service = false on a tracker that only expresses a preference`

// isMissingFrom reports whether a reachable director should have the VIP, which it lacks.
func (v vip) isMissingFrom(s *spec.Snapshot, placement spec.OwnershipReport) bool {
	switch {
	case placement.Directors != "":
		// A reinstalled director does not know its name, but it is not needed if all named directors are accounted for.
		return len(strings.Split(placement.Directors, ",")) > len(v.members)
	case placement.Owner != "":
		// Terraform records no names for an object on all directors.
		return true
	}

	// An API client records no placement, so only a director without any configuration is suspect.
	return len(s.VRRPInstances)+len(s.AnycastAddresses)+len(s.VirtualServers)+len(s.Partners) == 0
}

// wouldSucceed reports whether another director would take over and serve if the holder, or its service, died now.
func (v vip) wouldSucceed(holder, m member) spec.Answer {
	if v.instanceOf(m).Status.ShuttingDown {
		return no(Waiting, "its host is shutting down").On(m.director)
	}

	answer := v.couldServe(m).And(v.hasAddressesOf(holder, m))
	answer = answer.And(Replicates(v.Cluster[m.director], v.Cluster[holder.director], v.instanceOf(m).Spec).On(m.director))

	// The priority of a standby changes with its promotion, so the present one proves nothing.
	if answer.Verdict != spec.VerdictYes || answer.Reason == Standby {
		return answer
	}
	return answer.And(v.followsService(holder, m)).And(v.backupScripts(m))
}

func (v vip) hasAddressesOf(holder, m member) spec.Answer {
	for _, address := range holder.addresses {
		if !slices.Contains(m.addresses, address) && !Manages(v.Cluster[m.director], address) {
			return no(NotConfigured, "it lacks the VIP "+address.String()).On(m.director)
		}
	}
	return yes()
}

// followsService reports whether the failure of the holder's service would move the VIPs to a backup.
func (v vip) followsService(holder, m member) spec.Answer {
	active, standby := v.instanceOf(holder), v.instanceOf(m)
	group := RunningGroup(v.Cluster[holder.director], active)
	loss, staysActive := priorityAtStake(v.Cluster[holder.director], group)
	yields := func(i spec.VRRPInstance) bool { return i.YieldsOn(spec.YieldOnService) }

	switch {
	case !staysActive:
		return yes()
	case slices.ContainsFunc(group, yields):
		return yes()
	}

	const stays = "it would keep the VIPs if its service failed, because "
	preempts := func(i spec.VRRPInstance) bool { return i.Preempt }
	if !slices.ContainsFunc(SyncGroup(v.Cluster[m.director], standby.Spec), preempts) {
		return no(NoFailover, stays+"a weight has no effect with preempt = false").On(holder.director)
	}

	// A backup preempts only a lower priority, so a tie moves nothing.
	failing, rival := EffectivePriority(active.Status.EffectivePriority, -loss), standby.Status.EffectivePriority
	if failing >= rival {
		detail := fmt.Sprintf("%sits priority would be %d, and that of %s is %d", stays, failing, m.director, rival)
		return no(NoFailover, detail).On(holder.director)
	}
	return yes()
}

// priorityAtStake returns the most priority that the failure of its service can cost a sync group. staysActive is false if
// no check script proves the service, or if that failure puts the instance in fault.
func priorityAtStake(s *spec.Snapshot, group []spec.VRRPInstance) (loss int, staysActive bool) {
	for _, v := range group {
		sum := 0
		for name, t := range v.TrackScripts {
			// A command may test the service too, unless it is declared not to.
			proves := t.Proves(s.CheckScripts[name].Spec)
			mayProve := t.ProvesService == nil && !t.Inverse
			if !proves && !mayProve {
				continue
			}
			if t.Weight == 0 {
				return 0, false
			}

			sum += max(t.Weight, -t.Weight)
			staysActive = staysActive || proves
		}

		// A sync group has the lowest priority of its members.
		loss = max(loss, sum)
	}
	return loss, staysActive
}

// instanceOf returns a member's VRRP instance, or the zero value for an anycast address.
func (v vip) instanceOf(m member) (none spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]) {
	if v.subject.Kind != spec.KindVRRPInstance {
		return none
	}
	return v.Cluster[m.director].VRRPInstances[m.name]
}

// isHeldBack reports whether the best other director cannot take over yet, as after its boot.
func (v vip) isHeldBack(redundant spec.Answer) bool {
	if redundant.Reason != Waiting {
		return redundant.Reason == ChecksPending
	}

	// A backup that only declines to preempt still succeeds a holder that dies.
	return !slices.ContainsFunc(v.members, func(m member) bool {
		status := v.instanceOf(m).Status
		return status.WaitsOnlyToPreempt() || status.Failover
	})
}
