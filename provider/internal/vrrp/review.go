package vrrp

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

func derivesYield(v spec.VRRPInstance) bool { return v.Recommended && v.YieldOn == nil }

// review finds the instances whose VIPs would stay on a director that cannot serve, despite what the directors derive.
func review(p *impact.Plan, c change) (found lifecycle.Findings) {
	if len(c.After) < 2 {
		return found
	}

	director := slices.Min(slices.Collect(maps.Keys(c.After)))
	d, isKnown := plannedOn(p, c, director)
	if !isKnown {
		return found
	}
	v := d.VRRPInstances[c.Key]

	// Terraform plans virtual servers after their instance, and they need no tracker. Only service_ports rules them out.
	_, exists := c.Before[director]
	if exists && p.IsRefreshed() || len(v.ServicePorts) > 0 && v.SyncGroup == "" {
		found.Gaps = serving.Untracked(d, c.Key)
	}
	if !derivesYield(v) {
		return found
	}

	var priorities []int
	for _, member := range c.After {
		priorities = append(priorities, member.Priority)
	}
	running, _ := recommended.Derive(d, recommended.Usual())
	idle := weightWarnings(c.Key, running.VRRPInstances[c.Key], priorities)

	// A preference may be meant to move nothing, and another member of a sync group may move the VIPs.
	if v.SyncGroup != "" || !ignoresService(d, c.Key, priorities) {
		found.Doubts = idle
	} else {
		found.Mistakes = idle
	}
	return found
}

// plannedOn returns a director's state with the planned instance and its check scripts.
func plannedOn(p *impact.Plan, c change, director string) (d spec.Desired, isKnown bool) {
	s, v := c.Snapshots[director], c.After[director]
	d = spec.Desired{
		VRRPInstances:  spec.Specs(s.VRRPInstances),
		CheckScripts:   spec.Specs(s.CheckScripts),
		VirtualServers: map[string]spec.VirtualServer{},
	}
	for name, service := range s.VirtualServers {
		d.VirtualServers[name] = service.Spec
	}
	if s.IPVSSettings != nil {
		d.IPVSSettings = &s.IPVSSettings.Spec
	}

	delete(d.VRRPInstances, c.Before[director].Key)
	d.VRRPInstances[c.Key] = v
	for name := range v.TrackScripts {
		if d.CheckScripts[name], isKnown = p.Script(director, s, name); !isKnown {
			return d, false
		}
	}
	return d, true
}

// ignoresService reports whether an instance tracks its service, or may, and even the failure of all those trackers moves nothing.
func ignoresService(d spec.Desired, name string, priorities []int) bool {
	v := d.VRRPInstances[name]
	v.TrackInterfaces, v.TrackVirtualServers = nil, nil
	v.TrackScripts = maps.Clone(v.TrackScripts)
	maps.DeleteFunc(v.TrackScripts, func(script string, tracker spec.Track) bool {
		return !recommended.MayTestService(d, tracker, d.CheckScripts[script])
	})

	for _, tracker := range v.TrackScripts {
		if causesFault := tracker.Weight == 0; causesFault {
			return false
		}
	}

	slices.Sort(priorities)
	gap := priorities[len(priorities)-1] - priorities[len(priorities)-2]
	return len(v.TrackScripts) > 0 && (!v.Preempt || v.PrioritySpan() <= gap)
}
