package localservice

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// host has scripts, interfaces and hooks whose names contain their results.
func host(changes ...spec.Change) Host {
	for _, result := range []string{"passes", "fails", "standby", "pending", "kept", "stopped"} {
		changes = append(changes,
			spec.Change{Kind: spec.KindCheckScript, Key: "probe-" + result, Value: st.Decode[spec.CheckScript](`"tcp":{"port":80}`)},
			spec.Change{Kind: spec.KindCheckScript, Key: "program-" + result, Value: st.Decode[spec.CheckScript](`"command":["/x"]`)})
	}
	for _, result := range []string{"running", "unknown", "kept", "stopped"} {
		changes = append(changes, spec.Change{Kind: spec.KindCheckScript, Key: "unit-" + result, Value: st.Decode[spec.CheckScript](`"unit":"a.service"`)})
	}
	return Host{
		Desired: st.State(changes...),
		Script: func(name string) spec.CheckScriptState {
			_, result, _ := strings.Cut(name, "-")
			return map[string]spec.CheckScriptState{
				"passes": {Passing: true}, "fails": {Reason: "refused"}, "standby": {Standby: true, Reason: "a replica"}, "pending": {Pending: true, Reason: spec.NotCheckedYet},
				"kept": {Passing: true, Inconclusive: true, Reason: "full"}, "stopped": {Stopped: true, Reason: "refused"},
				"running": {Passing: true, Inconclusive: true, Unit: spec.UnitRunning}, "unknown": {Passing: true, Inconclusive: true, Unit: spec.UnitUnknown},
			}[result]
		},
		Carrier: func(iface string) error { return map[string]error{"down0": errors.New("down0 is down")}[iface] },
		Service: func(string) (up, known bool) { return false, true },
		Hook: func(id spec.HookID) (succeeded bool, failure string) {
			if strings.Contains(id.Name, "fails") {
				failure = "status 503"
			}
			return strings.Contains(id.Name, "done"), failure
		},
		Dropped: func(instance string) (string, bool) {
			return map[string]string{"closed": "the firewall drops it"}[instance], instance == "closed"
		},
	}
}

