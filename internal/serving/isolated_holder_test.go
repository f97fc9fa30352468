package serving_test

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestTheFailureOfAnIsolatedHolderProvesNoOutage(t *testing.T) {
	t.Parallel()

	for network, want := range map[string]spec.Verdict{"": spec.VerdictNo, spec.ReasonNoNeighbor: spec.VerdictUnknown} {
		holder := proxy(spec.InstanceActive, "")
		instance := holder.VRRPInstances["vi"]
		instance.Status.LocalService = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonTrackerFails}
		instance.Status.Network.Reason = network
		holder.VRRPInstances["vi"] = instance

		got := serving.Cluster{"d1": holder, "d2": nil}.VIP(spec.KindVRRPInstance.Named("vi")).Served
		if got.Verdict != want {
			t.Errorf("with the network %q: %+v, want %s", network, got, want)
		}
	}
}
