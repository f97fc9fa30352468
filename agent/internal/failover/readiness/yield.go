package readiness

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// move is a holder's decision to yield.
type move struct {
	// reason is "" if the holder keeps its VIPs.
	reason string
	// wait is how much longer the reason has to last.
	wait time.Duration
	// urgent skips the transfer of the newest connections. outdated means that the holder has missed a change.
	urgent, outdated bool
	// harm is set if one of the yieldFacts is the reason.
	harm harm
}

// isDue reports whether the holder should yield now.
func (m move) isDue() bool { return m.reason != "" && m.wait <= 0 }

// yield returns why this director should give up an object's VIPs. sinceElection is the time since its last election.
func (f facts) yield(object spec.Subject, sinceElection time.Duration) move {
	r := f.rank(object)
	own, _ := r.own()
	if !own.active || own.Spec.Priority == spec.OwnerPriority {
		return move{}
	}

	var failing time.Duration
	if f.isFailing(own, r.vips) {
		failing = f.lasted(condition{candidate: object})
	}

	if m, found := f.deficitMove(object, r); found {
		return m
	}

	m := move{outdated: own.Outdated != ""}
	for _, successor := range r.others(own.isDemotedBy) {
		// Adverts decide a split brain, and a backup that is waiting would not take over.
		if successor.Status.State == spec.InstanceActive || successor.Status.Reason != "" {
			continue
		}
		if successor.hazard(own.member) != "" {
			continue
		}

		if reason, settle := r.outage(own, successor); reason != "" {
			m.reason = outageReason(successor, reason)
			m.wait = settle - failing
			m.urgent = true
			return m
		}

		// The remaining reasons are not urgent, so the move must cost no traffic.
		if successor.canTakeOver(own).Verdict != serving.Yes || f.unsyncedPeers() != "" {
			continue
		}

		if service := own.excludedUnlike(successor); service != "" && object.Kind == spec.KindVRRPInstance {
			m.reason = fmt.Sprintf("virtual server %s is placed on director %s, and not on this one", service, successor.name)
			m.wait = fillPause - f.lasted(condition{object, successor.name})
			return m
		}

		// With preempt = false, an outdated holder yields only right after an election.
		mayMove := successor.Spec.Preempt || sinceElection < electionWindow || object.Kind == spec.KindAnycastAddress
		if m.outdated && successor.Outdated == "" && mayMove {
			m.reason = own.Outdated
			m.wait = max(fillPause, successor.Spec.PreemptDelay.Std()) - f.lasted(condition{object, successor.name})
			return m
		}
	}

	return m
}

func outageReason(successor standing, failure string) string {
	return fmt.Sprintf("director %s can serve, and this one cannot: %s", successor.name, failure)
}

// isFailing reports whether this director may be failing where another one is not. A failure counts even while the others
// cannot be read, so that the winner of a split brain yields immediately.
func (f facts) isFailing(own standing, vips []netip.Addr) bool {
	if len(own.Services) > 0 || own.failsAgain() {
		return true
	}
	return len(f.others.Unreachable()) > 0 && slices.ContainsFunc(vips, serving.Troubled(f.own))
}

// outage returns what a successor would restore without losing anything, and how long that has to be true. Trackers are left
// to their weights and to deficitMove, and a service that an apply has not added here yet is not an outage.
func (r ranking) outage(own, successor standing) (reason string, settle time.Duration) {
	if serving.Lost(own.director, successor.director, r.vips) != "" {
		return "", 0
	}

	// The successor must have passed a check, because a server without one proves nothing.
	if service, settle := r.rescue(successor, own); service != "" && serving.Proven(successor.director, service) {
		return own.Services[service].Detail, settle
	}

	// If a backup holds the VIP, the VIP is moving from another instance, through which that director still serves it.
	successorHasVIP := func(vip netip.Addr) bool { return serving.Holds(successor.director, vip) }
	if successor.Status.State == spec.InstanceBackup && slices.ContainsFunc(r.vips, successorHasVIP) {
		for _, name := range slices.Sorted(maps.Keys(own.Services)) {
			if lack := own.Services[name]; lack.Reason == serving.NotConfigured || lack.Reason == serving.NoServers {
				return lack.Detail, 0
			}
		}
	}

	// The holder was only a last resort.
	if own.failsAgain() && r.obstacleToRelief(own, successor) == "" {
		return own.Status.Path.Detail, 0
	}

	// The holder's firewall drops the clients of its own programs.
	if local := own.Services[serving.OwnService]; local.Reason == serving.NotForwarded {
		return local.Detail, fillPause
	}
	return "", 0
}
