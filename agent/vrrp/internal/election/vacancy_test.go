package election

import (
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// scripted runs a Machine on time, unless it is paused.
type scripted struct {
	*Machine
	now time.Duration
}

func listening(change func(*Parameters)) Parameters {
	p := fast(100, nil)
	p.NeedsPermit, p.Listening, p.Partners = false, true, 2
	if change != nil {
		change(&p)
	}
	return p
}

func (s *scripted) do(events ...Event) *scripted {
	for _, ev := range events {
		s.Step(s.now, ev)
	}
	return s
}

// wait ends early if the router becomes active.
func (s *scripted) wait(d time.Duration) *scripted {
	for until := s.now + d; s.State() != spec.InstanceActive; s.do(Timer{}) {
		deadline, pending := s.Deadline()
		if !pending || deadline > until {
			s.now = until
			break
		}
		s.now = max(s.now, deadline)
	}
	return s
}

func (s *scripted) pause(d time.Duration) *scripted {
	s.now += d
	return s
}

func (s *scripted) untilActive() time.Duration {
	began := s.now
	if s.wait(time.Minute).State() != spec.InstanceActive {
		return never
	}
	return s.now - began
}

func TestLeavingFaultCountsOnlyProvenSilence(t *testing.T) {
	t.Parallel()

	const long = time.Minute
	down := activeDownInterval(100, second)
	working := Configure{listening(nil)}
	linkDown := Configure{listening(func(p *Parameters) { p.Listening = false })}
	blocking := Configure{listening(func(p *Parameters) { p.Unheard = true })}

	for name, c := range map[string]struct {
		inFault func(*scripted)
		want    time.Duration
	}{
		"resignation":     {func(s *scripted) { s.do(peer(150), peer(0)) }, 0},
		"successor":       {func(s *scripted) { s.do(peer(0), peer(120)) }, down},
		"silence":         {func(s *scripted) { s.do(peer(150)).wait(long) }, 0},
		"partial silence": {func(s *scripted) { s.do(peer(150)).wait(2 * second) }, down - 2*second},
		"longer interval": {func(s *scripted) { s.do(from("192.0.2.9", 150, 10*second)).wait(9 * second) }, down},
		"link down":       {func(s *scripted) { s.do(peer(0), linkDown).wait(long).do(working) }, down},
		"blocking port":   {func(s *scripted) { s.do(blocking).wait(long).do(working).wait(second) }, down - second},
		"new socket":      {func(s *scripted) { s.do(peer(0)).wait(long).do(Relisten{}) }, down},
		"suspension":      {func(s *scripted) { s.do(peer(0)).pause(3 * second) }, down},
		"handover":        {func(s *scripted) { s.Machine = RestoreMachine(s.wait(long).Snapshot()) }, down},
		"hold":            {func(s *scripted) { s.do(peer(0), Configure{listening(func(p *Parameters) { p.Hold = true })}) }, never},
		"sync group":      {func(s *scripted) { s.do(peer(0), Configure{listening(func(p *Parameters) { p.Grouped = true })}) }, never},
	} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		c.inFault(s.do(Fault{}))

		if got := s.do(Startup{}, Succeed{s.now}).untilActive(); got != c.want {
			t.Errorf("%s: active after %s, want %s", name, got, c.want)
		}
	}
}

func TestVerdictsMoveTheTimer(t *testing.T) {
	t.Parallel()

	const at = second
	down, skew, fastSkew := activeDownInterval(100, second), SkewTime(100, second), SkewTime(100, fastSkewInterval)
	pair := Configure{listening(func(p *Parameters) { p.Partners = 1 })}

	for name, c := range map[string]struct {
		events []Event
		want   time.Duration
	}{
		"resigned":               {[]Event{peer(0)}, skew},
		"resigned, succeed":      {[]Event{peer(0), Succeed{at}}, 0},
		"resigned, give way":     {[]Event{peer(0), GiveWay{at}, GiveWay{at}, Succeed{at}}, skew + maxVerdictTime},
		"earlier vacancy":        {[]Event{peer(0), Succeed{at - 1}}, skew},
		"already filled":         {[]Event{peer(0), peer(120), Succeed{at}}, down},
		"filled by a lower one":  {[]Event{peer(0), peer(90), Succeed{at}}, skew},
		"end of a split brain":   {[]Event{from("192.0.2.9", 0, second), Succeed{at}}, skew},
		"dropped":                {[]Event{peer(90)}, fastSkew + maxVerdictTime},
		"dropped, succeed":       {[]Event{peer(90), peer(90), Succeed{at}}, fastSkew},
		"dropped in a pair":      {[]Event{pair, peer(90)}, fastSkew},
		"recovered":              {[]Event{peer(0), Fault{}, Startup{}}, skew + maxVerdictTime},
		"recovered, doubt":       {[]Event{peer(0), Fault{}, Startup{}, Doubt{at}}, down},
		"recovered and preempts": {[]Event{peer(0), Fault{}, Startup{}, Succeed{at}, peer(90)}, down},
	} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		s.do(Startup{}, peer(150)).wait(at).do(c.events...)

		if got := s.untilActive(); got != c.want {
			t.Errorf("%s: active after %s, want %s", name, got, c.want)
		}
	}
}

