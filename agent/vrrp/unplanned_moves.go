package vrrp

import (
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// unplannedMoves counts the moves that a failure causes, on the router that knows the cause. That is the former holder, unless it
// has fallen silent. A stop, a failover and the return of a preferred router do not count.
//
// Only count may be read outside the event loop.
type unplannedMoves struct {
	count atomic.Uint64
	// highest is the highest effective priority of the present term.
	highest int
}

// observe takes the states before and after each step. predecessorIsSilent means that a router's adverts have stopped.
func (m *unplannedMoves) observe(before, after *spec.VRRPInstanceState, predecessorIsSilent bool) {
	wasActive, isActive := before.State == spec.InstanceActive, after.State == spec.InstanceActive

	switch {
	case wasActive && isActive:
		m.highest = max(m.highest, after.EffectivePriority)
	case isActive:
		m.highest = after.EffectivePriority

		// A router that resumes after its own resignation has had no predecessor.
		if predecessorIsSilent && before.State == spec.InstanceBackup {
			m.count.Add(1)
		}
	case wasActive && m.isFailure(after):
		m.count.Add(1)
	}
}

// isFailure reports whether the state after a term shows a fault, a yield, or a preemption at a reduced priority.
func (m *unplannedMoves) isFailure(after *spec.VRRPInstanceState) bool {
	yields := after.State == spec.InstanceInitialize && after.Reason != ""
	isOutranked := after.State == spec.InstanceBackup && after.EffectivePriority < m.highest
	return after.State == spec.InstanceFault || yields || isOutranked
}
