package vrrp

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// failsBackTo returns the director that preempts the active one once an apply has brought it up to date, or "". What it
// lacks usually belongs to other resources, so the instance itself need not change.
func failsBackTo(c change, active string) (next string) {
	highest := priorityAfter(c, active)
	for _, d := range slices.Sorted(maps.Keys(c.After)) {
		state := stateOn(c, d)
		competes := state.State == spec.InstanceBackup && !state.Failover && preempts(c.After[d])
		if competes && priorityAfter(c, d) > highest && awaitsApply(c, d, active) {
			next, highest = d, priorityAfter(c, d)
		}
	}
	return next
}

// awaitsApply reports whether a director has missed an apply, or lacks a virtual server that a resource places on it.
func awaitsApply(c change, director, active string) bool {
	all := serving.Cluster(c.Snapshots)
	if all.Missed(director) != nil {
		return true
	}

	instance := spec.KindVRRPInstance.Named(c.Before[active].Key)
	short := all.Shortfalls()(director, serving.VIPsOf(all[active], instance))
	for name, why := range short.Services {
		managed := all[active].OwnershipOf(spec.KindVirtualServer, name).Owner != ""
		if why.Reason == serving.NotConfigured && managed && !slices.Contains(short.Excluded, name) {
			return true
		}
	}
	return false
}
