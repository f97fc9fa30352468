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

// move is a holder's reason to hand over.
type move struct {
	reason string
	// wait is how much longer the reason has to last.
	wait time.Duration
	// urgent skips the handover of the newest connections. outdated means that the holder has missed a change.
	urgent, outdated bool
}

// yield returns why this director should hand over what it holds. sinceElection is the time since its last election.
func (f facts) yield(object spec.Subject, sinceElection time.Duration) move {
	r := f.rank(object)
	own, _ := r.own()
	if !own.holds || own.Spec.Priority == spec.OwnerPriority {
		return move{}
	}
	// The time during which the others cannot be read counts, so that the winner of a split brain hands over immediately.
	var failing time.Duration
	if len(own.Services) > 0 || len(f.others.Unreachable()) > 0 && slices.ContainsFunc(r.vips, serving.Troubled(f.own)) {
		failing = f.lasted(condition{candidate: object})
	}
	m := move{outdated: own.Outdated != ""}
	for _, successor := range r.others(own.isDemotedBy) {
		if successor.Status.State == spec.InstanceActive || successor.Status.Reason != "" {
			continue // adverts decide a split brain, and a backup that waits would not take over
		}
		if reason, settle := r.outage(own, successor); reason != "" {
			m.reason, m.wait, m.urgent = fmt.Sprintf("director %s can serve, and this one cannot: %s", successor.name, reason), settle-failing, true
			return m
		}
		if r.obstacleTo(successor).Verdict != "" || f.unsyncedPeers() != "" {
			continue
		}
		if service := own.excludedUnlike(successor); service != "" && object.Kind == spec.KindVRRPInstance {
			m.reason = fmt.Sprintf("virtual server %s is placed on director %s, and not on this one", service, successor.name)
			m.wait = fillPause - f.lasted(condition{object, successor.name})
			return m
		}
		mayMove := successor.Spec.Preempt || sinceElection < electionWindow || object.Kind == spec.KindAnycastAddress
		if m.outdated && successor.Outdated == "" && mayMove {
			m.reason = own.Outdated
			m.wait = max(fillPause, successor.Spec.PreemptDelay.Std()) - f.lasted(condition{object, successor.name})
			return m
		}
	}
	return m
}

// outage returns what a successor would restore without losing anything, and how long that has to be true. A tracker moves
// a VIP only by its weight, and a service that an apply has not added here yet is not an outage.
func (r ranking) outage(own, successor standing) (reason string, settle time.Duration) {
	if serving.Lost(own.director, successor.director, r.vips) != "" {
		return "", 0
	}
	if service, settle := r.rescue(successor, own); service != "" && serving.Proven(successor.director, service) {
		return own.Services[service].Detail, settle
	}
	if successor.Status.State == spec.InstanceBackup && slices.ContainsFunc(r.vips, func(vip netip.Addr) bool { return serving.Holds(successor.director, vip) }) {
		// The VIP is moving from another instance, through which the successor still serves it.
		for _, name := range slices.Sorted(maps.Keys(own.Services)) {
			if lack := own.Services[name]; lack.Reason == serving.NotConfigured || lack.Reason == serving.NoServers {
				return lack.Detail, 0
			}
		}
	}
	if local := own.Services[serving.OwnService]; local.Reason == serving.NotForwarded {
		return local.Detail, fillPause
	}
	return "", 0
}
