package spec

import (
	"slices"
)

// The values of VRRPInstance.YieldOn. Each moves the VIPs only to a director that does better.
const (
	// YieldOnService means that a tracker that proves the service fails.
	YieldOnService = "service"
	// YieldOnNetwork means that the director no longer reaches a neighbor on the network of the VIPs.
	YieldOnNetwork = "network"
	// YieldOnSuperseded means that a replica of the director's database has been promoted.
	YieldOnSuperseded = "superseded"
)

var yieldFacts = []string{YieldOnService, YieldOnNetwork, YieldOnSuperseded}

// YieldsOn reports whether a fact moves the VIPs, whatever the weights and Preempt.
func (v *VRRPInstance) YieldsOn(fact string) bool { return slices.Contains(v.YieldOn, fact) }

func (v *VRRPInstance) validateYieldOn(errs *FieldErrors) {
	for i, fact := range v.YieldOn {
		if slices.Contains(v.YieldOn[:i], fact) {
			errs.add("/yield_on", "%q is listed twice: remove one", OneLine(fact))
			return
		}
		if !slices.Contains(yieldFacts, fact) {
			errs.oneOf("/yield_on", fact, yieldFacts)
			return
		}
	}

	if len(v.YieldOn) > 0 && v.Priority == OwnerPriority {
		errs.add("/yield_on", "the owner of the addresses (priority %d) never yields: use a lower priority", OwnerPriority)
	}
}

// PrioritySpan returns the largest difference in priority that the trackers can cause between two directors.
func (v *VRRPInstance) PrioritySpan() (span int) {
	for _, tracks := range []map[string]Track{v.TrackScripts, v.TrackInterfaces, v.TrackVirtualServers} {
		for _, t := range tracks {
			span += max(t.Weight, -t.Weight)
		}
	}
	return span
}

// ProvingTrackers returns the names of the trackers that prove the service of some instances, sorted. scripts has the check
// scripts, and others the interfaces and virtual servers.
func ProvingTrackers(instances []VRRPInstance, script func(name string) CheckScript) (scripts, others []string) {
	for _, v := range instances {
		for name, t := range v.TrackScripts {
			if t.Proves(script(name)) {
				scripts = append(scripts, name)
			}
		}
		for _, tracks := range []map[string]Track{v.TrackInterfaces, v.TrackVirtualServers} {
			for name, t := range tracks {
				if t.Proves(CheckScript{}) {
					others = append(others, name)
				}
			}
		}
	}

	slices.Sort(scripts)
	slices.Sort(others)
	return slices.Compact(scripts), slices.Compact(others)
}

// ProvingTrackersOf is ProvingTrackers for an instance and its sync group.
func (d Desired) ProvingTrackersOf(v VRRPInstance) (scripts, others []string) {
	return ProvingTrackers(d.MovingWith(v), func(name string) CheckScript { return d.CheckScripts[name] })
}

// GroupYieldsOn reports whether an instance, or another one in its sync group, has a fact in YieldOn.
func (d Desired) GroupYieldsOn(v VRRPInstance, fact string) bool {
	return slices.ContainsFunc(d.MovingWith(v), func(member VRRPInstance) bool { return member.YieldsOn(fact) })
}

// IdleYieldWarnings warns if an instance yields on a service that none of its trackers proves.
func (d Desired) IdleYieldWarnings(v VRRPInstance) Warnings {
	if !v.YieldsOn(YieldOnService) {
		return nil
	}

	// A script that the same apply creates may prove the service.
	for script := range v.TrackScripts {
		if _, exists := d.CheckScripts[script]; !exists {
			return nil
		}
	}
	if scripts, others := d.ProvingTrackersOf(v); len(scripts)+len(others) > 0 {
		return nil
	}

	return Warnings{{
		Code:    WarningYieldWithoutTracker,
		Pointer: "/yield_on",
		Message: `"service" in yield_on has no effect, because no tracker proves the service`,
		Fix:     "track a check script that has probes or a unit, or set proves_service = true on the tracker that tests the service",
	}}
}

// NotReadyToPreempt begins the Reason of a backup that leaves the VIPs to a working router of lower priority.
const NotReadyToPreempt = "not ready to preempt: "

// WaitsOnlyToPreempt reports whether the Reason of a backup is one that does not keep it from succeeding a router that resigns.
func (s VRRPInstanceState) WaitsOnlyToPreempt() bool {
	return s.Wait == WaitsToPreempt
}

// WouldTakeOver reports whether the instance is a backup that succeeds a router that resigns or fails.
func (s VRRPInstanceState) WouldTakeOver() bool {
	isHeld := s.Reason != "" && !s.WaitsOnlyToPreempt()
	return s.State == InstanceBackup && !isHeld
}
