package serving_test

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestReadyComparesWithTheHolder(t *testing.T) {
	t.Parallel()
	const active, backup, fault = spec.InstanceActive, spec.InstanceBackup, spec.InstanceFault

	for name, c := range map[string]struct {
		other, own *spec.Snapshot
		want       string
	}{
		"unreachable":           {director(active, passing), nil, "unknown unreachable"},
		"without the VIP":       {director(active, passing), director("", passing), "no not_configured"},
		"in fault":              {director(active, passing), director(fault, passing), "no ineligible"},
		"missed a drain":        {director(active, passing, drained), director(backup, passing, passing), "no stale"},
		"is the holder":         {director(backup, passing, drained), director(active, passing, passing), "yes ok"},
		"no holder":             {director(backup, passing), director(backup, failing), "yes ok"},
		"no holder, starting":   {director(fault, passing), director(backup, unchecked), "unknown checks_pending"},
		"anycast":               {director(spec.AnycastAdvertised, passing), director(spec.AnycastAdvertised, failing), "no checks_fail"},
		"both proxies are dead": {proxy(active, "no tracker_fails"), proxy(backup, "no tracker_fails"), "no tracker_fails"},
	} {
		expect(t, name, serving.Cluster{"d1": c.other, "d2": c.own}.Ready("d2", vip), c.want)
	}
}

func TestSyncGroupMovesAsAWhole(t *testing.T) {
	t.Parallel()
	s := director(spec.InstanceActive)
	instance := s.VRRPInstances["vi"]
	address := vip
	for _, name := range []string{"front", "rear"} {
		address = address.Next()
		instance.Spec = spec.VRRPInstance{SyncGroup: "gateway", VirtualAddresses: []netip.Prefix{netip.PrefixFrom(address, 24)}}
		s.VRRPInstances[name] = instance
	}

	for name, want := range map[string][]netip.Addr{"vi": {vip}, "rear": {vip.Next(), address}} {
		if got := serving.VIPsOf(s, spec.KindVRRPInstance.Named(name)); !slices.Equal(got, want) {
			t.Errorf("%s moves %v, want %v", name, got, want)
		}
	}
}

func TestUnservedServiceOutweighsAMissedChange(t *testing.T) {
	t.Parallel()
	unserved := map[string]spec.Answer{"web": {Verdict: spec.VerdictNo}}
	ascending := []serving.Shortfall{{}, {Outdated: "missed"}, {Services: unserved}, {Services: unserved, Outdated: "missed"}}

	for i, worse := range ascending[1:] {
		if better := ascending[i]; better.Severity() >= worse.Severity() {
			t.Errorf("%+v does not rank above %+v", better, worse)
		}
	}
}
