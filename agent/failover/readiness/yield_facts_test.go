package readiness

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	provenCut  = spec.NetworkState{Reason: spec.ReasonCutOff, ReachedBy: "b"}
	noNeighbor = spec.NetworkState{Reason: spec.ReasonNoNeighbor}

	allFacts = []string{spec.YieldOnService, spec.YieldOnNetwork, spec.YieldOnSuperseded}
)

// plight is what each of the facts shows on one director.
type plight struct {
	proxy   spec.CheckScriptState
	network spec.NetworkState
	primary bool
}

// snapshot names every director "b", so that provenCut applies to either of two.
func (p plight) snapshot(state spec.InstanceState, yieldOn []string) *spec.Snapshot {
	s := proxyDirector(state, p.proxy, func(v *instanceObject) {
		v.Spec.YieldOn, v.Status.Network = yieldOn, p.network
		v.Status.Network.Detail = p.network.Reason
		if p.primary {
			v.Spec.TrackScripts["db"] = spec.Track{}
		}
	})
	s.Name = "b"

	if p.primary {
		ofDatabase(spec.RolePrimary, "")(s)
	}
	return s
}

func TestNoOtherRuleMovesVIPsToAHazard(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		backup  plight
		yieldOn []string
		moves   bool
	}{
		"in order":         {plight{proxy: proxyWorks}, allFacts, true},
		"cut off":          {plight{proxy: proxyWorks, network: provenCut}, allFacts, false},
		"no neighbor":      {plight{proxy: proxyWorks, network: noNeighbor}, allFacts, false},
		"second primary":   {plight{proxy: proxyWorks, primary: true}, allFacts, false},
		"without yield_on": {plight{proxyWorks, noNeighbor, true}, nil, true},
	} {
		holder := plight{proxy: proxyWorks, primary: c.backup.primary}.snapshot(spec.InstanceActive, c.yieldOn)
		backup := c.backup.snapshot(spec.InstanceBackup, c.yieldOn)
		f := facts{own: holder, others: serving.Cluster{"b": backup}, lasted: func(condition) time.Duration { return time.Hour }}
		if obstacle, _ := f.withoutSuccessor("web"); (obstacle == "") != c.moves {
			t.Errorf("%s: the obstacle to a failover is %q", name, obstacle)
		}

		f.own = withFailingServer(holder)
		if obstacle, _ := f.withoutSuccessor("web"); (obstacle == "") != c.moves {
			t.Errorf("%s: the obstacle to a failing holder's failover is %q", name, obstacle)
		}
		if m := f.yield(spec.KindVRRPInstance.Named("web"), time.Hour); m.isDue() != c.moves {
			t.Errorf("%s: the failing holder's move is %+v", name, m)
		}
		if obstacle := obstacleOf(backup, f.own); (obstacle == "") != c.moves {
			t.Errorf("%s: the obstacle to a preemption is %q", name, obstacle)
		}
	}
}
