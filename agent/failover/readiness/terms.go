package readiness

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// terms has what the trackers of each active instance have cost it since its election.
type terms map[spec.Subject]term

type term struct {
	// least and latest are lost priority, and observed is when the latter was read.
	least, latest int
	observed      time.Time
}

// next returns the terms of the objects that a director holds now, which are given with the time since their election.
func (t terms) next(own *spec.Snapshot, objects map[spec.Subject]time.Duration) terms {
	all := terms{}
	for object, sinceElection := range objects {
		if _, isKnown := own.VRRPInstances[object.Name]; !isKnown || object.Kind != spec.KindVRRPInstance {
			continue
		}

		lost := rules.MemberOn(own, object.Name).LostPriority()
		now := term{least: lost, latest: lost, observed: time.Now()}
		if before, continues := t[object]; continues && sinceElection >= time.Since(before.observed) {
			now.least = min(lost, before.least)
		}
		all[object] = now
	}
	return all
}

// hasWeakened is rules.Case.HasWeakened.
func (t terms) hasWeakened(object spec.Subject) bool { return t[object].latest > t[object].least }
