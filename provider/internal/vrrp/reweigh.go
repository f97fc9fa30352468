package vrrp

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

type instanceObject = spec.Object[spec.VRRPInstance, spec.VRRPInstanceStatus]

// reweigh predicts what an edit does to the election if it changes only the size of its trackers' weights. The modules derive
// those from the priorities, so every edit of a priority is one.
func reweigh(present map[string]*instanceObject, want func(director string) spec.VRRPInstance) (lifecycle.Reweighing, bool) {
	var holder string
	for director, v := range present {
		if !differOnlyInWeights(v.Spec, want(director)) {
			return lifecycle.Reweighing{}, false
		}
		if v.Status.State == spec.InstanceActive {
			holder = director
		}
	}
	if holder == "" {
		return lifecycle.Reweighing{}, true
	}

	winner := holder
	priorityOf := func(director string) int { return reweighedPriority(want(director), present[director].Status.Trackers) }
	for _, director := range slices.Sorted(maps.Keys(present)) {
		mayPreempt := want(director).Preempt && present[director].Status.State == spec.InstanceBackup
		if mayPreempt && priorityOf(director) > priorityOf(winner) {
			winner = director
		}
	}

	// Between directors that fail alike, only the priorities decide, as they would with the former weights.
	if slices.Equal(adverseTrackers(present[winner]), adverseTrackers(present[holder])) {
		return lifecycle.Reweighing{}, true
	}
	return lifecycle.Reweighing{MovesTo: winner}, true
}

func differOnlyInWeights(was, is spec.VRRPInstance) bool {
	sameEffect := func(a, b spec.Track) bool {
		a.Weight, b.Weight = cmp.Compare(a.Weight, 0), cmp.Compare(b.Weight, 0)
		return spec.Equal(a, b)
	}

	return maps.EqualFunc(was.TrackScripts, is.TrackScripts, sameEffect) &&
		maps.EqualFunc(was.TrackInterfaces, is.TrackInterfaces, sameEffect) &&
		maps.EqualFunc(was.TrackVirtualServers, is.TrackVirtualServers, sameEffect)
}

// reweighedPriority returns the effective priority of a planned instance with the present results.
func reweighedPriority(v spec.VRRPInstance, results []spec.TrackerStatus) int {
	tracks := map[spec.TrackerKind]map[string]spec.Track{
		spec.TrackerScript: v.TrackScripts, spec.TrackerInterface: v.TrackInterfaces, spec.TrackerVirtualServer: v.TrackVirtualServers,
	}

	change := 0
	for _, t := range results {
		if t.Result != spec.TrackerPending {
			passing := t.Result == spec.TrackerPassing || t.Result == spec.TrackerInconclusive
			change += tracks[t.Kind][t.Name].PriorityChange(passing)
		}
	}
	return serving.EffectivePriority(v.Priority, change)
}

func adverseTrackers(v *instanceObject) (adverse []spec.Subject) {
	for _, t := range v.Status.Trackers {
		if t.IsAdverse() {
			adverse = append(adverse, spec.Kind(t.Kind).Named(t.Name))
		}
	}
	return adverse
}
