package serving

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// SmallWeights are trackers whose failure leaves a director's priority at or above that of the next director, even if they
// all fail together.
type SmallWeights struct {
	trackers []string
	// higher and lower are the configured priorities of the two directors.
	higher, lower int
	// failing is the effective priority of the first director, and healthy that of the second.
	failing, healthy int
	// limited means that the range of priorities is the obstacle, so that no weight of the same sign would do better.
	limited bool
}

// FindSmallWeights judges the weights of an instance whose members have these priorities. It assumes that they preempt.
//
// It compares each director only with the next one. Weights that close every such gap survive the failure of any one director.
func FindSmallWeights(v spec.VRRPInstance, priorities []int) (_ SmallWeights, found bool) {
	trackers := weightedTrackers(v)
	priorities = slices.Sorted(slices.Values(priorities))

	for i := len(priorities) - 1; i > 0; i-- {
		if small, exists := smallWeightsBetween(trackers, priorities[i], priorities[i-1]); exists {
			return small, true
		}
	}
	return SmallWeights{}, false
}

// weightedTracker is a tracker that changes the priority.
type weightedTracker struct {
	name string
	// bonus is what its better result adds to the priority, and loss is how much less its other result adds.
	bonus, loss int
}

func weightedTrackers(v spec.VRRPInstance) (all []weightedTracker) {
	for _, tracks := range []map[string]spec.Track{v.TrackScripts, v.TrackInterfaces, v.TrackVirtualServers} {
		for _, name := range slices.Sorted(maps.Keys(tracks)) {
			if t := tracks[name]; t.Weight != 0 {
				bonus := max(t.PriorityChange(true), t.PriorityChange(false))
				all = append(all, weightedTracker{name: name, bonus: bonus, loss: max(t.Weight, -t.Weight)})
			}
		}
	}
	return all
}

func smallWeightsBetween(trackers []weightedTracker, higher, lower int) (_ SmallWeights, found bool) {
	bonus := 0
	for _, t := range trackers {
		bonus += t.bonus
	}
	small := SmallWeights{higher: higher, lower: lower, healthy: EffectivePriority(lower, bonus)}

	// A sufficient weight does not excuse the others. Small ones may be intended to add up, as for two uplinks.
	loss := 0
	for _, t := range trackers {
		if EffectivePriority(higher, bonus-t.loss) >= small.healthy {
			small.trackers = append(small.trackers, t.name)
			loss += t.loss
		}
	}
	small.failing = EffectivePriority(higher, bonus-loss)
	small.limited = loss > higher-lower || higher == spec.OwnerPriority

	// A backup preempts only a lower priority, so a tie moves nothing.
	return small, loss > 0 && small.failing >= small.healthy
}

// Problem describes the weights and their effect.
func (s SmallWeights) Problem() string {
	subject := "the weight of "
	if len(s.trackers) > 1 {
		subject = "the combined weight of "
	}
	return fmt.Sprintf("%s%s never causes a failover between the priorities %d and %d, because a failure leaves them at %d and %d",
		subject, spec.FirstFew(s.trackers), s.higher, s.lower, s.failing, s.healthy)
}

// Fix returns the change of weights or priorities that makes a failure count.
func (s SmallWeights) Fix() string {
	if s.limited {
		return "use priorities that stay between 1 and 254 with the weights applied"
	}
	return fmt.Sprintf("use a weight that changes the priority by more than %d", s.higher-s.lower)
}

// EffectivePriority returns a configured priority after a change by weights, within 1 and 254. The priority 255 of an address
// owner never changes, and no other instance reaches it (RFC 9568 §5.2.4).
func EffectivePriority(configured, change int) int {
	if configured == spec.OwnerPriority {
		return configured
	}
	return min(max(configured+change, 1), spec.OwnerPriority-1)
}
