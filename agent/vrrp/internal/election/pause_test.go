package election

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// balancing returns a router that has sent its last advert at time 0.
func balancing(change func(*Parameters)) *Machine {
	p := Parameters{
		Version: 3, Primary: netip.MustParseAddr("192.0.2.1"), Priority: 150, Interval: time.Second,
		Preempt: true, NeedsPermit: true, LeavesAfterPause: true,
	}
	change(&p)

	m := NewMachine(p)
	m.Step(0, Resume{})
	m.Step(0, Startup{})
	return RestoreMachine(m.Snapshot())
}

var successorAdvert = Advert{Source: netip.MustParseAddr("192.0.2.2"), Priority: 100, Interval: time.Second}

func TestFirstStepAfterAPause(t *testing.T) {
	asIs := func(*Parameters) {}
	forProxy := func(p *Parameters) { p.LeavesAfterPause = false }
	asOwner := func(p *Parameters) { p.Priority = 255 }
	const tooShort, short, long = 3400 * time.Millisecond, 3500 * time.Millisecond, 30 * time.Second

	for name, c := range map[string]struct {
		change  func(*Parameters)
		silence time.Duration
		event   Event
		want    []Action
	}{
		"too short for a takeover":         {asIs, tooShort, Timer{}, []Action{SendAdvert{150}}},
		"the successor's advert is queued": {asIs, short, successorAdvert, []Action{SendAdvert{0}, ReleaseAfterTakeover{}}},
		"no advert is queued":              {asIs, short, Timer{}, nil},
		"every backup has taken over":      {asIs, 4 * time.Second, Timer{}, []Action{SendAdvert{0}}},
		"a long pause":                     {asIs, long, Timer{}, []Action{SendAdvert{0}}},
		"a proxy":                          {forProxy, short, successorAdvert, []Action{SendAdvert{150}, Announce{}}},
		"a proxy after a long pause":       {forProxy, long, Timer{}, []Action{SendAdvert{0}, Release{}}},
		"an owner":                         {asOwner, short, Timer{}, []Action{SendAdvert{255}}},
	} {
		m := balancing(c.change)
		if got := m.Step(c.silence, c.event); !slices.Equal(got, c.want) {
			t.Errorf("%s: the actions are %#v, want %#v", name, got, c.want)
		}
		if stays := m.State() == spec.InstanceActive; stays != (m.SilentFor() == 0) || !stays && m.SilentFor() != c.silence {
			t.Errorf("%s: the router is %s, and reports a silence of %s", name, m.State(), m.SilentFor())
		}
	}
}

func TestRouterListensAfterAPauseThatMayHaveCausedATakeover(t *testing.T) {
	const silence = 3500 * time.Millisecond

	m := balancing(func(*Parameters) {})
	m.Step(silence, Timer{})
	if m.Step(silence+maxListening/2, successorAdvert); m.State() != spec.InstanceBackup || m.SilentFor() != silence {
		t.Errorf("after a successor's advert, the router is %s, and reports a silence of %s", m.State(), m.SilentFor())
	}

	m = balancing(func(*Parameters) {})
	m.Step(silence, Timer{})
	if got := m.Step(silence+maxListening, Timer{}); !slices.Equal(got, []Action{SendAdvert{150}}) {
		t.Errorf("without an advert, the actions are %#v", got)
	}
	if m.Step(silence+2*maxListening, successorAdvert); m.State() != spec.InstanceActive {
		t.Errorf("after a later advert, the router is %s", m.State())
	}
}

func TestPausedRouterWithoutASuccessorKeepsItsAddresses(t *testing.T) {
	m := balancing(func(*Parameters) {})
	m.Step(10*time.Second, Timer{})

	deadline, _ := m.Deadline()
	if got := m.Step(deadline, Timer{}); deadline > 12*time.Second || !slices.Equal(got, []Action{SendAdvert{150}, Announce{}}) {
		t.Errorf("at %s, the actions are %#v", deadline, got)
	}
}

func TestPausedRouterNeedsAPermitUntilItsSuccessorFails(t *testing.T) {
	m := balancing(func(*Parameters) {})

	const lastAdvert = 20 * time.Second
	for now := 4 * time.Second; now <= lastAdvert; now += time.Second {
		m.Step(now, successorAdvert)
		if m.Step(now, Timer{}); m.State() != spec.InstanceBackup {
			t.Fatalf("at %s, the router is %s", now, m.State())
		}
	}

	if m.Step(lastAdvert+m.Parameters().ActiveDownInterval(time.Second), Timer{}); m.State() != spec.InstanceActive {
		t.Errorf("the router is %s after its successor has failed", m.State())
	}
}
