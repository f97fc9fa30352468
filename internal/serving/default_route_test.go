package serving_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestReport_DefaultRoutes(t *testing.T) {
	t.Parallel()
	has := spec.DefaultRoutes{spec.IPv4: {State: spec.DefaultRoutePresent}, spec.IPv6: {State: spec.DefaultRoutePresent}}
	lost := spec.DefaultRoutes{spec.IPv4: {State: spec.DefaultRouteLost}}
	virtual := spec.DefaultRoutes{spec.IPv4: {State: spec.DefaultRouteLost, Virtual: true}}

	director := func(name string, state spec.InstanceState, routes spec.DefaultRoutes) spec.ClusterDirector {
		v := spec.DefaultVRRPInstance()
		v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")}
		s := spec.NewSnapshot(spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{"web": v}}, spec.Status{
			DefaultRoutes: routes,
			VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: spec.VRRPInstanceState{State: state}}},
		})
		return spec.ClusterDirector{Name: name, Snapshot: &s}
	}

	// Adding a route that still exists would fail.
	unplugged := spec.DefaultRoutes{spec.IPv4: {
		State: spec.DefaultRouteLost, Via: netip.MustParseAddr("192.0.2.1"), Interface: "eth1", NoCarrier: true,
	}}
	found := serving.Report([]spec.ClusterDirector{director("d1", spec.InstanceActive, unplugged), director("d2", spec.InstanceBackup, has)}).Problems
	if len(found) != 1 || !strings.HasSuffix(found[0].Message, "eth1 has no carrier") || found[0].Step.Command != "ip link" {
		t.Errorf("without a carrier: %+v", found)
	}

	for name, c := range map[string]struct {
		holder, backup  spec.DefaultRoutes
		problem, advice bool
	}{
		"both have one":         {has, has, false, false},
		"lost on the holder":    {lost, has, true, false},
		"lost on the backup":    {has, lost, false, true},
		"lost on both":          {lost, lost, false, false},
		"booted without":        {spec.DefaultRoutes{spec.IPv4: {State: spec.DefaultRouteAbsent}}, has, false, true},
		"family without a VIP":  {spec.DefaultRoutes{spec.IPv6: {State: spec.DefaultRouteLost}}, has, false, false},
		"virtual on the holder": {virtual, has, false, true},
		"virtual on the backup": {lost, virtual, false, false},
		"older holder":          {nil, has, false, false},
		"older backup":          {lost, nil, false, false},
	} {
		r := serving.Report([]spec.ClusterDirector{director("d1", spec.InstanceActive, c.holder), director("d2", spec.InstanceBackup, c.backup)})
		problem := slices.ContainsFunc(r.Problems, func(w spec.Warning) bool { return w.Code == spec.WarningDefaultRouteLost })
		advice := slices.ContainsFunc(r.Advice, func(w spec.Warning) bool { return w.Code == spec.WarningDefaultRouteDiffers })
		if problem != c.problem || advice != c.advice {
			t.Errorf("%s: problems %v, advice %v", name, r.Problems, r.Advice)
		}
	}
}
