package witness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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

	// filtered means that this host's firewall drops the witness's probes, and limited that it may have dropped these.
	filtered, limited bool
	// controlled means that the endpoint has worked before, and that the witness does reach this director.
	controlled bool
	// wantsTrace means that a trace would help to judge the next failure.
	wantsTrace bool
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
	return o.witness + " cannot test the return path, because the real servers' responses to it bypass the active director: " +
		"with nat, their route to the clients must lead through the active director, unless you set source_nat"
}

// describe explains a failure. partial means that other handshakes were answered.
func (o observation) describe(t target, partial bool) string {
	endpoint := t.endpoint
	if o.WrongSource.IsValid() {
		return fmt.Sprintf("UDP queries to %s get their responses from %s, which clients ignore", endpoint, o.WrongSource)
	}
	if o.intercepted {
		return fmt.Sprintf("connections to %s bypass IPVS: something else responds, such as a container that publishes the port", endpoint)
	}

	subject := "connections"
	if t.udp {
		subject = "UDP queries"
	}
	if partial {
		subject = "some " + subject
	}
	result := "get no response"
	if o.Outcome == spec.HandshakeRefused {
		result = strings.TrimSpace("are refused " + o.Reason)
	}

	return fmt.Sprintf("%s from %s to %s %s", subject, o.witness, endpoint, result)
}

// failure returns the path of an endpoint that fails in this way.
func (o observation) failure(t target, partial bool) spec.Answer {
	path := spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails, Detail: o.describe(t, partial)}
	path.Refused, path.Filtered = o.Outcome == spec.HandshakeRefused, o.filtered

	switch {
	case o.intercepted:
		path.Reason = spec.ReasonIntercepted
	case o.WrongSource.IsValid():
		path.Reason = spec.ReasonWrongSource
	case partial:
		path.Reason = spec.ReasonPathLossy
	case o.controlled && o.Control == spec.HandshakeAnswered:
		path.Detail += ", although the active director responds on its own address"
	}
	return path
}

// unproven returns the path of an endpoint that fails, and has never worked.
func (o observation) unproven(t target) spec.Answer {
	return unverified(o.describe(t, false) + ", and none has succeeded yet")
}

// unconfirmed returns the path of an endpoint that has failed ever since a move, until the alarm is due.
func (o observation) unconfirmed(t target) spec.Answer {
	detail := o.describe(t, false) + ", and none has succeeded since the VIP moved"
	return spec.Answer{Verdict: spec.VerdictUnknown, Reason: spec.ReasonPathFails, Detail: detail, Refused: o.Outcome == spec.HandshakeRefused}
}

// doubt returns the path of an endpoint that has worked before, and now fails along with its control.
func (o observation) doubt(t target) spec.Answer {
	return unverified(o.describe(t, false) + ", but a firewall may block only that director")
}

// history is the part of a record that survives a move of the VIP.
type history struct {
	// worked means that the endpoint has responded on some holder, and working that it did when this director last held it.
	worked, working bool
	// proven has the witnesses that have succeeded with this holder. A firewall may block the others for good.
	proven map[string]bool
}

func (h *history) prove(witness string) {
	h.working = true
	h.proven[witness] = true
}

// isEvidence reports whether an observation makes other witnesses unnecessary. A failure does so only if its witness has
// succeeded before, because a firewall may block that director and not the clients. A rate limit would apply to all.
func (h *history) isEvidence(seen observation) bool {
	if seen.failed() {
		return h.proven[seen.witness]
	}
	return seen.succeeded() || seen.limited
}

