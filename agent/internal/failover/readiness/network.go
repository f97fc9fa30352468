package readiness

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file ranks directors by the neighbors that they reach, for instances with "network" in yield_on.

func mayBeCutOff(m member) bool { return serving.MayBeCutOff(m.Status) }

func networkDeficit(m, other member) deficit {
	detail, proven := serving.NetworkDeficit(m.Status, other.Status, other.director.Name)
	if detail == "" {
		return deficit{}
	}
	return deficit{harm: cutOff, detail: detail, unproven: !proven}
}

// isDisconnected reports whether the member's own network may be why it cannot read the holder.
func (m member) isDisconnected() bool {
	fails := m.Status.Network.Reason == spec.ReasonCutOff || m.Status.Network.Reason == spec.ReasonNoNeighbor
	return fails && m.yieldsOn(spec.YieldOnNetwork)
}

// networkFlapping describes a network that has failed repeatedly, or returns "".
func (m member) networkFlapping() string {
	until := m.Status.Network.FlappingUntil
	if until.IsZero() {
		return ""
	}
	return "its network is flapping, so it waits until " + until.UTC().Format(time.RFC3339)
}
