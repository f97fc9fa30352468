package spec

import (
	"strings"
	"testing"
)

func TestInvalidYieldOn(t *testing.T) {
	t.Parallel()

	for want, v := range map[string]VRRPInstance{
		`"proxy" is not supported`: {YieldOn: []string{"proxy"}},
		"listed twice":             {YieldOn: []string{YieldOnService, YieldOnService}},
		"never yields":             {YieldOn: []string{YieldOnService}, Priority: OwnerPriority},
	} {
		var errs FieldErrors
		v.validateYieldOn(&errs)
		if len(errs) != 1 || !strings.Contains(errs[0].Detail, want) {
			t.Errorf("the errors are %v, want %q", errs, want)
		}
	}
}

func TestYieldOnWarnsWithoutATrackerThatProvesTheService(t *testing.T) {
	t.Parallel()
	proving := Track{ProvesService: new(true)}
	d := Desired{
		CheckScripts:  map[string]CheckScript{"unit": {Unit: "haproxy.service"}, "command": {Command: []string{"/check"}}},
		VRRPInstances: map[string]VRRPInstance{"inside": {SyncGroup: "gateway", TrackScripts: map[string]Track{"unit": {}}}},
	}

	for name, c := range map[string]struct {
		instance VRRPInstance
		warns    bool
	}{
		"no tracker":          {warns: true},
		"a command":           {instance: VRRPInstance{TrackScripts: map[string]Track{"command": {}}}, warns: true},
		"a proving command":   {instance: VRRPInstance{TrackScripts: map[string]Track{"command": proving}}},
		"a unit":              {instance: VRRPInstance{TrackScripts: map[string]Track{"unit": {}}}},
		"a planned script":    {instance: VRRPInstance{TrackScripts: map[string]Track{"new": {}}}},
		"a proving interface": {instance: VRRPInstance{TrackInterfaces: map[string]Track{"eth1": proving}}},
		"its sync group":      {instance: VRRPInstance{SyncGroup: "gateway"}},
	} {
		c.instance.YieldOn = []string{YieldOnService}
		if got := d.IdleYieldWarnings(c.instance); (len(got) > 0) != c.warns {
			t.Errorf("%s: the warnings are %v, want one: %t", name, got, c.warns)
		}
	}
}

func TestYieldOnAppliesToTheWholeSyncGroup(t *testing.T) {
	t.Parallel()
	d := Desired{VRRPInstances: map[string]VRRPInstance{
		"outside": {SyncGroup: "gateway", YieldOn: []string{YieldOnNetwork}},
		"alone":   {YieldOn: []string{YieldOnNetwork}},
	}}

	for group, want := range map[string]bool{"gateway": true, "other": false, "": false} {
		if got := d.GroupYieldsOn(VRRPInstance{SyncGroup: group}, YieldOnNetwork); got != want {
			t.Errorf("an instance in group %q yields: %t, want %t", group, got, want)
		}
	}
}
