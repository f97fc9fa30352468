package readiness

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func undone(v *instanceObject) { v.Status.FailedTakeover = "connections are refused" }
func pathFailing(v *instanceObject) {
	v.Status.Path = spec.Answer{Verdict: spec.VerdictNo, Detail: "refused"}
}

func onlyInstance(s *spec.Snapshot) spec.Subject {
	for name := range s.VRRPInstances {
		return spec.KindVRRPInstance.Named(name)
	}
	return spec.Subject{}
}

func TestFailedSuccessorReplacesOnlyAFailingHolder(t *testing.T) {
	t.Parallel()
	holder, demoted := holderWith(proxyWorks), backupWith(proxyWorks, undone)
	instance := onlyInstance(holder)

	if obstacleOf(demoted, holder) == "" || obstacleOf(demoted, nil) == "" {
		t.Error("it preempts a working or an unreadable holder")
	}
	if reason := obstacleOf(demoted, holderWith(proxyDown)); reason != "" {
		t.Errorf("it does not preempt a failing holder: %s", reason)
	}
	if run := runHolderFor(t, time.Minute, holderWith(proxyDown), time.Hour, always(demoted)); len(run.yields) == 0 {
		t.Error("a failing holder does not yield to it")
	}

	f := facts{own: holder, others: serving.Cluster{"b": demoted}}
	if reason, mayPass := f.withoutSuccessor(instance.Name); mayPass || !strings.Contains(reason, "failover --undo") {
		t.Errorf("a failover is rejected with %q, and may pass: %t", reason, mayPass)
	}
	if redundant := f.cluster().VIP(instance).Redundant; redundant.Reason != serving.TakeoverFailed {
		t.Errorf("redundant: %+v", redundant)
	}
}

func TestFailedSuccessorYieldsOnlyWhileItFails(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		holder, backup *spec.Snapshot
		yields         bool
	}{
		"still fails":    {holderWith(proxyWorks, undone, pathFailing), backupWith(proxyWorks), true},
		"repaired":       {holderWith(proxyWorks, undone), backupWith(proxyWorks), false},
		"both demoted":   {holderWith(proxyWorks, undone, pathFailing), backupWith(proxyWorks, undone), false},
		"only a witness": {holderWith(proxyWorks, pathFailing), backupWith(proxyWorks), false},
	} {
		if run := runHolderFor(t, time.Minute, c.holder, time.Hour, always(c.backup)); (len(run.yields) > 0) != c.yields {
			t.Errorf("%s: yields %v", name, run.yields)
		}
	}
}

func TestReturnObstacles(t *testing.T) {
	t.Parallel()
	proxy, database := holderWith(proxyWorks), holderWith(proxyWorks)
	database.CheckScripts["probe"] = checkScript{
		Spec:   spec.CheckScript{Probes: spec.Probes{Redis: &spec.DatabaseCheck{Role: spec.RolePrimary}}},
		Status: proxyWorks,
	}

	for name, c := range map[string]struct {
		successor, former *spec.Snapshot
		returns           bool
	}{
		"after a failover":  {proxy, backupWith(proxyWorks, failedOver), true},
		"unreadable":        {proxy, nil, false},
		"held back":         {proxy, backupWith(proxyWorks, heldBack), false},
		"its proxy is down": {proxy, backupWith(proxyDown), false},
		"its pool is down":  {proxy, withFailingServer(backupWith(proxyWorks)), false},
		"a former primary":  {database, backupWith(proxyWorks), false},
	} {
		f := facts{own: c.successor, others: serving.Cluster{"b": c.former}}
		if reason := f.returnObstacle("web"); (reason == "") != c.returns {
			t.Errorf("%s: the obstacle is %q", name, reason)
		}
	}
}

func TestReturnWaitsOnlyUntilASuccessorResponds(t *testing.T) {
	t.Parallel()
	g := gateWithPartner(holderWith(proxyWorks), backupWith(proxyWorks, failedOver))
	g.OthersUntil = func(ctx context.Context, enough func(serving.Cluster) bool) serving.Cluster {
		if enough(serving.Cluster{"d2": backupWith(proxyDown)}) || !enough(g.Others(ctx)) {
			t.Error("the wait does not end with the first director that can serve")
		}
		return g.Others(ctx)
	}

	synctest.Test(t, func(t *testing.T) {
		obstacles := g.ReturnObstacles(t.Context(), []string{"web"})
		if successor := g.Successor("web"); len(obstacles) > 0 || !slices.Equal(successor, addressOfD2) {
			t.Errorf("the obstacles are %v, and the successor is %v", obstacles, successor)
		}
	})
}
