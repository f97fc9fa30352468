package serving

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// failedTakeoverOf returns the evidence for which a move of some VIPs to a director was undone, or "".
func failedTakeoverOf(s *spec.Snapshot, vips []netip.Addr) (evidence string) {
	for _, instance := range s.VRRPInstances {
		// Unrelated instances may have the same link-local address.
		has := func(vip netip.Addr) bool { return !vip.IsLinkLocalUnicast() && includes(instance.Spec, vip) }
		if instance.Status.FailedTakeover != "" && slices.ContainsFunc(vips, has) {
			evidence = max(evidence, instance.Status.FailedTakeover)
		}
	}
	return evidence
}

func takeoverFailed(evidence string) spec.Answer {
	return no(TakeoverFailed, "its last takeover was undone: "+evidence)
}

// lastTakeover is No if the last takeover of an instance was undone, and otherwise the zero value.
func lastTakeover(instance string, s spec.VRRPInstanceState) (answer spec.Answer) {
	if s.FailedTakeover != "" {
		answer = takeoverFailed(s.FailedTakeover)
		answer.Instance = instance
	}
	return answer
}
