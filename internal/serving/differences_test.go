package serving_test

import (
	"maps"
	"net/netip"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDiscoveredServersMayDifferOnlyWhileTheySettle(t *testing.T) {
	type state = spec.DiscoveryState
	discovering := func(s *spec.Snapshot, file string, is state) *spec.Snapshot {
		return with(s, func(v *service) { v.Discovery, v.Status.Discovery = &spec.Discovery{File: file}, &is })
	}
	both := slices.Sorted(maps.Keys(director("", passing, passing).VirtualServers["web"].RealServers))
	for name, c := range map[string]struct {
		active, backup state
		file           string
		want           spec.Reason
	}{
		"just joined the active director": {state{Settling: both[1:]}, state{}, "/a", serving.OK},
		"just left the backup":            {state{}, state{Settling: both[1:]}, "/a", serving.OK},
		"new rule":                        {state{}, state{Starting: true}, "/a", serving.OK},
		"lasting":                         {state{}, state{}, "/a", serving.SourcesDiffer},
		"lasting during other changes":    {state{Settling: both[:1]}, state{}, "/a", serving.SourcesDiffer},
		"another rule":                    {state{Starting: true}, state{}, "/b", serving.Differs},
	} {
		cluster := serving.Cluster{
			"d1": discovering(director(spec.InstanceActive, passing, passing), "/a", c.active),
			"d2": discovering(director(spec.InstanceBackup, passing), c.file, c.backup),
		}
		got, gap := cluster.Redundant("web"), cluster.NewJudge().Gap("d2", netip.MustParseAddr("192.0.2.100"))
		if got.Reason != c.want || (gap.What == "") != (c.want == serving.OK) {
			t.Errorf("%s: %+v with gap %q, want %s", name, got, gap.What, c.want)
		}
	}

	for want, is := range map[spec.Reason]state{serving.OK: {Settling: both[1:]}, serving.ChecksPending: {Starting: true}} {
		cluster := serving.Cluster{
			"d1": discovering(director(spec.InstanceActive, passing, passing), "/a", is),
			"d2": discovering(director(spec.InstanceBackup, passing, unchecked), "/a", is),
		}
		if got := cluster.Redundant("web"); got.Reason != want {
			t.Errorf("an unchecked server with %+v: %+v, want %s", is, got, want)
		}
	}
}

func TestStagedServiceCountsForItsPreviousVIP(t *testing.T) {
	moving := with(director(spec.InstanceActive, passing), func(v *service) { v.Spec.Address, v.Status.StagedAddress = vip.Next(), vip.String() })
	lacking := director(spec.InstanceBackup)
	lacking.VirtualServers = nil
	if short := (serving.Cluster{"d1": moving, "d2": lacking}).Shortfalls()("d2", []netip.Addr{vip}); short.Services["web"].Verdict != spec.VerdictNo {
		t.Errorf("d2 may take the VIP that the clients still use: %+v", short)
	}
}
