package readiness

import (
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func shutDown(s *spec.Snapshot, phase spec.RebootPhase) {
	editInstance(s, func(v *instanceObject) { v.Status.ShuttingDown, v.Status.Reboot = true, phase })
}

func TestAShutdownDrainsToAnyBackupThatServes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		holder, backup profile
		drains         bool
	}{
		{nil, profile{"stale"}, true},
		{nil, profile{"stale", "waits"}, true},
		{nil, profile{"flaps"}, true},
		{nil, profile{"stale", "no-pool"}, false},
		{nil, profile{"stopped"}, false},
		{nil, profile{"cut-off"}, false},
		{nil, profile{"undone"}, false},
		{nil, profile{"leaving"}, false},
		{profile{"primary"}, profile{"primary"}, false},
		{profile{"lagging"}, profile{"lagging"}, false},
	} {
		got := factsOf(clusterOf([]int{150, 100}, c.holder, c.backup), "d1").request("web", rules.Shutdown)
		if got.isDue() != c.drains {
			t.Errorf("holder %v, backup %v: %+v", c.holder, c.backup, got.Decision)
		}
	}
}

func TestOnlyARebootThatStillWaitsIsTheLastResort(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		holder, backup profile
		phase          spec.RebootPhase
		returns        bool
	}{
		{profile{"stopped"}, nil, spec.RebootDraining, true},
		{profile{"slow"}, nil, spec.RebootDraining, true},
		{profile{"stopped"}, nil, spec.RebootStopping, false},
		{profile{"stopped"}, nil, "", false},
		{profile{"stale"}, nil, spec.RebootDraining, false},
		{profile{"stopped", "primary"}, profile{"primary"}, spec.RebootDraining, false},
	} {
		cluster := clusterOf([]int{100, 150}, c.holder, c.backup)
		shutDown(cluster["d2"], c.phase)

		if preempts, _ := mayPreempt(cluster, "d2"); yields(cluster) != c.returns || preempts != c.returns {
			t.Errorf("%+v: yields: %t, preempts: %t", c, yields(cluster), preempts)
		}
	}
}

func TestARebootingHostRescuesAfterAllOthers(t *testing.T) {
	t.Parallel()
	cluster := clusterOf([]int{100, 150, 50}, profile{"stopped"}, nil, nil)
	shutDown(cluster["d2"], spec.RebootDraining)

	if got := factsOf(cluster, "d1").yield(web, time.Hour).successor.Name; got != "d3" {
		t.Errorf("the successor is %q", got)
	}
}

func TestARebootingHostPreemptsAHolderThatDoesNotYield(t *testing.T) {
	t.Parallel()
	cluster := clusterOf([]int{100, 150}, profile{"stopped"}, profile{"away"})
	editInstance(cluster["d1"], func(v *instanceObject) { v.Spec.YieldOn = nil })

	if got := factsOf(cluster, "d2").reviewReboot().Rescues; !slices.Equal(got, []string{"web"}) {
		t.Errorf("it rescues %v", got)
	}
}

func TestTwoRebootsNeverWaitForEachOther(t *testing.T) {
	t.Parallel()
	cluster := clusterOf([]int{150, 100}, nil, nil)
	awaited := func() [2]string {
		return [2]string{factsOf(cluster, "d1").reviewReboot().AwaitedBy, factsOf(cluster, "d2").reviewReboot().AwaitedBy}
	}

	shutDown(cluster["d1"], spec.RebootServing)
	shutDown(cluster["d2"], spec.RebootDraining)
	if got := awaited(); got != [2]string{"", "d1"} {
		t.Errorf("with one holder, they are awaited by %q", got)
	}

	editInstance(cluster["d2"], func(v *instanceObject) { v.Status.State = spec.InstanceActive })
	shutDown(cluster["d2"], spec.RebootServing)
	if got := awaited(); got != [2]string{"d2", ""} {
		t.Errorf("with two holders, they are awaited by %q", got)
	}
}

func TestARebootingHostLeavesOtherHoldersInPlace(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ holder, own *spec.Snapshot }{
		"the holder works":             {holderWith(proxyWorks, withoutYieldOn), backupWith(proxyWorks, failedOver)},
		"the holder yields by itself":  {holderWith(proxyDown), backupWith(proxyWorks, failedOver)},
		"the host has not failed over": {holderWith(proxyDown, withoutYieldOn), backupWith(proxyWorks)},
	} {
		if got := gateWithPartner(c.own, c.holder).ReviewReboot(t.Context()).Rescues; got != nil {
			t.Errorf("%s: it rescues %v", name, got)
		}
	}
}

func TestARebootDistinguishesAnUnreadablePartnerFromOneWithoutTheInstance(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		partner           *spec.Snapshot
		found, unreadable bool
	}{
		"it is a backup":        {backupWith(proxyWorks), true, false},
		"it lacks the instance": {&spec.Snapshot{}, false, false},
		"it does not respond":   {nil, false, true},
	} {
		found, unreadable := gateWithPartner(holderWith(proxyWorks), c.partner).FindOtherMember(t.Context(), "web")
		if found != c.found || unreadable != c.unreadable {
			t.Errorf("%s: found: %t, unreadable: %t", name, found, unreadable)
		}
	}
}
