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

func TestFailureReportsARefusalAndAControlThatResponds(t *testing.T) {
	for name, test := range map[string]struct {
		probe      spec.Handshakes
		control    spec.HandshakeOutcome
		controlled bool
		want       string
	}{
		"silence":                {silent, "", false, "get no response"},
		"a refusal":              {refused, "", false, "are refused"},
		"the control responds":   {silent, spec.HandshakeAnswered, true, "get no response, although the active director responds on its own address"},
		"the control is refused": {silent, spec.HandshakeRefused, true, "get no response"},
	} {
		seen := observation{Handshakes: test.probe, witness: "d2", controlled: test.controlled}
		seen.Control = test.control

		got := seen.failure(target{endpoint: endpoint}, false)
		if got.Detail != "connections from d2 to 192.0.2.100:80 "+test.want || got.Refused != (test.probe == refused) {
			t.Errorf("%s: %+v, want %q", name, got, test.want)
		}
	}
}

func TestAlarmOutlastsARateLimitUntilTheLongestPause(t *testing.T) {
	r := record{path: spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails}}
	limited := observation{Handshakes: spec.Unusable("a rate limit"), limited: true}

	for round, want := range []spec.Verdict{spec.VerdictNo, spec.VerdictNo, spec.VerdictNo, spec.VerdictNo, spec.VerdictUnknown} {
		if r.add(target{}, limited, false, time.Now()); r.path.Verdict != want {
			t.Errorf("round %d: %+v, want %s", round, r.path, want)
		}
	}
}

func TestOnlyUnexplainedRefusalsOfAPortThatNeverWorkedCount(t *testing.T) {
	for name, test := range map[string]struct {
		seen            observation
		excused, worked bool
		want            int
	}{
		"a refusal":              {seen: observation{Handshakes: refused}, want: 1},
		"silence":                {seen: observation{Handshakes: silent}},
		"this host's firewall":   {seen: observation{Handshakes: refused, filtered: true}},
		"failing health checks":  {seen: observation{Handshakes: refused}, excused: true},
		"a port that has worked": {seen: observation{Handshakes: refused}, worked: true},
	} {
		r := record{history: history{worked: test.worked}}
		if r.add(target{}, test.seen, test.excused, time.Now()); r.refusals != test.want {
			t.Errorf("%s: %d refusals, want %d", name, r.refusals, test.want)
		}
	}
}

func TestFirstFailureIsUnverifiedOnlyForANewEndpoint(t *testing.T) {
	for want, known := range map[spec.Reason]spec.Answer{
		spec.ReasonUnverified: {},
		spec.ReasonWitnessed:  {Verdict: spec.VerdictYes, Reason: spec.ReasonWitnessed},
	} {
		r := record{path: known}
		if r.add(target{declared: true}, observation{Handshakes: refused}, false, time.Now()); r.path.Reason != want {
			t.Errorf("after %+v: %+v, want %s", known, r.path, want)
		}
	}
}

func TestAlarmIsLossyOnlyAfterARecentResponse(t *testing.T) {
	for age, want := range map[time.Duration]spec.Reason{4*period - time.Millisecond: spec.ReasonPathLossy, 4 * period: spec.ReasonPathFails} {
		now := time.Now()
		r := record{history: history{worked: true, proven: map[string]bool{"d2": true}}, failures: alarmRounds, since: now.Add(-time.Hour)}
		r.add(target{}, observation{Handshakes: lossy, witness: "d2"}, false, now.Add(-age))

		if r.add(target{}, observation{Handshakes: silent, witness: "d2"}, false, now); r.path.Reason != want || r.neverOpen {
			t.Errorf("%s after a response: %+v, never open: %t, want %s", age, r.path, r.neverOpen, want)
		}
	}
}
