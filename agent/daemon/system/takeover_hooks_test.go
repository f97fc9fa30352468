package system

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestGraceCoversServicesButNoRole(t *testing.T) {
	program := func(text string) spec.CheckScript {
		file := filepath.Join(t.TempDir(), "check")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return spec.CheckScript{Command: []string{"/bin/sh", file}}
	}
	request := func(port int, path string) spec.CheckScript {
		return spec.CheckScript{Probes: spec.Probes{HTTP: &spec.HTTPCheck{Port: &port, HTTPRequest: spec.HTTPRequest{Path: path}}}}
	}

	type tracks = map[string]spec.Track
	d := spec.Desired{
		CheckScripts: map[string]spec.CheckScript{
			"unit": {Unit: "haproxy.service"}, "command": {Command: []string{"/check"}}, "file": {File: "/maintenance"},
			"patroni": request(0, "/primary"), "query": request(0, "/leader?tag_site=a"), "root": request(8008, "/"),
			"page": request(80, "/"), "proxy": program("killall -0 haproxy"),
			"file_a":    program("psql -Atc 'select pg_is_in_recovery()' | grep f"),
			"inline":    {Content: "curl -f localhost:8008/primary"},
			"chk_mysql": {Command: []string{"/unreadable"}},
			"primary":   {Probes: spec.Probes{Redis: &spec.DatabaseCheck{}}},
		},
		VRRPInstances: map[string]spec.VRRPInstance{
			"outside":  {SyncGroup: "g", TrackScripts: tracks{"unit": {}, "file": {}}},
			"inside":   {SyncGroup: "g", TrackScripts: tracks{"command": {}}},
			"roles":    {TrackScripts: tracks{"unit": {Inverse: true}, "command": {ProvesService: new(false)}}},
			"patroni":  {TrackScripts: tracks{"patroni": {}}},
			"query":    {TrackScripts: tracks{"query": {}}},
			"root":     {TrackScripts: tracks{"root": {}}},
			"web":      {TrackScripts: tracks{"page": {}, "proxy": {}}},
			"script":   {TrackScripts: tracks{"file_a": {}, "unit": {}}},
			"inline":   {TrackScripts: tracks{"inline": {}}},
			"named":    {TrackScripts: tracks{"chk_mysql": {}}},
			"migrated": {TrackScripts: tracks{"command": {}}, ServicePorts: []string{"3306"}},
			"database": {TrackScripts: tracks{"primary": {}, "command": {}}},
		},
	}

	covered := map[string][]string{
		"outside": {"command", "unit"}, "inside": {"command", "unit"}, "web": {"page", "proxy"},
		// The text of a program decides nothing.
		"script": {"file_a", "unit"}, "inline": {"inline"}, "named": {"chk_mysql"},
	}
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

func TestAnyUnweightedTrackerMakesAProgramAPossibleRoleCheck(t *testing.T) {
	program, unit := spec.CheckScript{Command: []string{"/check"}}, spec.CheckScript{Unit: "haproxy.service"}
	d := spec.Desired{
		CheckScripts: map[string]spec.CheckScript{"weighted": program, "shared": program, "inline": {Content: "true"}, "unit": unit},
		VRRPInstances: map[string]spec.VRRPInstance{
			"a": {TrackScripts: map[string]spec.Track{"weighted": {Weight: 2}, "shared": {Weight: -60}, "unit": {}}},
			"b": {TrackScripts: map[string]spec.Track{"shared": {}, "inline": {ProvesService: new(true)}}},
		},
	}

	if got := slices.Sorted(slices.Values(possibleRoleChecks(d))); !slices.Equal(got, []string{"inline", "shared"}) {
		t.Errorf("got %q", got)
	}
}

func TestSlowPredecessorCountsAsUnreadable(t *testing.T) {
	var late spec.Snapshot
	late.VRRPInstances = map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"web": {}}
	late.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{"proxy": {Status: spec.CheckScriptState{Late: true}}}

	for respondsAfter, wantKnown := range map[time.Duration]bool{1900 * time.Millisecond: true, 2100 * time.Millisecond: false} {
		synctest.Test(t, func(t *testing.T) {
			h := TakeoverHooks{Others: func(ctx context.Context) serving.Cluster {
				select {
				case <-time.After(respondsAfter):
					return serving.Cluster{"d2": &late}
				case <-ctx.Done():
					return serving.Cluster{"d2": nil}
				}
			}}

			isLate, known := h.isLateOnPredecessor(t.Context(), "web", []string{"proxy"})
			if isLate != wantKnown || known != wantKnown {
				t.Errorf("response after %s: late %t and known %t, want both %t", respondsAfter, isLate, known, wantKnown)
			}
		})
	}
}
