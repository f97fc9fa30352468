package rules

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Member is one director's part in a virtual router.
type Member struct {
	Director *spec.Snapshot
	spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]
}

// MemberOn returns a director's own instance.
func MemberOn(s *spec.Snapshot, instance string) Member { return Member{s, s.VRRPInstances[instance]} }

// memberOf returns a director's instance of the same virtual router as v. It may have a different name there, or a different
// ID: a director that has missed such a change still takes part in the election, through the API.
func memberOf(s *spec.Snapshot, name string, v spec.VRRPInstance) (_ Member, found bool) {
	if s == nil {
		return Member{}, false
	}

	namesake, exists := s.VRRPInstances[name]
	sharesVIPs := exists && spec.SameVirtualRouter(v.VIPs(), namesake.Spec.VIPs())
	if sharesVIPs && namesake.Spec.VirtualRouterID == v.VirtualRouterID {
		return Member{s, namesake}, true
	}

	for _, other := range s.VRRPInstances {
		if other.Spec.VirtualRouterID == v.VirtualRouterID && spec.SameVirtualRouter(v.VIPs(), other.Spec.VIPs()) {
			return Member{s, other}, true
		}
	}

	if sharesVIPs {
		return Member{s, namesake}, true
	}
	return Member{}, false
}

// group returns the instances that move together with the member's, as they run.
func (m Member) group() []spec.VRRPInstance { return serving.RunningGroup(m.Director, m.Object) }

// BestPriority returns the effective priority with all trackers in the member's favor.
func (m Member) BestPriority() int {
	best := spec.OwnerPriority - 1
	for _, v := range m.group() {
		priority := v.Priority
		for _, tracks := range []map[string]spec.Track{v.TrackScripts, v.TrackInterfaces, v.TrackVirtualServers} {
			for _, t := range tracks {
				priority += max(t.PriorityChange(true), t.PriorityChange(false))
			}
		}
		best = min(best, priority)
	}

	return best
}

// Preemption returns whether the member preempts, and after which delay. A sync group waits for all of its instances.
func (m Member) Preemption() (preempts bool, delay spec.Duration) {
	preempts = true
	for _, v := range m.group() {
		preempts, delay = preempts && v.Preempt, max(delay, v.PreemptDelay)
	}
	return preempts, delay
}

// LostPriority returns how much priority the member's trackers cost it.
func (m Member) LostPriority() int { return max(m.BestPriority()-m.Status.EffectivePriority, 0) }

// IsOutweighedBy reports whether the member's trackers cost it more priority than those of another one.
func (m Member) IsOutweighedBy(other Member) bool { return m.LostPriority() > other.LostPriority() }

// noticeTime returns how much later another director may first see a failure of the member's trackers, if they share it.
func (m Member) noticeTime() time.Duration {
	longest := FillPause
	for _, v := range m.group() {
		for name, t := range v.TrackScripts {
			script := m.Director.CheckScripts[name]
			if t.PriorityChange(script.Status.Passing) < t.PriorityChange(!script.Status.Passing) {
				longest = max(longest, script.Spec.Interval.Std()+script.Spec.Timeout.Std())
			}
		}
		for name := range v.TrackVirtualServers {
			if service := m.Director.VirtualServers[name]; service.Status.State != spec.ServiceUp {
				longest = max(longest, RecoveryTime(service))
			}
		}
	}
	return min(longest, MaxUncertain)
}

// failsUnlike reports whether a tracker counts against the member but not against the other one. A tracker that fails
// on both is no reason to move the VIPs.
func (m Member) failsUnlike(other Member) bool {
	for _, v := range m.group() {
		for name, t := range v.TrackScripts {
			here, there := m.Director.CheckScripts[name].Status, other.Director.CheckScripts[name].Status
			bothKnown := here.Known() && there.Known()
			if bothKnown && t.PriorityChange(here.Passing) < t.PriorityChange(there.Passing) {
				return true
			}
		}
	}

	return m.IsOutweighedBy(other)
}

// hasScriptAboutToFail reports whether the last run of a tracked script has failed, although that does not count yet.
func (m Member) hasScriptAboutToFail() bool {
	for _, v := range m.group() {
		for name := range v.TrackScripts {
			if m.Director.CheckScripts[name].Status.IsAboutToFail() {
				return true
			}
		}
	}
	return false
}

// failsAgain reports whether a member holds the VIPs after a failed takeover, and its witness still cannot connect.
func (m Member) failsAgain() bool {
	return m.Status.FailedTakeover != "" && m.Status.Path.Verdict == spec.VerdictNo
}

// unfinishedRestart describes a tracked script whose service a takeover hook may still be restarting, or returns "". It prefers
// one that proves the service.
func (m Member) unfinishedRestart() (reason string, provesService bool) {
	for _, v := range m.group() {
		for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
			script, track := m.Director.CheckScripts[name], v.TrackScripts[name]
			if script.Status.Restarting && !track.Inverse && !provesService {
				reason = "check script " + name + " has been failing since a takeover hook ran"
				provesService = track.Proves(script.Spec)
			}
		}
	}
	return reason, provesService
}
