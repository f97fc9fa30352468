package spec

import (
	"maps"
	"slices"
)

// This file defines which VRRP instances move together. All names are returned in order.

// SyncGroupMembers returns the instances in a sync group. The empty name is no group, and has none.
func (d Desired) SyncGroupMembers(group string) []string {
	return syncGroupMembers(d.VRRPInstances, group, func(v VRRPInstance) string { return v.SyncGroup })
}

// SyncGroupMembers is that of Desired.
func (s *Snapshot) SyncGroupMembers(group string) []string {
	return syncGroupMembers(s.VRRPInstances, group, func(v Object[VRRPInstance, VRRPInstanceState]) string { return v.Spec.SyncGroup })
}

func syncGroupMembers[V VRRPInstance | Object[VRRPInstance, VRRPInstanceState]](all map[string]V, group string, groupOf func(V) string) (names []string) {
	if group == "" {
		return nil
	}

	for name, v := range all {
		if groupOf(v) == group {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// GroupOf returns the instances that move together with one, including that one.
func (d Desired) GroupOf(instance string) []string {
	if members := d.SyncGroupMembers(d.VRRPInstances[instance].SyncGroup); members != nil {
		return members
	}
	return []string{instance}
}

// GroupKey is the same for two instances exactly if they move together.
func GroupKey(name string, v VRRPInstance) Subject {
	if v.SyncGroup != "" {
		return Subject{Name: v.SyncGroup}
	}
	return KindVRRPInstance.Named(name)
}

// Groups divides some instances into those that move together.
func Groups(instances map[string]VRRPInstance) [][]string {
	groups := map[Subject][]string{}
	for _, name := range slices.Sorted(maps.Keys(instances)) {
		key := GroupKey(name, instances[name])
		groups[key] = append(groups[key], name)
	}
	return slices.SortedFunc(maps.Values(groups), slices.Compare)
}

// MovingWith returns an instance, which need not be stored yet, and the stored members of its sync group.
func (d Desired) MovingWith(v VRRPInstance) []VRRPInstance {
	group := []VRRPInstance{v}
	for _, name := range d.SyncGroupMembers(v.SyncGroup) {
		group = append(group, d.VRRPInstances[name])
	}
	return group
}
