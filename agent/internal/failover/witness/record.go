package witness

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// An alarm needs this many failed rounds in a row, over this much time. A proxy that reloads or a lost packet raises none.
	alarmRounds = 4
	alarmDelay  = 2 * time.Second
)

// observation is what the witnesses saw of an endpoint in one round.
type observation struct {
	spec.Handshakes
	witness string
	// intercepted means that the handshakes were answered without passing through IPVS.
	intercepted bool
}

func (o observation) succeeded() bool { return o.Outcome == spec.HandshakeAnswered && !o.intercepted }

func (o observation) failed() bool {
	return o.Outcome == spec.HandshakeRefused || o.Outcome == spec.HandshakeSilent || o.intercepted
}

// gap returns what answered handshakes have not tested, or "".
func (o observation) gap() string {
	if !o.OneWay {
		return ""
	}
	return o.witness + " reaches the nat servers, but shares their network, so it cannot test the return path"
}

// describe explains a failure. partial means that other handshakes were answered.
func (o observation) describe(endpoint netip.AddrPort, partial bool) string {
	if o.intercepted {
		return fmt.Sprintf("connections to %s bypass IPVS: something else responds, such as a container that publishes the port", endpoint)
	}

	subject := "connections"
	if partial {
		subject = "some connections"
	}
	result := "get no response"
	if o.Outcome == spec.HandshakeRefused {
		result = "are refused"
	}

	return fmt.Sprintf("%s from %s to %s %s", subject, o.witness, endpoint, result)
}

// record is the evidence about one endpoint. Witness.mu guards it.
//
// A credible failure that nothing excuses makes the endpoint suspect, and leaves its path as it was. After alarmRounds such
// failures in a row, over at least alarmDelay, the alarm sets the path to No. Any other result ends the series and replaces
// the path. Only proven survives when the VIP moves away.
type record struct {
	path spec.Answer
	// proven has the witnesses that have succeeded. A firewall may block the others for good.
	proven map[string]bool
	// blocked means that the last handshake of a witness that has never succeeded got no response.
	blocked bool
	// neverOpen is set with the alarm for a declared port that has never been open.
	neverOpen bool
	// failures counts the failed rounds in a row, since a time. answered is when one of them last had a response too.
	failures        int
	since, answered time.Time
	// scheduled is the service's connection counter in the last round, and stalls counts the rounds with a response but no
	// change.
	scheduled uint64
	stalls    int
}

func unverified(why string) spec.Answer {
	return spec.Answer{Verdict: spec.VerdictUnknown, Reason: spec.ReasonUnverified, Detail: why}
}

func (r *record) isSuspect() bool { return r.failures > 0 && r.path.Verdict != spec.VerdictNo }

// add takes in the result of a round, and reports whether it begins a failure.
func (r *record) add(t target, seen observation, excused bool, now time.Time) (begins bool) {
	failures := r.failures
	r.failures = 0
	r.neverOpen = false
	r.blocked = false

	switch {
	case seen.succeeded():
		r.proven[seen.witness] = true
		r.path = spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonWitnessed}
		if seen.OneWay {
			r.path = unverified(seen.gap())
		}
	case !seen.failed():
		r.path = unverified(seen.Reason)
	case excused:
		r.path = spec.Answer{}
	case !r.isCredible(t, seen):
		r.path = unverified(seen.describe(t.endpoint, false) + ", and none has succeeded yet")
		r.blocked = seen.Outcome == spec.HandshakeSilent
	default:
		r.failures = failures + 1
		if failures == 0 {
			r.since = now
		}
		if seen.Answered > 0 {
			r.answered = now
		}

		if r.failures >= alarmRounds && now.Sub(r.since) >= alarmDelay {
			recentlyAnswered := r.answered.After(r.since) && now.Sub(r.answered) < 4*period
			r.raiseAlarm(t, seen, recentlyAnswered)
		}
	}

	return r.failures == 1
}

// isCredible reports whether a failure affects clients too. Otherwise a firewall may block only the witness, or the port
// may never have been intended to be open.
func (r *record) isCredible(t target, seen observation) bool {
	declaredPortIsClosed := t.declared && seen.Outcome == spec.HandshakeRefused
	return r.proven[seen.witness] || seen.intercepted || declaredPortIsClosed
}

// raiseAlarm sets the path to No. partial means that some handshakes are still answered.
func (r *record) raiseAlarm(t target, seen observation, partial bool) {
	r.path = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails, Detail: seen.describe(t.endpoint, partial)}
	switch {
	case seen.intercepted:
		r.path.Reason = spec.ReasonIntercepted
	case partial:
		r.path.Reason = spec.ReasonPathLossy
	case !r.proven[seen.witness]:
		r.neverOpen = true
	}
}

// pathOf combines the endpoints of one object. A program need not listen on every VIP of its instance, so a port that has
// never been open counts only if no endpoint works.
func pathOf(records []record) spec.Answer {
	rank := func(r record) int {
		switch {
		case r.path.Verdict == spec.VerdictNo && !r.neverOpen:
			return 4
		case r.path.Verdict == spec.VerdictYes:
			return 3
		case r.path.Verdict == spec.VerdictNo:
			return 2
		case r.path.Verdict == spec.VerdictUnknown:
			return 1
		}
		return 0
	}

	return slices.MaxFunc(records, func(a, b record) int { return cmp.Compare(rank(a), rank(b)) }).path
}
