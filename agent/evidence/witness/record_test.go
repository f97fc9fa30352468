package witness

import (
	"fmt"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestWorstEndpointDecidesUnlessItWasNeverOpen(t *testing.T) {
	path := func(verdict spec.Verdict, reason spec.Reason) spec.Answer {
		return spec.Answer{Verdict: verdict, Reason: reason}
	}
	ascending := []record{
		{},
		{path: unverified("why")},
		{path: path(spec.VerdictNo, "never open"), neverOpen: true},
		{path: path(spec.VerdictYes, spec.ReasonWitnessed)},
		{path: path(spec.VerdictNo, spec.ReasonWitnessIsolated)},
		{path: path(spec.VerdictNo, spec.ReasonPathFails)},
	}
	for i, low := range ascending {
		for _, high := range ascending[i+1:] {
			if first, last := pathOf([]record{high, low}), pathOf([]record{low, high}); first != high.path || last != high.path {
				t.Errorf("%+v and %+v give %+v and %+v", low.path, high.path, first, last)
			}
		}
	}
}

func TestAlarmNeedsBothTheRoundsAndTheTime(t *testing.T) {
	for _, test := range []struct {
		rounds int
		lasts  time.Duration
		alarm  bool
	}{{alarmRounds, alarmDelay, true}, {alarmRounds - 1, time.Minute, false}, {alarmRounds, alarmDelay - time.Millisecond, false}} {
		r, began := record{history: history{proven: map[string]bool{"d2": true}}}, time.Now()
		for round := 1; round <= test.rounds; round++ {
			at := map[bool]time.Time{false: began, true: began.Add(test.lasts)}[round == test.rounds]
			if begins := r.add(target{}, observation{Handshakes: silent, witness: "d2"}, false, at); begins != (round == 1) {
				t.Errorf("round %d begins the failure: %t", round, begins)
			}
		}
		if (r.path.Verdict == spec.VerdictNo) != test.alarm {
			t.Errorf("%d rounds in %s: %+v", test.rounds, test.lasts, r.path)
		}
	}
}

func TestPortThatWasNeverOpenIsNotedWhileAnotherOneWorks(t *testing.T) {
	open := record{path: spec.Answer{Verdict: spec.VerdictYes}}
	closed := record{path: spec.Answer{Verdict: spec.VerdictNo, Detail: "refused"}, neverOpen: true}

	if got := (byProtocol{tcp: []record{open, closed}}).path(); got.Verdict != spec.VerdictYes || got.Detail != "refused" {
		t.Errorf("the path is %+v", got)
	}
}

func TestRoundInWhichAWitnessRecoversDoesNotBlameTheHolder(t *testing.T) {
	r := record{history: history{worked: true, proven: map[string]bool{"d2": true}}, failures: alarmRounds}
	for round, want := range []spec.Reason{spec.ReasonWitnessIsolated, spec.ReasonWitnessIsolated, spec.ReasonPathFails} {
		seen := observation{Handshakes: spec.Handshakes{Outcome: spec.HandshakeSilent, Isolated: round == 0}, witness: "d2"}
		if r.add(target{}, seen, false, time.Now()); r.path.Reason != want {
			t.Errorf("round %d: %+v, want %s", round, r.path, want)
		}
	}
}

func TestOneFailureShowsOnlyRightAfterAMove(t *testing.T) {
	for name, test := range map[string]struct {
		rounds []spec.Handshakes
		want   string
	}{
		"the first round fails": {[]spec.Handshakes{silent}, "unknown path_fails"},
		"so does the second":    {[]spec.Handshakes{silent, silent}, "unknown path_fails"},
		"the second succeeds":   {[]spec.Handshakes{silent, answered}, "yes witnessed"},
		"only the second fails": {[]spec.Handshakes{answered, silent}, "yes witnessed"},
	} {
		r := record{history: history{worked: true, proven: map[string]bool{"d2": true}}}
		for _, result := range test.rounds {
			r.add(target{}, observation{Handshakes: result, witness: "d2"}, false, time.Now())
		}

		if got := fmt.Sprint(r.path.Verdict, " ", r.path.Reason); got != test.want {
			t.Errorf("%s: the path is %q, want %q", name, got, test.want)
		}
	}
}
