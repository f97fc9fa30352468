package check

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// target is a real server or a check script, with its current health. The Checker's lock protects it.
type target struct {
	id     targetID
	want   *plan   // the configured check
	run    *plan   // the part of it that runs, or nil
	series *series // the series that runs it, or nil

	counter        counter
	reason         string // why the last round failed, or why the target is unhealthy
	missingScript  string // a deleted script, whose last result still counts
	weight         *int   // from the last successful round, or nil for the configured weight
	paused         bool   // until the virtual address is active here
	fenced         bool   // see spec.VirtualServer.Fences
	runs, failures uint64
	last           result    // the last result that was counted
	changed        time.Time // when the health changed last
	flaps          flaps

	verdict verdict
	// kept is set if the last round was inconclusive, and did not count as a failure.
	kept bool
	// objection is why inconclusive rounds count as failures. The next conclusive round clears it.
	objection objection
}

// configure sets the check and reports whether it has changed. An equal check keeps its counters.
func (t *target) configure(want *plan) (changed bool) {
	before := t.want
	if before != nil && before.equal(want) {
		return false
	}
	if !t.runsAs(want) {
		t.forgetVerdict()
	}
	t.want, t.run, t.missingScript, t.paused = want, want, "", false
	if want == nil || want.round.server == nil || want.round.server.Script == nil ||
		!want.round.server.Script.DynamicWeight {
		t.weight = nil
	}
	switch {
	case want == nil:
		t.counter, t.reason = counter{health: spec.Healthy}, ""
	case t.counter.health == spec.Healthy && before.lostScript(want):
		// In one apply, Terraform deletes a script before it changes the health check with the script. Until then the
		// other probes decide. A server that was not healthy stays out.
		t.run, t.missingScript = want.withoutScript(), want.round.server.Script.Name
	default:
		t.counter = want.counter(t.counter)
	}
	return true
}

// holdHealth keeps the last result of a deleted script, because the priority of an instance depends on it.
func (t *target) holdHealth() {
	t.want, t.run, t.missingScript = nil, nil, t.id.script
	t.forgetVerdict()
}

// pause stops checking the server, and keeps its health.
func (t *target) pause() {
	t.run, t.paused, t.missingScript = nil, true, ""
	t.forgetVerdict() // anything may happen to the server meanwhile
}

func (t *target) forgetVerdict() { t.verdict, t.kept, t.objection = verdict{}, false, objection{} }

// resume starts checking the server again. It keeps its health until there are new results.
func (t *target) resume() {
	t.run, t.paused = t.want, false
	t.counter = t.want.counter(t.counter)
}

// health returns the effective health.
func (t *target) health() spec.Health {
	if v := t.counter.health; !t.paused || v == spec.Healthy || v == spec.Unhealthy {
		return v
	}
	return spec.AssumedHealthy
}

// record counts a result and reports whether the health has changed.
func (t *target) record(r result) (changed bool) {
	before := t.counter.health
	t.counter.rise = t.passesNeeded(r.at)
	t.last = r
	t.runs++
	t.kept = r.inconclusive != nil && t.keepsHealth(r.inconclusive)

	if t.kept {
		t.counter.contradicting = 0 // the server or its unit may well work, so failures are no longer in a row
	}
	if t.kept || t.excuses(r) {
		t.counter = t.counter.unverified()
		return t.counter.health != before
	}

	if r.inconclusive == nil && !r.local {
		t.verdict, t.objection = verdictOf(r), objection{}
	}
	t.counter = t.counter.after(healthAfter(r.err))
	if r.standby || t.objection.promoted { // the role is known, so further rounds would only send it more clients
		t.counter = t.counter.decided(spec.Unhealthy)
	}
	if r.err != nil {
		t.failures++
		t.reason = t.failureReason(r)
	} else if t.counter.health == spec.Healthy {
		t.reason = ""
	}

	if t.counter.health == before {
		return false
	}
	t.changed = r.at
	if before == spec.Healthy {
		t.flaps = t.flaps.add(r.at)
	}
	return true
}

// failureReason explains why a round counts as a failure.
func (t *target) failureReason(r result) string {
	if t.objection.reason == "" {
		return r.err.Error()
	}
	return fmt.Sprintf("%v; its role cannot be verified, and %s", r.err, t.objection.reason)
}

// lastPassed reports whether there has been a round, and the last one passed.
func (t *target) lastPassed() bool { return !t.last.at.IsZero() && t.last.err == nil }

// isStandby reports whether the last result that counts is that of a database in another role.
func (t *target) isStandby() bool {
	if t.kept {
		return t.verdict.standby
	}
	return t.last.standby
}

// excuses reports whether a result is a local error that must not affect the target's health. One does count against a
// fenced server, which must be known to be healthy, and against a tracked script, which judges the director itself.
func (t *target) excuses(r result) bool { return r.local && !t.fenced && t.id.script == "" }

// failing reports whether the last round counted as a failure, but there have not been enough to make the target unhealthy.
func (t *target) failing() bool {
	return t.last.err != nil && !t.kept && !t.excuses(t.last) && t.counter.health != spec.Unhealthy
}

// setWeight takes over the weight from a result and reports whether it has changed.
func (t *target) setWeight(r result) (changed bool) {
	if r.err != nil {
		return false // the weight stays for existing connections, and for when the server is healthy again
	}
	before := t.weight
	t.weight = r.weight
	return (before == nil) != (r.weight == nil) || before != nil && *before != *r.weight
}

