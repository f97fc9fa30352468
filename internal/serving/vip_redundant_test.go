package serving_test

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

type vrrpObject = spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]

func TestRedundantMeansThatTheVIPWouldMove(t *testing.T) {
	t.Parallel()
	const well, stays = "ok [] 0", "no_failover [not_redundant] 0"

	// h is the holder, and b the backup.
	for name, c := range map[string]struct {
		priority int
		edit     func(h, b *vrrpObject)
		want     string
	}{
		"enough weight":   {159, func(_, _ *vrrpObject) {}, well},
		"tie":             {160, func(_, _ *vrrpObject) {}, stays},
		"no preemption":   {150, func(_, b *vrrpObject) { b.Spec.Preempt = false }, stays},
		"weakened backup": {150, func(_, b *vrrpObject) { b.Status.EffectivePriority = 80 }, stays},
		"yield_on":        {200, func(h, _ *vrrpObject) { h.Spec.YieldOn = []string{spec.YieldOnService} }, well},
		"preference":      {200, func(h, _ *vrrpObject) { h.Spec.TrackScripts["db"] = spec.Track{Weight: -5} }, well},
		"second tracker":  {200, func(h, _ *vrrpObject) { h.Spec.TrackScripts["pid"] = spec.Track{} }, well},
		"failed over":     {50, func(_, b *vrrpObject) { b.Status.Failover = true }, well},
		"held back":       {150, func(_, b *vrrpObject) { b.Status.Reason = "startup hold" }, "waiting [not_redundant] 0"},
		"slow to preempt": {50, func(_, b *vrrpObject) { b.Status.Wait, b.Status.Reason = spec.WaitsToPreempt, spec.NotReadyToPreempt }, "waiting [] 0"},
		"one VIP less": {150, func(h, _ *vrrpObject) {
			h.Spec.VirtualAddresses = append(h.Spec.VirtualAddresses, netip.PrefixFrom(st.VIP(101), 24))
		}, "not_configured [not_redundant] 0"},
		"stranger": {150, func(h, _ *vrrpObject) {
			h.SetWarnings(spec.Warnings{{Code: spec.WarningDuplicateAddress, Pointer: "/virtual_addresses/0"}})
		}, "duplicate_address [serving_unknown] 0"},
	} {
		d1, d2 := proxy(spec.InstanceActive, ""), proxy(spec.InstanceBackup, "")
		h, b := d1.VRRPInstances["vi"], d2.VRRPInstances["vi"]
		h.Spec.TrackScripts["db"] = spec.Track{Weight: -60, ProvesService: new(true)}
		h.Status.EffectivePriority, b.Status.EffectivePriority = c.priority, 100
		c.edit(&h, &b)
		d1.VRRPInstances["vi"], d2.VRRPInstances["vi"] = h, b

		report := reportOn(d1, d2)
		v := report.VRRPInstances["vi"]
		if got := fmt.Sprint(v.Redundant.Reason, " ", v.Problems, " ", len(report.Advice)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestSecondPrimaryIsReadyOnlyIfItSupersedesTheHolder(t *testing.T) {
	t.Parallel()
	for supersededBy, want := range map[string]spec.Reason{"": serving.SecondPrimary, "d2": serving.OK} {
		c := serving.Cluster{"d1": asPrimary(proxy(spec.InstanceActive, "")), "d2": asPrimary(proxy(spec.InstanceBackup, ""))}
		script := c["d1"].CheckScripts["db"]
		script.Status.SupersededBy = supersededBy
		c["d1"].CheckScripts["db"] = script

		if got := c.Ready("d2", st.VIP(100)); got.Reason != want {
			t.Errorf("superseded by %q: %+v, want %s", supersededBy, got, want)
		}
	}
}

func TestReinstalledDirectorFailsTheCheckOnBothSides(t *testing.T) {
	t.Parallel()
	if got := troublesOf(reportOn(proxy(spec.InstanceActive, ""), st.Snapshot(spec.Desired{}))); got != "not redundant: vi" {
		t.Errorf("the holder reports %q", got)
	}

	alone := spec.Cluster{Directors: []spec.ClusterDirector{{Name: "d2", Status: &spec.Status{}}}}
	if overview.ProblemsOf(alone).IsWell() {
		t.Error("the reinstalled director reports no problem")
	}
}
