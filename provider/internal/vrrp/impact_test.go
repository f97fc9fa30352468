package vrrp

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// member is one director of a pair in which d1 is active with priority 150, and d2 is backup with 100.
type member struct {
	before, after spec.VRRPInstance
	state         spec.VRRPInstanceState
	joins, leaves bool
	stale         bool
}

func newMember(priority int, state spec.InstanceState) *member {
	v := spec.DefaultVRRPInstance()
	v.Interface, v.VirtualRouterID, v.Priority = "eth0", 51, priority
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24"), netip.MustParsePrefix("192.0.2.101/24")}
	return &member{before: v, after: v, state: spec.VRRPInstanceState{State: state, EffectivePriority: priority}}
}

func TestImpact(t *testing.T) {
	const away, failover = "Is Down for About 3.4s", "Fails Over Once"
	for name, test := range map[string]struct {
		edit func(d1, d2 *member)
		want string
	}{
		"version":                 {func(d1, d2 *member) { d1.after.Version, d2.after.Version = 2, 2 }, ""},
		"backup's interface":      {func(_, d2 *member) { d2.after.Interface = "eth1" }, ""},
		"active interface":        {func(d1, _ *member) { d1.after.Interface = "eth1" }, away},
		"restart and priority":    {func(d1, d2 *member) { d1.after.Interface, d2.after.Priority = "eth1", 200 }, away + "; " + failover},
		"VRID without the active": {func(d1, d2 *member) { d1.leaves, d2.after.VirtualRouterID = true, 52 }, "Is Down for About 3.6s; " + failover},
		"virtual MAC":             {func(d1, d2 *member) { d1.after.VirtualMAC, d2.after.VirtualMAC = true, true }, "Changes Its MAC Address"},
		"one VIP less":            {func(d1, _ *member) { d1.after.VirtualAddresses = d1.after.VirtualAddresses[:1] }, "Releases 192.0.2.101"},
		"one VIP moves":           {func(d1, _ *member) { d1.after.VirtualAddresses = d1.after.VirtualAddresses[1:] }, ""},
		"catches up":              {func(d1, d2 *member) { d1.state.EffectivePriority, d2.stale = 90, true }, "Fails Back to d2"},
		"catches up as the lower": {func(_, d2 *member) { d2.stale = true }, ""},
		"catches up, no preempt":  {func(d1, d2 *member) { d1.state.EffectivePriority, d2.stale, d2.after.Preempt = 90, true, false }, ""},
		"catches up, failed over": {func(d1, d2 *member) { d1.state.EffectivePriority, d2.stale, d2.state.Failover = 90, true, true }, ""},
		"better new member":       {func(_, d2 *member) { d2.joins, d2.after.Priority = true, 200 }, failover},
		"better but in fault":     {func(_, d2 *member) { d2.state.State, d2.after.Priority = spec.InstanceFault, 200 }, ""},
		"better but failed over":  {func(_, d2 *member) { d2.state.Failover, d2.after.Priority = true, 200 }, ""},
		"only a fault is left":    {func(d1, d2 *member) { d1.leaves, d2.state.State = true, spec.InstanceFault }, "Loses Its Active Director"},
		"preempt turned on":       {func(d1, d2 *member) { d1.state.EffectivePriority, d2.before.Preempt = 90, false }, failover},
		"in its preempt delay":    {func(d1, _ *member) { d1.state.EffectivePriority = 90 }, ""},
		"tracker weight":          {func(_, d2 *member) { d2.after.TrackScripts = map[string]spec.Track{"ok": {Weight: 60}} }, failover},
	} {
		d1, d2 := newMember(150, spec.InstanceActive), newMember(100, spec.InstanceBackup)
		test.edit(d1, d2)
		c := change{Key: "web", Known: func(...string) bool { return true }, Snapshots: map[string]*spec.Snapshot{},
			Before: map[string]impact.Present[spec.VRRPInstance]{}, After: map[string]spec.VRRPInstance{}}
		for director, m := range map[string]*member{"d1": d1, "d2": d2} {
			c.Snapshots[director] = &spec.Snapshot{}
			if !m.joins {
				c.Snapshots[director].VRRPInstances = map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"web": {Status: m.state}}
				c.Before[director] = impact.Present[spec.VRRPInstance]{Key: "web", Spec: m.before}
			}
			if !m.leaves {
				c.After[director] = m.after
			}
		}
		c.Moves = func(_ string, vip netip.Addr) bool { return vip.String() == "192.0.2.100" }
		if d2.stale {
			c.Snapshots["d1"].MissedChanges = []spec.MissedChange{{Director: "d2", Kind: spec.KindVRRPInstance, Key: "web"}}
		}
		var lines []string
		for _, d := range instanceImpact(c) {
			lines = append(lines, strings.TrimPrefix(d.Summary(), "VRRP Instance web "))
		}
		if got := strings.Join(lines, "; "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestAMovePromisesADrainOnlyIfTheInstanceKeepsRunning(t *testing.T) {
	for name, test := range map[string]struct {
		edit func(*member)
		want string
	}{
		"priority":        {func(m *member) { m.after.Priority = 50 }, "can finish"},
		"interface":       {func(m *member) { m.after.Interface = "eth1" }, "can break"},
		"timeout removed": {func(m *member) { m.after.DrainTimeout = nil }, "can break"},
		"timeout of 0s":   {func(m *member) { *m.before.DrainTimeout = 0 }, "are reset"},
	} {
		m, timeout := newMember(150, spec.InstanceActive), spec.DefaultDrainTimeout
		m.before.DrainTimeout, m.after.DrainTimeout = &timeout, &timeout
		test.edit(m)

		c := change{Before: map[string]impact.Present[spec.VRRPInstance]{"d1": {Spec: m.before}}, After: map[string]spec.VRRPInstance{"d1": m.after}}
		if got := drainEffect(c, "d1"); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q in it", name, got, test.want)
		}
	}
}

func TestOnlyAPreemptionWaitsForTheBackup(t *testing.T) {
	m := newMember(150, spec.InstanceActive)
	c := change{Snapshots: map[string]*spec.Snapshot{"d1": {}}, Before: map[string]impact.Present[spec.VRRPInstance]{"d1": {Key: "web", Spec: m.before}}}
	leaves := failoverText(c, "d1", "d2")

	c.After = map[string]spec.VRRPInstance{"d1": m.after}
	stays := failoverText(c, "d1", "d2")

	for _, text := range []string{"only when it is ready", "lvs-agent failover web on d1", "failover --undo web"} {
		if !strings.Contains(stays, text) || strings.Contains(leaves, text) {
			t.Errorf("want %q only in the first of:\n%s\n%s", text, stays, leaves)
		}
	}
}

func TestAMoveWarnsOnlyOfUnsyncedConnections(t *testing.T) {
	recommended, receiving := st.Web(`"recommended":true`), &spec.DerivedSyncState{Offered: true, Partners: []string{"d2"}}
	multicast := spec.Change{Kind: spec.KindIPVSSettings, Key: spec.IPVSSettingsKey,
		Value: st.Decode[spec.IPVSSettings](`"connection_sync":{"interface":"eth0"}`)}

	for name, test := range map[string]struct {
		desired spec.Desired
		derived *spec.DerivedSyncState
		warns   bool
	}{
		"plain":                {st.State(), nil, true},
		"configured":           {st.State(multicast), nil, false},
		"derived":              {st.State(recommended), receiving, false},
		"derived for another":  {st.State(), receiving, true},
		"derived, unavailable": {st.State(recommended), &spec.DerivedSyncState{}, true},
		"on another VIP":       {st.State(st.Instance("vi", 101)), nil, false},
	} {
		s := st.Snapshot(test.desired, "vi")
		s.DerivedSync = test.derived
		c := change{Snapshots: map[string]*spec.Snapshot{"d1": s}, Before: map[string]impact.Present[spec.VRRPInstance]{"d1": {Key: "vi"}}}
		if got := failoverEffects(c, "d1"); strings.Contains(got, "can break") != test.warns {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
