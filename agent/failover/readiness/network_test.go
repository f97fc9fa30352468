package readiness

import (
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// onNetwork returns a director named "b" that yields on its network.
func onNetwork(state spec.InstanceState, n spec.NetworkState, edits ...func(*instanceObject)) *spec.Snapshot {
	n.Detail = n.Reason
	withNetwork := func(v *instanceObject) { v.Spec.YieldOn, v.Status.Network = []string{spec.YieldOnNetwork}, n }

	s := proxyDirector(state, proxyWorks, slices.Insert(edits, 0, withNetwork)...)
	s.Name = "b"
	return s
}

func TestNetworkInTheRanking(t *testing.T) {
	t.Parallel()

	proven := spec.NetworkState{Reason: spec.ReasonCutOff, ReachedBy: "a,b"}
	for name, c := range map[string]struct {
		own, other    spec.NetworkState
		yields, waits bool
	}{
		"works":                    {},
		"cut off":                  {own: proven, yields: true, waits: true},
		"proven by a third one":    {own: spec.NetworkState{Reason: spec.ReasonCutOff, ReachedBy: "c"}, waits: true},
		"each has lost a router":   {own: proven, other: proven, waits: true},
		"not compared":             {own: spec.NetworkState{Reason: spec.ReasonRouterLost}, waits: true},
		"starting":                 {own: spec.NetworkState{Reason: spec.ReasonChecksPending}, waits: true},
		"the router is down":       {own: spec.NetworkState{Reason: spec.ReasonRouterDown}},
		"flapping":                 {own: spec.NetworkState{FlappingUntil: time.Unix(1, 0)}, waits: true},
		"cut off, the other flaps": {own: proven, other: spec.NetworkState{FlappingUntil: time.Unix(1, 0)}, yields: true, waits: true},
	} {
		run := runHolderFor(t, time.Minute, onNetwork(spec.InstanceActive, c.own), time.Hour, always(onNetwork(spec.InstanceBackup, c.other)))
		if yields := len(run.yields) > 0; yields != c.yields {
			t.Errorf("%s: the holder yields: %t", name, yields)
		}

		if reason := obstacleOf(onNetwork(spec.InstanceBackup, c.own), onNetwork(spec.InstanceActive, c.other)); (reason != "") != c.waits {
			t.Errorf("%s: the backup's obstacle is %q", name, reason)
		}
	}

	if obstacleOf(onNetwork(spec.InstanceBackup, proven), nil) == "" {
		t.Error("a backup that is cut off preempts an unreadable holder")
	}
	if reason := obstacleOf(onNetwork(spec.InstanceBackup, proven, withoutYieldOn), nil); reason != "" {
		t.Errorf("without yield_on: %s", reason)
	}
}

// obstacleOf returns what keeps a backup from preempting after an hour.
func obstacleOf(backup, holder *spec.Snapshot) (reason string) {
	f := facts{own: backup, others: serving.Cluster{"b": holder}, lasted: func(condition) time.Duration { return time.Hour }}
	for instance := range backup.VRRPInstances {
		reason = obstacleIn(f.preemption(instance, time.Hour))
	}
	return reason
}
