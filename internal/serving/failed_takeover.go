package serving

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// failedTakeover returns the evidence for which a move of some VIPs to the director was undone, or "".
func (x *Index) failedTakeover(vips []netip.Addr) (evidence string) {
	for _, vip := range vips {
		// Unrelated instances may have the same link-local address.
		if vip.IsLinkLocalUnicast() {
			continue
		}
		for _, name := range x.instancesWith(vip) {
			evidence = max(evidence, x.snapshot.VRRPInstances[name].Status.FailedTakeover)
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