// record is the evidence about one endpoint. Witness.mu guards it.
//
// A credible failure that nothing excuses makes the endpoint suspect, and leaves a known path as it was. After alarmRounds such
// failures in a row, over at least alarmDelay, the alarm sets the path to No. Any other result ends the series and replaces
// the path, except that an alarm stands while the probes slow down for a rate limit.
type record struct {
	history
	path spec.Answer
	pace pace
	// probed means that a round has ended since this director took the VIP.
	probed bool
	// wantsTrace is that of the last observation.
	wantsTrace bool
	// blocked means that the last probe got no response, and that this says nothing about the clients.
	blocked bool
	// wasIsolated is Isolated of the last observation.
	wasIsolated bool
	// neverOpen is set with the alarm for a declared port that has never been open.
	neverOpen bool
	// refusals counts the rounds in a row in which a port that has never been open was refused, and not by this host's firewall.
	refusals int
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
	// A limit that only cuts a series short lets the periodic probes pass.
	exhausted := seen.limited && seen.Answered == 0
	keepsAlarm := exhausted && r.path.Verdict == spec.VerdictNo && r.pace.pause < maxPause
	r.pace.update(exhausted, now)
	if keepsAlarm {
		return false
	}

	failures, isFirst := r.failures, !r.probed
	r.probed = true
	r.failures = 0
	r.neverOpen = false
	r.blocked = exhausted

	r.refusals++
	if seen.Outcome != spec.HandshakeRefused || seen.filtered || excused || r.worked {
		r.refusals = 0
	}

	switch {
	case seen.succeeded():
		r.prove(seen.witness)
		r.path = spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonWitnessed}
		if seen.OneWay {
			r.path = unverified(seen.gap())
		}
	case !seen.failed():
		r.path = unverified(seen.Reason)
	case excused:
		r.path = spec.Answer{}
		r.working = false
	case !r.isCredible(t, seen):
		r.path = seen.unproven(t)
		if r.worked {
			r.path = seen.doubt(t)
		}
		r.blocked = seen.Outcome == spec.HandshakeSilent
	default:
		r.failures = failures + 1
		if failures == 0 {
			r.since = now
		}
		if seen.Answered > 0 {
			r.answered = now
		}

		// An operator reads the status of a new VIP before the alarm is due.
		if !r.worked && r.path.Verdict == "" {
			r.path = seen.unproven(t)
		}

		// Otherwise a move from one broken holder to another would seem to end the outage.
		if r.worked && isFirst && seen.Answered == 0 {
			r.path = seen.unconfirmed(t)
		}

		// A rate limit allows only one retry.
		needed := alarmRounds
		if r.pace.isSlowed() {
			needed = 2
			if failures == 0 {
				r.pace.due = now.Add(alarmDelay)
			}
		}

		if r.failures >= needed && now.Sub(r.since) >= alarmDelay {
			recentlyAnswered := r.answered.After(r.since) && now.Sub(r.answered) < 4*period
			r.raiseAlarm(t, seen, recentlyAnswered)
		}
	}

	r.wasIsolated = seen.Isolated
	return r.failures == 1
}

// isCredible reports whether a failure affects clients too. Otherwise a firewall may block only the witness, or the port
// may never have been intended to be open.
func (r *record) isCredible(t target, seen observation) bool {
	declaredPortIsClosed := t.declared && seen.Outcome == spec.HandshakeRefused && !seen.filtered
	wrongResponder := seen.intercepted || seen.WrongSource.IsValid()
	return r.proven[seen.witness] || seen.controlled || wrongResponder || declaredPortIsClosed
}

// raiseAlarm sets the path to No. partial means that some handshakes are still answered.
func (r *record) raiseAlarm(t target, seen observation, partial bool) {
	r.path = seen.failure(t, partial)
	r.working = false
	r.neverOpen = r.path.Reason == spec.ReasonPathFails && !r.worked

	// A switch port that passes only ARP looks the same from both ends. A rule in this host's firewall settles the question.
	// The doubt lasts one more round, because the link may return between a probe and its control.
	isDoubtful := seen.Isolated || r.wasIsolated
	if isDoubtful && r.path.Reason == spec.ReasonPathFails && !seen.filtered {
		r.path.Reason = spec.ReasonWitnessIsolated
		r.path.Detail += fmt.Sprintf(", but %s also misses the adverts or its router, so its own switch port or firewall may be at fault", seen.witness)
	}
}

// byProtocol has the records of one object.
type byProtocol struct{ tcp, udp []record }

func (b byProtocol) with(t target, r record) byProtocol {
	if t.udp {
		b.udp = append(b.udp, r)
	} else {
		b.tcp = append(b.tcp, r)
	}
	return b
}

// path combines the protocols. One that works neither hides a failure of the other, nor a port that is not checked.
func (b byProtocol) path() spec.Answer {
	for _, records := range [][]record{b.tcp, b.udp} {
		if len(records) > 0 && pathOf(records).Verdict == spec.VerdictNo {
			return pathOf(records)
		}
	}

	path := pathOf(slices.Concat(b.tcp, b.udp))
	if path.Verdict != spec.VerdictYes {
		return path
	}

	// A port that has never been open raises no alarm, but it may be a mistake.
	for _, r := range slices.Concat(b.tcp, b.udp) {
		if r.neverOpen {
			path.Detail = cmp.Or(path.Detail, r.path.Detail)
		}
	}
	for _, r := range slices.Concat(b.udp, b.tcp) {
		if r.path.Verdict == spec.VerdictUnknown {
			path.Detail = cmp.Or(path.Detail, r.path.Detail)
		}
	}
	return path
}

// pathOf combines the endpoints of one object. A program need not listen on every VIP of its instance, so a port that has
// never been open counts only if no endpoint works.
func pathOf(records []record) spec.Answer {
	rank := func(r record) int {
		switch {
		case r.path.Reason == spec.ReasonWitnessIsolated:
			return 4
		case r.path.Verdict == spec.VerdictNo && !r.neverOpen:
			return 5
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
