package readiness

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	provenCut   = spec.NetworkState{Reason: spec.ReasonCutOff, ReachedBy: "b"}
	unprovenCut = spec.NetworkState{Reason: spec.ReasonCutOff}
	noNeighbor  = spec.NetworkState{Reason: spec.ReasonNoNeighbor}
	routerDown  = spec.NetworkState{Reason: spec.ReasonRouterDown}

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
		s.CheckScripts["db"] = databaseMember(state, spec.CheckScriptState{Passing: true}).director.CheckScripts["db"]
	}
	return s
}

func (p plight) member(yieldOn []string) member {
	s := p.snapshot(spec.InstanceBackup, yieldOn)
	return member{s, s.VRRPInstances["web"]}
}

func TestGraverHarmDecides(t *testing.T) {
	t.Parallel()
	slow, cut, down := plight{proxy: proxySlow}, plight{proxy: proxyWorks, network: provenCut}, plight{proxy: proxyDown}
	primary := plight{proxy: proxyWorks, primary: true}

	for name, c := range map[string]struct {
		own, other plight
		yieldOn    []string
		want       harm
	}{
		"cut off, the other is slow":       {cut, slow, allFacts, cutOff},
		"cut off, the other is down":       {cut, down, allFacts, noHarm},
		"down, the other is cut off":       {down, cut, allFacts, serviceDown},
		"down, the other is slow":          {down, slow, allFacts, noHarm},
		"slow, the other is cut off":       {slow, cut, allFacts, noHarm},
		"slow, the other may be cut off":   {slow, plight{proxy: proxyWorks, network: noNeighbor}, allFacts, noHarm},
		"slow, the router is down for all": {slow, plight{proxy: proxyWorks, network: routerDown}, allFacts, serviceImpaired},
		"cut off, both are down":           {plight{proxy: proxyDown, network: provenCut}, down, allFacts, cutOff},
		"two primaries":                    {plight{proxyDown, provenCut, true}, primary, allFacts, noHarm},
		"an unnamed fact prevents a move":  {cut, down, []string{spec.YieldOnNetwork}, noHarm},
		"an unnamed fact causes none":      {down, cut, []string{spec.YieldOnNetwork}, noHarm},
	} {
		if got := c.own.member(c.yieldOn).reasonToYield(c.other.member(c.yieldOn)); got.harm != c.want {
			t.Errorf("%s: the reason to yield is %+v, want the harm %d", name, got, c.want)
		}
	}
}

// everyMember combines all facts with several settings, because two directors have different ones during an apply.
func everyMember() (all []member) {
	for _, yieldOn := range [][]string{nil, allFacts[:1], allFacts[1:2], allFacts[2:], allFacts} {
		for _, proxy := range []spec.CheckScriptState{proxyWorks, proxyFalters, proxySlow, proxyDown} {
			for _, network := range []spec.NetworkState{{}, provenCut, unprovenCut, noNeighbor, routerDown} {
				all = append(all, plight{proxy, network, false}.member(yieldOn), plight{proxy, network, true}.member(yieldOn))
			}
		}
	}
	return all
}

func TestNoFactReversesAYield(t *testing.T) {
	t.Parallel()
	all := everyMember()

	for _, holder := range all {
		for _, successor := range all {
			if holder.reasonToYield(successor).harm == noHarm {
				continue
			}

			for fault, found := range map[string]bool{
				"the holder does not poll":   !holder.seeksSuccessor(),
				"the successor stays backup": successor.reasonToStayBackup(holder).harm != noHarm,
				"the successor yields too":   successor.reasonToYield(holder).harm != noHarm,
				"the former holder preempts": holder.reasonToStayBackup(successor).harm == noHarm,
			} {
				if found {
					t.Fatalf("%s:\nholder %+v\nsuccessor %+v", fault, holder.Object, successor.Object)
				}
			}
		}
	}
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
