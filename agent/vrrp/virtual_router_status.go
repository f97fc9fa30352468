package vrrp

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// publishStep publishes the state after an event, with the events and log lines that belong to the change.
func (r *virtualRouter) publishStep(l *eventLoop, now time.Duration, ev election.Event) {
	r.following.Store(r.machine.Following())
	r.notePreemption(now)
	r.noteSuccession()

	before := r.state.Load()
	from, changed := r.updateState()
	after := r.state.Load()
	r.noteRecall(before, after)
	r.unplannedMoves.observe(before, after, r.lastPeer.isSilent(now))
	if after.State == spec.InstanceActive {
		r.noteElection(now, ev, changed)
	}
	if after.State == spec.InstanceActive && after.EffectivePriority != before.EffectivePriority {
		r.onPriority()
	}

	if after.Failover && !before.Failover {
		l.log(r.failoverEntry(spec.EventFailoverBegun))
	}
	switch {
	case before.UncheckedFrom != "" && after.UncheckedFrom == "":
		l.log(r.uncheckedEnded(before.UncheckedFrom))
	case changed:
		l.log(logEntry{transition: true, events: []spec.Event{r.stateChanged(from)}})
	}
	splitBrainEnded := r.rivalry.step(now, ev, after.State, r.machine.Parameters().Interval, r.hookTimeout)
	if splitBrainEnded {
		l.log(r.rivalryEnded())
	}
	if before.Failover && !after.Failover {
		l.log(r.failoverEntry(spec.EventFailoverEnded))
	}
}

// updateState publishes the state for other goroutines. It allocates only if something changed.
func (r *virtualRouter) updateState() (from spec.InstanceState, changed bool) {
	next := spec.VRRPInstanceState{
		State:             r.machine.State(),
		EffectivePriority: int(r.machine.Parameters().Priority),
		Failover:          r.machine.FailedOver(),
		Reason:            r.stateReason(),
		Wait:              r.backupWait(),
	}

	// A router that yields has a reason, and is not expected to serve meanwhile.
	next.Resigning = r.awaitsSuccessor() && next.Reason == ""

	switch {
	case r.group == "":
	case r.groupSize > 1:
		next.SyncGroup = spec.SyncGroupComplete
	default:
		next.SyncGroup = spec.SyncGroupIncomplete
	}
	if a := r.machine.ActiveRouter(); a.IsValid() {
		next.ActiveRouter = r.activeRouterName(a)
	}

	old := r.state.Load()
	if old != nil {
		next.Since = old.Since
		next.UncheckedFrom = r.uncheckedFrom(old)
		if *old == next {
			return old.State, false
		}
		from = old.State
	}

	changed = old == nil || old.State != next.State
	if changed {
		next.Since = time.Now().Round(0)
	}

	shown := next // a copy, so that next itself does not escape to the heap for every advert
	r.state.Store(&shown)
	return from, changed
}

// stateReason returns why the router is not active, or "" if there is nothing to explain.
func (r *virtualRouter) stateReason() string {
	switch r.machine.State() {
	case spec.InstanceFault:
		return r.fault
	case spec.InstanceBackup:
		if reason := cmp.Or(r.hold, r.unready); reason != "" {
			return reason
		}
		if r.machine.Unheard() {
			return awaitsForwardingReason
		}
	case spec.InstanceInitialize:
		if r.machine.FailingOver() {
			return r.resigning
		}
	}
	return ""
}

// backupWait classifies the stateReason of a backup.
func (r *virtualRouter) backupWait() spec.BackupWait {
	switch {
	case r.machine.State() != spec.InstanceBackup, r.stateReason() == "":
		return ""
	case r.hold == "" && r.unready != "":
		return spec.WaitsToPreempt
	}
	return spec.WaitsToTakeOver
}

// activeRouterName formats an address, but not again for every advert.
func (r *virtualRouter) activeRouterName(a netip.Addr) string {
	if old := r.state.Load(); old != nil && old.ActiveRouter != "" {
		if same, err := netip.ParseAddr(old.ActiveRouter); err == nil && same == a {
			return old.ActiveRouter
		}
	}
	return a.String()
}

// status may be called from any goroutine.
func (r *virtualRouter) status(now time.Duration) spec.VRRPInstanceStatus {
	state, warnings := *r.state.Load(), append(r.mismatches.warnings(now), r.kernelFailures.warnings()...)
	if r.reception.isBlocked(now) {
		state.AdvertsBlocked = true
		warnings = append(warnings, blockedAdvertsWarning(state))
	}

	return spec.VRRPInstanceStatus{
		VRRPInstanceState: state,
		AdvertsSent:       r.sent.Load(),
		AdvertsReceived:   r.received.Load(),
		BecameActive:      r.becameActive.Load(),
		UnplannedMoves:    r.unplannedMoves.count.Load(),
		Drops:             r.drops.counts(),
		AdvertsUnsent:     r.unsent.Load(),
		Oddities:          r.mismatches.counts(),
		WarningFields:     warnings.About(spec.KindVRRPInstance.Named(r.name())).Fields(),
		AddressesRestored: r.restoredAddresses.Load(),
		AddressesEvicted:  r.evictedAddresses.Load(),
	}
}
