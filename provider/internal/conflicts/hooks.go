package conflicts

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the rule that a tracker must not require a service that runs only on the active director.

// HookWarnings reports the hooks of a stored instance that start a service which it or its sync group tracks.
func HookWarnings(s *spec.Snapshot, name string) spec.Warnings {
	return hookWarnings(s, spec.Desired{}, name, s.VRRPInstances[name].Spec)
}

// plannedHookWarnings is HookWarnings for a planned instance. It omits what the refresh has already reported.
func plannedHookWarnings(v view, s *spec.Snapshot, o Object[spec.VRRPInstance]) spec.Warnings {
	if len(o.Directors) == 0 {
		return nil
	}

	// All members have the same hooks and trackers.
	planned := hookWarnings(s, v.On(o.Directors[0]).After, o.ID.Key, o.Spec(""))
	reported := HookWarnings(s, o.ID.Key)
	return sets.Difference(planned, reported)
}

// hookWarnings prefers the planned form of each other object to the stored one.
func hookWarnings(s *spec.Snapshot, planned spec.Desired, name string, v spec.VRRPInstance) (warnings spec.Warnings) {
	starters := startingHooks(v.Notify)
	if len(starters) == 0 {
		return nil
	}

	for _, tracker := range requiredScripts(syncGroup(s, planned, name, v)) {
		script, isPlanned := planned.CheckScripts[tracker]
		if !isPlanned {
			script = s.CheckScripts[tracker].Spec
		}

		for _, service := range checkedServices(script) {
			hook, starts := starters[service]
			if !starts {
				continue
			}

			warnings = append(warnings, spec.Warning{
				Code: spec.WarningHookStartsTracked, Object: spec.KindVRRPInstance.Named(name), Pointer: "/notify",
				Message: fmt.Sprintf("hook %q starts %s when a director becomes active, but check script %q requires it to run "+
					"before that, so a backup on which it is stopped may never take over", hook, service, tracker),
				Fix: fmt.Sprintf("run %s on every director and remove the hooks that start and stop it, or do not track it", service),
			})
		}
	}
	return warnings
}

// startingHooks returns, by service, the name of a hook that starts it when a director becomes active.
func startingHooks(hooks map[string]spec.Hook) map[string]string {
	var stopped []string
	for _, hook := range hooks {
		if hook.Covers(string(spec.InstanceBackup)) || hook.Covers(string(spec.InstanceFault)) {
			stopped = append(stopped, managedServices(hook.Command, "stop")...)
		}
	}

	starters := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(hooks)) {
		hook := hooks[name]
		if !hook.Covers(string(spec.InstanceActive)) {
			continue
		}

		for _, service := range managedServices(hook.Command, "start") {
			starters[service] = name
		}

		// A restart without a stop is the usual way to make a running service bind the VIP.
		for _, service := range managedServices(hook.Command, "restart", "reload-or-restart") {
			if slices.Contains(stopped, service) {
				starters[service] = name
			}
		}
	}
	return starters
}

// syncGroup returns an instance and those that fail over with it.
func syncGroup(s *spec.Snapshot, planned spec.Desired, name string, v spec.VRRPInstance) []spec.VRRPInstance {
	if v.SyncGroup == "" {
		return []spec.VRRPInstance{v}
	}

	all := map[string]spec.VRRPInstance{}
	for other, stored := range s.VRRPInstances {
		all[other] = stored.Spec
	}
	maps.Copy(all, planned.VRRPInstances)
	delete(all, name)

	return spec.Desired{VRRPInstances: all}.MovingWith(v)
}

// requiredScripts returns the sorted names of the check scripts that a director should pass to take over.
func requiredScripts(group []spec.VRRPInstance) (names []string) {
	for _, v := range group {
		for name, track := range v.TrackScripts {
			isPreference := track.Weight != 0 && track.ProvesService != nil && !*track.ProvesService
			if !track.Inverse && !isPreference {
				names = append(names, name)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}
