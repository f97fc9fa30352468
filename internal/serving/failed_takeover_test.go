package serving_test

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFailedTakeoverCountsOnlyForItsOwnVIPs(t *testing.T) {
	t.Parallel()
	for address, want := range map[netip.Addr]string{vip: "no takeover_failed", vip.Next(): "yes ok"} {
		backup := director(spec.InstanceBackup, passing)
		backup.VRRPInstances["other"] = spec.NewObject(
			spec.VRRPInstance{VirtualAddresses: []netip.Prefix{netip.PrefixFrom(address, 24)}},
			spec.VRRPInstanceState{State: spec.InstanceFault, FailedTakeover: "connections are refused"},
		)

		c := serving.Cluster{"d1": director(spec.InstanceActive, passing), "d2": backup}
		expect(t, "takeover of "+address.String(), c.Ready("d2", vip), want)
	}
}
