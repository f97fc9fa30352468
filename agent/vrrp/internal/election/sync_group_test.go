package election

import "testing"

func TestDecideGroup_AllAreActiveOrNone(t *testing.T) {
	t.Parallel()
	activeOne := func() *Machine {
		m := NewMachine(own(255))
		m.Step(0, Startup{})
		return m
	}
	listening := func() *Machine {
		m := NewMachine(grouped(200))
		m.Step(0, Startup{})
		return m
	}
	readyOne := func() *Machine {
		m := listening()
		m.Step(4*second, Timer{})
		return m
	}
	following := func() *Machine {
		m := listening()
		m.Step(0, peer(254))
		return m
	}
	faulty := func() *Machine {
		m := listening()
		m.Step(0, Fault{})
		return m
	}
	type machines []func() *Machine
	for name, test := range map[string]struct {
		members machines
		want    GroupDecision
	}{
		"all ready":                      {machines{readyOne, readyOne}, ActivateAll},
		"all ready or active":            {machines{readyOne, activeOne}, ActivateAll},
		"all active":                     {machines{activeOne, activeOne}, KeepStates},
		"one listens still":              {machines{readyOne, listening}, KeepStates},
		"a new one listens":              {machines{activeOne, listening}, KeepStates},
		"one follows":                    {machines{readyOne, following}, KeepStates},
		"one follows, another is active": {machines{activeOne, readyOne, following}, YieldAll},
		"all follow":                     {machines{following, following}, KeepStates},
		"one in fault":                   {machines{readyOne, faulty}, KeepStates},
	} {
		var members []*Machine
		for _, m := range test.members {
			members = append(members, m())
		}
		if got := DecideGroup(members); got != test.want {
			t.Errorf("%s: %d, want %d", name, got, test.want)
		}
	}
}
