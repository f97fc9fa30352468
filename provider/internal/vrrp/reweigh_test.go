package vrrp

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestReweighPredictsWhoGetsTheVIPs(t *testing.T) {
	const passes, fails = spec.TrackerPassing, spec.TrackerFailing
	instance := func(priority int, track spec.Track) spec.VRRPInstance {
		return spec.VRRPInstance{Priority: priority, Preempt: true, TrackScripts: map[string]spec.Track{"api": track}}
	}
	member := func(state spec.InstanceState, result spec.TrackerResult) *instanceObject {
		v := &instanceObject{Spec: instance(100, spec.Track{Weight: -30})}
		v.Status.State = state
		v.Status.Trackers = []spec.TrackerStatus{{Kind: spec.TrackerScript, Name: "api", Result: result}}
		return v
	}

	// The holder has priority 150.
	for name, tt := range map[string]struct {
		holder, backup spec.TrackerResult
		backupPriority int
		track          spec.Track
		onlyWeights    bool
		movesTo        string
	}{
		"both fail":                {fails, fails, 100, spec.Track{Weight: -70}, true, ""},
		"both fail, and swap":      {fails, fails, 200, spec.Track{Weight: -70}, true, ""},
		"holder falls to a tie":    {fails, passes, 100, spec.Track{Weight: -50}, true, ""},
		"holder falls below":       {fails, passes, 100, spec.Track{Weight: -51}, true, "backup"},
		"failing backup overtakes": {passes, fails, 170, spec.Track{Weight: -10}, true, "backup"},
		"weight 0":                 {fails, fails, 100, spec.Track{}, false, ""},
		"other sign":               {fails, fails, 100, spec.Track{Weight: 30}, false, ""},
		"inverse":                  {fails, fails, 100, spec.Track{Weight: -30, Inverse: true}, false, ""},
		"proves_service":           {fails, fails, 100, spec.Track{Weight: -30, ProvesService: new(true)}, false, ""},
	} {
		present := map[string]*instanceObject{"holder": member(spec.InstanceActive, tt.holder), "backup": member(spec.InstanceBackup, tt.backup)}
		priorities := map[string]int{"holder": 150, "backup": tt.backupPriority}

		got, onlyWeights := reweigh(present, func(director string) spec.VRRPInstance { return instance(priorities[director], tt.track) })
		if onlyWeights != tt.onlyWeights || got.MovesTo != tt.movesTo {
			t.Errorf("%s: %+v, %t", name, got, onlyWeights)
		}
	}
}
