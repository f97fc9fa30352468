package election

import (
	"testing"
	"time"
)

func TestShortPauseInFaultKeepsTheSilence(t *testing.T) {
	t.Parallel()

	const longest = maxUnattended * second
	down := activeDownInterval(100, second)

	for pause, want := range map[time.Duration]time.Duration{longest: down - longest, longest + 1: down} {
		s := &scripted{Machine: NewMachine(listening(nil))}
		if got := s.do(Fault{}, peer(150)).pause(pause).do(Startup{}).untilActive(); got != want {
			t.Errorf("pause of %s: active after %s, want %s", pause, got, want)
		}
	}
}

func TestRouterWithoutPartnersWaitsForNoVerdict(t *testing.T) {
	t.Parallel()

	skew := SkewTime(100, second)
	for partners, want := range map[int]time.Duration{0: skew, 1: skew + maxVerdictTime} {
		s := &scripted{Machine: NewMachine(listening(func(p *Parameters) { p.Partners = partners }))}
		if got := s.do(Fault{}, peer(0), Startup{}).untilActive(); got != want {
			t.Errorf("%d partners: active after %s, want %s", partners, got, want)
		}
	}
}

func TestRegularAdvertsInFaultLeaveNoTimerToExpire(t *testing.T) {
	t.Parallel()

	s := &scripted{Machine: NewMachine(listening(nil))}
	if at, _ := s.do(Fault{}, peer(150)).Deadline(); at <= second || at > maxUnattended*second {
		t.Errorf("the deadline is %s, want one after the next advert and before a suspension", at)
	}
}
