package system

import (
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestGraceCoversServicesButNoRole(t *testing.T) {
	type tracks = map[string]spec.Track
	d := spec.Desired{
		CheckScripts: map[string]spec.CheckScript{
			"unit": {Unit: "haproxy.service"}, "command": {Command: []string{"/check"}}, "file": {File: "/maintenance"},
			"patroni": {Probes: spec.Probes{HTTP: &spec.HTTPCheck{HTTPRequest: spec.HTTPRequest{Path: "/primary"}}}},
			"primary": {Probes: spec.Probes{Redis: &spec.DatabaseCheck{}}},
		},
		VRRPInstances: map[string]spec.VRRPInstance{
			"outside":  {SyncGroup: "g", TrackScripts: tracks{"unit": {}, "file": {}}},
			"inside":   {SyncGroup: "g", TrackScripts: tracks{"command": {}}},
			"roles":    {TrackScripts: tracks{"unit": {Inverse: true}, "command": {ProvesService: new(false)}}},
			"patroni":  {TrackScripts: tracks{"patroni": {}}},
			"migrated": {TrackScripts: tracks{"command": {}}, ServicePorts: []string{"3306"}},
			"database": {TrackScripts: tracks{"primary": {}, "command": {}}},
		},
	}

	covered := map[string][]string{"outside": {"command", "unit"}, "inside": {"command", "unit"}}
	for instance := range d.VRRPInstances {
		want := covered[instance]
		if got := slices.Sorted(slices.Values(restartableScripts(d, instance))); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", instance, got, want)
		}
	}
}

func TestOnlyBecomingActiveIsATakeover(t *testing.T) {
	for change, want := range map[[2]string]bool{{"backup", "active"}: true, {"active", "active"}: false, {"active", "backup"}: false} {
		e := spec.Event{Kind: spec.KindVRRPInstance, State: &spec.StateChange{From: change[0], To: change[1]}}
		if isTakeover(e) != want {
			t.Errorf("%q: want %t", change, want)
		}
	}
}
