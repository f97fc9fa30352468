package vrrp

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
)

// All members of a sync group are active, or none. Two functions enforce that. alignSyncGroups gives all members the same
// faults, holds and priority before the state machines get them. election.DecideGroup makes them become active or yield
// together.

// alignSyncGroups gives all members of a sync group the first fault and hold, and the lowest effective priority. With
// different priorities one director could win some instances, and another director the others. An owner keeps priority
// 255.
func alignSyncGroups(members map[string]*instanceInput) {
	groups := map[string][]string{}
	for name, in := range members {
		if in.group != "" {
			groups[in.group] = append(groups[in.group], name)
		}
	}

	for group, names := range groups {
		slices.Sort(names)
		alignSyncGroup(group, names, members)
	}
}

// alignSyncGroup aligns the members of one group. names must be sorted, so that all directors rank the members alike.
func alignSyncGroup(group string, names []string, members map[string]*instanceInput) {
	lowest := uint8(packet.PriorityOwner)
	var fault, unchecked, replacedFault, hold string
	var fast, mayBeFenced bool
	for _, name := range names {
		in := members[name]
		lowest = min(lowest, in.params.Priority)
		fast = fast || in.params.FastPreempt
		mayBeFenced = mayBeFenced || in.params.MayBeFenced
		if in.fault != "" && fault == "" {
			fault = fmt.Sprintf("sync group %q: VRRP instance %q: %s", group, name, in.fault)
		}
		if in.unchecked != "" && unchecked == "" {
			unchecked = fmt.Sprintf("sync group %q: VRRP instance %q: %s", group, name, in.unchecked)
		}
		if in.replacedFault != "" && replacedFault == "" {
			replacedFault = fmt.Sprintf("sync group %q: VRRP instance %q: %s", group, name, in.replacedFault)
		}
		if in.hold != "" && hold == "" {
			hold = fmt.Sprintf("sync group %q: VRRP instance %q: %s", group, name, in.hold)
		}
	}

	for rank, name := range names {
		in := members[name]
		in.groupSize = len(names)
		in.params.Grouped = len(names) > 1
		in.params.FastPreempt = fast
		in.params.MayBeFenced = mayBeFenced
		if in.params.Priority != packet.PriorityOwner {
			in.params.Priority = lowest
		}
		in.params.TieDelay = election.TieDelay(in.params, rank)
		in.fault = cmp.Or(in.fault, fault)
		in.unchecked = cmp.Or(in.unchecked, unchecked)
		in.replacedFault = cmp.Or(in.replacedFault, replacedFault)

		// Only the reason of a hold is shared. A member that is held back is never ready, which keeps the whole group backup.
		in.hold = cmp.Or(in.hold, hold)
	}
}

// syncGroups has the virtual routers of each sync group. It belongs to the event loop.
type syncGroups map[string][]*virtualRouter

// move moves a router to another sync group; "" is none.
func (g syncGroups) move(r *virtualRouter, to string) {
	if r.group == to {
		return
	}

	left := slices.DeleteFunc(g[r.group], func(o *virtualRouter) bool { return o == r })
	if len(left) > 0 {
		g[r.group] = left
	} else {
		delete(g, r.group)
	}

	r.group = to
	if to != "" {
		g[to] = append(g[to], r)
	}
}

// stepSyncGroup propagates a router's last step to its sync group.
func (l *eventLoop) stepSyncGroup(r *virtualRouter, now time.Duration) {
	if r.group == "" {
		return
	}
	members := l.groups[r.group]
	if len(members) < r.groupSize {
		return // not all members have been configured yet
	}

	l.groupMachines = l.groupMachines[:0]
	for _, m := range members {
		l.groupMachines = append(l.groupMachines, m.machine)
	}

	var ev election.Event
	switch election.DecideGroup(l.groupMachines) {
	case election.KeepStates:
		return
	case election.ActivateAll:
		ev = election.GroupActivate{}
	case election.YieldAll:
		ev = election.GroupYield{}
	}

	for _, m := range members {
		m.stepMachine(l, now, ev)
	}
}

// groupRouters returns the virtual routers of the instance's sync group, or its own if it has none. The caller holds
// mu.
func (e *Engine) groupRouters(name string) []*virtualRouter {
	inst, ok := e.instances[name]
	switch {
	case !ok || inst.router == nil:
		return nil
	case inst.spec.SyncGroup == "":
		return []*virtualRouter{inst.router}
	}

	var all []*virtualRouter
	for _, name := range slices.Sorted(maps.Keys(e.instances)) {
		if other := e.instances[name]; other.spec.SyncGroup == inst.spec.SyncGroup && other.router != nil {
			all = append(all, other.router)
		}
	}
	return all
}
