package election

import "testing"

func TestPostponedPreemptionDoesNotCountAsFollowing(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		event Event
		want  bool
	}{
		"preempt off":     {Configure{listening(func(p *Parameters) { p.Preempt = false })}, true},
		"manual failover": {Failover{}, true},
		"hold":            {Configure{listening(func(p *Parameters) { p.Hold = true })}, false},
		"preempt_delay":   {Configure{listening(func(p *Parameters) { p.PreemptDelay = second })}, false},
	} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		if got := s.do(Startup{}, c.event, peer(90)).Following(); got != c.want {
			t.Errorf("%s: following is %t", name, got)
		}
	}
}

func TestRouterThatYieldsWithItsGroupKnowsNoActiveRouter(t *testing.T) {
	t.Parallel()

	m, at := active(t, own(100))
	expect(t, m, at, GroupYield{}, SendAdvert{0}, ReleaseAfterTakeover{})
	if got := m.ActiveRouter(); got.IsValid() {
		t.Errorf("the active router is %s", got)
	}
}

func TestRaisedPriorityNeedsAPermitEvenAfterTheRivalsDrop(t *testing.T) {
	t.Parallel()

	for priority, want := range map[uint8]bool{100: false, 101: true} {
		p := gated(100)
		p.PreemptDelay = second
		s := &scripted{Machine: NewMachine(p)}
		s.do(Startup{}, peer(150), peer(90))

		p.Priority = priority
		if got := s.do(Configure{p}).wait(second).do(peer(90)).AwaitsPermit(); got != want {
			t.Errorf("from priority 100 to %d: awaits a permit is %t", priority, got)
		}
	}
}
