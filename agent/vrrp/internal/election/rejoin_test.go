package election

import (
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (s *scripted) loseLink(outage time.Duration) *scripted {
	s.do(Fault{}, Configure{listening(func(p *Parameters) { p.Listening = false })}).wait(outage)
	return s.do(Configure{listening(nil)}, Startup{}, Rejoin{})
}

func TestOnlyAVerdictShortensTheElectionAfterALinkReturns(t *testing.T) {
	t.Parallel()
	const returned = time.Minute
	down := activeDownInterval(100, second)

	for name, c := range map[string]struct {
		events []Event
		want   time.Duration
	}{
		"verdict":         {[]Event{Succeed{returned}}, 0},
		"no verdict":      {nil, down},
		"an advert first": {[]Event{peer(50), Succeed{returned}}, down},
	} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		if got := s.loseLink(returned).do(c.events...).untilActive(); got != c.want {
			t.Errorf("%s: active after %s, want %s", name, got, c.want)
		}
	}
}

func TestAFlappingLinkSkipsOnlyOneElection(t *testing.T) {
	t.Parallel()

	s := &scripted{Machine: NewMachine(listening(nil))}
	for i, want := range []time.Duration{0, activeDownInterval(100, second)} {
		s.loseLink(second)
		if got := s.do(Succeed{s.now}).untilActive(); got != want {
			t.Errorf("outage %d: active after %s, want %s", i+1, got, want)
		}
	}
}

func TestARouterThatWasDeafOnlyBrieflyResumesAtOnce(t *testing.T) {
	t.Parallel()

	for deaf, staysMuted := range map[time.Duration]bool{second / 2: false, second: true, 2 * second: true} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		s.do(Startup{}).untilActive()
		s.do(Configure{listening(func(p *Parameters) { p.Deaf = true })}).pause(deaf)

		if s.do(Configure{listening(nil)}, Timer{}).Muted() != staysMuted {
			t.Errorf("after %s: muted is %t", deaf, !staysMuted)
		}
	}
}

func TestTheLoserOfAPartitionDoesNotAnnounceWhenItEnds(t *testing.T) {
	t.Parallel()

	for _, hasBetterRival := range []bool{true, false} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		s.do(Startup{}).untilActive()
		if got := s.Step(s.now, Reconnected{}); !slices.Equal(got, []Action{SendAdvert{100}}) {
			t.Errorf("the first actions are %v", got)
		}
		if hasBetterRival {
			s.do(peer(150))
		}

		if announces := slices.Contains(s.Step(s.now+announceGap, Timer{}), Action(Announce{})); announces == hasBetterRival {
			t.Errorf("with a better rival: %t, it announces: %t", hasBetterRival, announces)
		}
	}
}

func TestOnlyAFitRouterWithoutOtherEvidenceRejoins(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		inFault func(*scripted)
		want    spec.VacancyCause
	}{
		"no evidence":     {func(*scripted) {}, spec.VacancyRejoined},
		"proven silence":  {func(s *scripted) { s.wait(time.Minute) }, spec.VacancyRecovered},
		"no partners":     {func(s *scripted) { s.do(Configure{listening(func(p *Parameters) { p.Partners = 0 })}) }, ""},
		"deaf":            {func(s *scripted) { s.do(Configure{listening(func(p *Parameters) { p.Deaf = true })}) }, ""},
		"manual failover": {func(s *scripted) { s.do(Failover{}) }, ""},
	} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		c.inFault(s.do(Fault{}))

		if got := s.do(Startup{}, Rejoin{}).Claim().Cause; got != c.want {
			t.Errorf("%s: the cause is %q, want %q", name, got, c.want)
		}
	}
}

func TestRouterSkipsAnElectionAgainAfterTheGap(t *testing.T) {
	t.Parallel()

	for outage, want := range map[time.Duration]bool{rejoinGap - 1: false, rejoinGap: true} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		s.loseLink(second).do(Succeed{second}).untilActive()

		if got := s.loseLink(outage).Claim().Exists(); got != want {
			t.Errorf("after %s: claims is %t", outage, got)
		}
	}
}