func TestInstance(t *testing.T) {
	t.Parallel()
	const active, backup, fault = spec.InstanceActive, spec.InstanceBackup, spec.InstanceFault
	hook := func(name, options string) string {
		return `"notify":{"` + name + `":{"command":["/x"]` + options + `}}`
	}
	for _, c := range []struct {
		options string
		state   spec.InstanceState
		want    string
	}{
		{`"track_scripts":{"probe-passes":{}}`, active, ""},
		{`"track_scripts":{"probe-fails":{"weight":-60}}`, active, "no tracker_fails"},
		{`"track_scripts":{"probe-kept":{}}`, active, "unknown check_inconclusive"},
		{`"track_scripts":{"probe-kept":{"proves_service":false}}`, active, ""},
		{`"track_scripts":{"unit-running":{}}`, active, "unknown systemd_busy"},
		{`"track_scripts":{"unit-unknown":{},"probe-passes":{}}`, active, "unknown systemd_busy"},
		{`"track_scripts":{"unit-unknown":{},"probe-passes":{"proves_service":false}}`, active, "unknown check_inconclusive"},
		{`"track_scripts":{"unit-kept":{},"probe-passes":{}}`, active, "unknown check_inconclusive"},
		{`"track_scripts":{"unit-running":{},"probe-kept":{}}`, active, "unknown check_inconclusive"},
		{`"track_scripts":{"unit-running":{},"probe-fails":{"weight":-60}}`, active, "no tracker_fails"},
		{`"track_scripts":{"unit-stopped":{"weight":-60},"probe-passes":{}}`, active, "no tracker_fails"},
		{`"track_scripts":{"unit-running":{}},` + hook("runs", `,"retry":true`), active, "unknown check_inconclusive"},
		{`"track_scripts":{"probe-fails":{}}`, fault, "no tracker_fails"},
		{`"track_scripts":{"probe-pending":{"weight":-60}}`, backup, "unknown checks_pending"},
		{`"track_scripts":{"probe-fails":{"weight":-60,"proves_service":false}}`, backup, ""},
		{`"track_scripts":{"probe-fails":{"proves_service":false}}`, fault, "no standby"},
		{`"track_scripts":{"probe-passes":{"weight":5,"inverse":true}}`, active, ""},
		{`"track_scripts":{"probe-passes":{"inverse":true,"proves_service":true}}`, fault, "no tracker_fails"},
		{`"track_scripts":{"probe-standby":{}}`, fault, "no standby"},
		{`"track_scripts":{"probe-standby":{},"probe-fails":{}}`, fault, "no tracker_fails"},
		{`"track_scripts":{"probe-standby":{}},"interface":"down0"`, fault, ""},
		{`"track_scripts":{"program-fails":{"weight":-60}}`, active, ""},
		{`"track_scripts":{"program-fails":{}}`, fault, "unknown tracker_unproven"},
		{`"track_scripts":{"program-fails":{"weight":-60,"proves_service":true}}`, backup, "no tracker_fails"},
		{`"track_interfaces":{"down0":{}}`, fault, "unknown tracker_unproven"},
		{`"track_interfaces":{"down0":{"proves_service":true}}`, fault, "no tracker_fails"},
		{`"track_virtual_servers":{"web":{"weight":-1,"proves_service":true}}`, active, "no tracker_fails"},
		{`"sync_group":"g"`, backup, "no tracker_fails"},
		{hook("fails", ""), active, ""},
		{hook("fails", `,"retry":true`), active, "no hook_fails"},
		{hook("fails", `,"retry":true`), backup, ""},
		{hook("fails", `,"retry":true,"states":["backup"]`), active, ""},
		{hook("runs", `,"retry":true`), active, "unknown hook_pending"},
		{hook("done", `,"retry":true`), active, ""},
		{hook("done-but-fails", `,"retry":true`), active, "unknown hook_fails"},
	} {
		h := host(st.Instance("vi", 100, c.options), st.Instance("sibling", 101, `"sync_group":"g","track_scripts":{"probe-fails":{"weight":-1}}`))
		if got := h.Instance("vi", spec.VRRPInstanceState{State: c.state}); strings.TrimSpace(fmt.Sprint(got.Verdict, " ", got.Reason)) != c.want {
			t.Errorf("%s in %s: %+v, want %q", c.options, c.state, got, c.want)
		}
	}
	if got := host(st.Instance("closed", 100)).Instance("closed", spec.VRRPInstanceState{State: active}); got.Reason != spec.ReasonNotForwarded {
		t.Errorf("behind a firewall: %+v", got)
	}
}

func TestAnycast(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		script string
		state  spec.AnycastState
		want   string
	}{
		{"probe-passes", spec.AnycastAdvertised, ""},
		{"probe-fails", spec.AnycastLastResort, spec.ReasonTrackerFails},
		{"probe-standby", spec.AnycastWithdrawn, spec.ReasonStandby},
		{"program-fails", spec.AnycastLastResort, ""},
		{"program-fails", spec.AnycastWithdrawn, spec.ReasonTrackerUnproven},
	} {
		h := host(st.Anycast("dns", 100, `"track_scripts":["`+c.script+`"]`))
		if got := h.Anycast("dns", spec.AnycastAddressState{State: c.state}); string(got.Reason) != c.want {
			t.Errorf("%s while %s: %+v, want %q", c.script, c.state, got, c.want)
		}
	}
}

func TestMemberShowsTheRulesAStopAnywhereInTheSyncGroup(t *testing.T) {
	t.Parallel()
	for trackers, want := range map[string]bool{
		`"probe-stopped":{}`:                    true,
		`"probe-fails":{}`:                      false,
		`"probe-fails":{},"program-stopped":{}`: false,
		`"probe-fails":{},"probe-stopped":{"inverse":true,"proves_service":true}`: false,
	} {
		h := host(st.Instance("vi", 100, `"sync_group":"g"`), st.Instance("other", 101, `"sync_group":"g","track_scripts":{`+trackers+`}`))
		if got := h.Member("vi").HasStopped(); got != want {
			t.Errorf("%s: stopped is %t", trackers, got)
		}
	}
}