func TestClaimDefersAfterAYieldOrAVeto(t *testing.T) {
	t.Parallel()

	for ev, want := range map[Event]bool{Yield{}: true, Veto{}: true, Permit{}: false} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		if got := s.do(Startup{}, peer(90), ev, peer(0), peer(0)).Claim(); got.Defers != want {
			t.Errorf("after %T: %+v", ev, got)
		}
	}
}

// A router that misses adverts only while its link is down or its process is suspended never takes over from a working one,
// whenever it leaves fault and whatever the verdict is.
func TestElection_LeavingFaultNeverDisplacesAWorkingRouter(t *testing.T) {
	t.Parallel()

	testmark.Seeds(t, 1000, func(t *testing.T, seed uint64) {
		random := rand.New(rand.NewPCG(seed, 0))
		advert := Advert{Source: netip.MustParseAddr("192.0.2.9"), Priority: 150, Interval: second}
		s := &scripted{Machine: NewMachine(listening(nil))}

		for range 20 {
			s.do(Fault{})
			gap := time.Duration(random.Int64N(int64(6 * second)))

			switch random.IntN(3) {
			case 0:
				s.pause(gap)
			case 1:
				s.do(Configure{listening(func(p *Parameters) { p.Listening = false })}).wait(gap).do(Configure{listening(nil)})
			default:
				for range gap / second {
					s.wait(second).do(advert)
				}
			}

			if s.do(Startup{}, Succeed{s.now}).wait(second).State() == spec.InstanceActive {
				t.Fatalf("seed %d: active at %s", seed, s.now)
			}
			s.do(advert)
		}
	})
}

func TestEveryKindOfClaimDefersUntilTheYieldExpires(t *testing.T) {
	t.Parallel()

	for cause, events := range map[spec.VacancyCause][]Event{
		spec.VacancyResigned:  {Startup{}, peer(150), peer(0)},
		spec.VacancyDropped:   {Startup{}, peer(150), peer(90)},
		spec.VacancyRecovered: {peer(0), Startup{}},
		spec.VacancyRejoined:  {Startup{}, Rejoin{}},
	} {
		for elapsed, want := range map[time.Duration]bool{deferral - 1: true, deferral: false} {
			s := &scripted{Machine: NewMachine(listening(nil))}
			if got := s.do(Yield{}, Fault{}).pause(elapsed).do(events...).Claim(); got.Cause != cause || got.Defers != want {
				t.Errorf("%s, %s after a yield: %+v", cause, elapsed, got)
			}
		}
	}
}

func TestRouterThatMustWaitClaimsNothing(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		events []Event
		want   bool
	}{
		"dropped":       {[]Event{peer(150), peer(90)}, true},
		"veto":          {[]Event{peer(150), peer(90), Veto{}}, false},
		"hold":          {[]Event{peer(0), Configure{listening(func(p *Parameters) { p.Hold = true })}}, false},
		"blocking port": {[]Event{Rejoin{}, Configure{listening(func(p *Parameters) { p.Unheard = true })}}, false},
	} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		if got := s.do(Startup{}).do(c.events...).Claim(); got.Exists() != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestBackupThatGivesWayTakesOverBeforeTheResignationIsWithdrawn(t *testing.T) {
	t.Parallel()

	for _, interval := range []time.Duration{10 * ms, 100 * ms, second} {
		s := &scripted{Machine: NewMachine(own(lowestPriority))}
		s.do(Startup{}, from("192.0.2.9", 150, interval), from("192.0.2.9", 0, interval), GiveWay{})

		if got := s.untilActive(); got <= SkewTime(lowestPriority, interval) || got >= successorTimeout(interval) {
			t.Errorf("interval %s: active after %s", interval, got)
		}
	}
}

func TestLastActiveRouterIsKnownInBackupAndInFault(t *testing.T) {
	t.Parallel()

	s := &scripted{Machine: NewMachine(listening(nil))}
	s.do(Startup{})
	for _, ev := range []Event{peer(150), Fault{}} {
		if got := s.do(ev).LastActive(); got != peer(150).Source {
			t.Errorf("in %s: %s", s.State(), got)
		}
	}
}