// passesNeeded returns the number of successful rounds in a row after which the target is healthy again.
func (t *target) passesNeeded(now time.Time) int {
	switch {
	case t.want == nil:
		return 0
	case t.want.damped:
		return dampedRise(t.want.rise, t.flaps.recent(now))
	}
	return t.want.rise
}

// facts returns the API's view of the check.
func (t *target) facts(now time.Time) spec.CheckFacts {
	f := spec.CheckFacts{
		At: t.last.at, Latency: spec.Duration(t.last.took), Passed: t.lastPassed(),
		Changed: t.changed, Flaps: t.flaps.recent(now), PassesNeeded: t.passesNeeded(now), LocalError: t.last.local,
		Standby: t.isStandby(), Phase: spec.CheckRunning,
		Inconclusive: t.last.inconclusive != nil, Full: t.last.full(), Stopped: t.last.stopped,
	}
	switch {
	case t.missingScript != "":
	case t.paused:
		f.Phase = spec.CheckPaused
	case t.counter.health == spec.HealthUnknown && (t.run == nil || !t.excuses(t.last)):
		f.Phase = spec.CheckPending
	}
	if t.last.err != nil {
		f.Reason = t.last.err.Error()
	}
	return f
}

func (t *target) scriptState() spec.CheckScriptState {
	return spec.CheckScriptState{Passing: t.counter.health == spec.Healthy, Standby: t.isStandby(), Inconclusive: t.kept, Reason: t.explain()}
}

// explain returns the reason for the health, for the user, or "".
func (t *target) explain() string {
	switch {
	case t.missingScript != "":
		return fmt.Sprintf("check script %q is missing: its last result is kept", t.missingScript)
	case t.paused:
		return elsewhere
	case t.run != nil && t.excuses(t.last):
		return "the check cannot run on this director: " + t.last.err.Error()
	case t.kept:
		return "the check is inconclusive, so its last result stands: " + t.last.err.Error()
	case t.counter.health == spec.HealthUnknown:
		return notYet
	case t.weight != nil && t.counter.health == spec.Healthy && t.reason == "":
		return Weight(*t.weight).Error()
	}
	return t.reason
}

const (
	notYet    = spec.NotCheckedYet
	elsewhere = spec.NotCheckedHere
)

// counter turns results into health.
//
// The first successful round decides immediately, so that a director knows its servers soon after a start. Later it takes
// rise successes or fall failures in a row to change the health.
//
// A first failure only makes a server suspected until there are fall failures in a row: one lost packet must not remove a
// server that was in use before this director or agent started. With firstDecides a first failure is decisive too.
type counter struct {
	rise, fall    int  // in a row; 0 and 1 are the same
	firstDecides  bool // the first result decides, even if it is a failure
	health        spec.Health
	settled       bool // results of the current check have decided
	contradicting int  // results in a row that contradict the health
}

// redefined returns the counter for a changed check. The health stays until the new check has results.
func (c counter) redefined(rise, fall int, decisive bool) counter {
	return counter{rise: rise, fall: fall, firstDecides: decisive, health: c.health}
}

// after returns the counter after one more result, which is spec.Healthy or spec.Unhealthy.
func (c counter) after(result spec.Health) counter {
	if !c.settled && (result == spec.Healthy || c.firstDecides) {
		return c.decided(result)
	}
	if result == c.health {
		c.settled, c.contradicting = true, 0
		return c
	}
	c.contradicting++
	needed := c.rise
	if result == spec.Unhealthy {
		needed = c.fall
	}
	switch {
	case c.contradicting >= needed:
		return c.decided(result)
	case c.health == spec.HealthUnknown:
		c.health = spec.SuspectedUnhealthy
	}
	return c
}

// unverified returns the counter after a round without a verdict. A server with no result yet becomes suspected: it stays
// in or out of the table, and nothing waits for its first check any longer.
func (c counter) unverified() counter {
	if c.health == spec.HealthUnknown {
		c.health = spec.SuspectedUnhealthy
	}
	return c
}

func (c counter) decided(health spec.Health) counter {
	c.settled, c.health, c.contradicting = true, health, 0
	return c
}

// healthAfter returns the health according to a single result.
func healthAfter(result error) spec.Health {
	if result != nil {
		return spec.Unhealthy
	}
	return spec.Healthy
}

const (
	// flapLifetime is how long a flap counts.
	flapLifetime = time.Hour
	// maxFlaps is the maximum number of flaps that count.
	maxFlaps = 100
	// freeFlaps flaps in an hour have no effect. Each further one doubles the successes needed to become healthy,
	// maxDoublings times at most.
	freeFlaps    = 3
	maxDoublings = 5
)

// flaps are the times at which a target became unhealthy, in order.
type flaps []time.Time

// add returns the flaps with a new one and without those that are too old.
func (f flaps) add(at time.Time) flaps {
	kept := append(f[len(f)-f.recent(at):], at)
	return kept[max(0, len(kept)-maxFlaps):]
}

// recent returns the number of flaps in the last hour.
func (f flaps) recent(now time.Time) int {
	for i, at := range f {
		if now.Sub(at) < flapLifetime {
			return len(f) - i
		}
	}
	return 0
}

// dampedRise returns the number of successes needed after so many flaps.
func dampedRise(rise, flaps int) int {
	return rise << max(0, min(flaps-freeFlaps, maxDoublings))
}
