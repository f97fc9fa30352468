package check

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// target is a real server or a check script, with its current health. The Checker's lock protects it.
//
// Consumers act only on the health, which is in counter. The result of each round affects it in one of these ways:
//
//   - A pass or a failure is conclusive. It counts toward rise or fall.
//   - A database in another role is conclusive too, and makes the target unhealthy immediately. For a check script, so
//     does a Galera node without a quorum.
//   - A local error of the director leaves the health unchanged if excuses allows it, and is otherwise a failure.
//   - An inconclusive result leaves the health unchanged if keepsHealth allows it, and is otherwise a failure.
//   - A failure during a hook's restart of the service leaves the health unchanged if awaitsRestart allows it.
//
// Two more records serve keepsHealth. lastConclusive is what the target itself last showed, which may differ from
// its health until rise or fall is reached. roleDoubt is why a writer's role may have moved since. Both apply only while
// the same rounds keep running, and are forgotten when those change or stop. The health outlasts them.
type target struct {
	id targetID
	// fenced is set if the server must be known to be healthy: see spec.VirtualServer.Fences.
	fenced bool

	// want is the configured check. It is nil for a server without one, and for a deleted script.
	want *plan
	// run is the part of want that runs, and series runs it. Both are nil if nothing does.
	run    *plan
	series *series
	// missingScript is a deleted script whose last result still counts, or "".
	missingScript string
	// paused is set while the check waits for its virtual address to be active here.
	paused bool
	// onTrial is set while an idle script runs only for a write that would track it.
	onTrial bool

	counter counter
	// reason is why the last round failed, or why the target is unhealthy.
	reason string
	// changed is when the health last changed.
	changed time.Time
	flaps   flaps
	// refuted is set once a failure has shown the server itself to be at fault. A timeout shows nothing, and leaves it as it is.
	refuted bool
	// weight is from the last successful round, or nil for the configured weight.
	weight *int

	// last is the last result, of any kind. lastOutdated is set if the check has changed since.
	last           result
	lastOutdated   bool
	runs, failures uint64

	// healthKept is set if the last round was inconclusive and did not count as a failure. last.inconclusive is then not nil.
	healthKept     bool
	lastConclusive conclusiveRound
	// roleDoubt is updated by each round that cannot verify a role that the target claims, and cleared by a conclusive one.
	roleDoubt roleDoubt
	// roleSuspended is set while a check script is unhealthy only by a doubt. A conclusive round or a known promotion clears it.
	roleSuspended bool
	// countedFailure is when the last round with Patroni began that counted toward fall.
	countedFailure time.Time

	// restarting is set if grace has held back the failure of the last round.
	grace      restartGrace
	restarting bool
}

// configure sets the check. An equal check keeps its counters.
func (t *target) configure(want *plan) {
	before := t.want
	if before != nil && before.equal(want) {
		return
	}

	if !t.runsAs(want) {
		t.forgetEvidence()
		t.grace.forget() // a hook does not excuse a mistake in the new check
		t.restarting = false
		t.lastOutdated = !t.last.at.IsZero()
	}
	if !want.setsWeight() {
		t.weight = nil
	}

	t.want, t.run = want, want
	t.missingScript = ""
	t.paused = false

	switch {
	case want == nil:
		t.counter = counter{health: spec.Healthy}
		t.reason = ""

	case t.counter.health == spec.Healthy && before.lostScript(want):
		// In one apply, Terraform deletes a script before it changes the health check with the script. Until then the
		// other probes decide. A server that was not healthy stays out.
		t.run = want.withoutScript()
		t.missingScript = want.serverScript().Name

	default:
		t.counter = want.counter(t.counter)
	}
}

// markDeleted stops checking a deleted script. It keeps its health, because the priority of an instance depends on it.
func (t *target) markDeleted() {
	t.want, t.run = nil, nil
	t.missingScript = t.id.script
	t.restarting = false
	t.forgetEvidence()
}

// pause stops checking the server, and keeps its health.
func (t *target) pause() {
	t.run = nil
	t.paused = true
	t.missingScript = ""

	// Anything may happen to the server while it is not checked.
	t.forgetEvidence()
}

// resume starts checking the server again. It keeps its health until there are new results.
func (t *target) resume() {
	t.run = t.want
	t.paused = false
	t.counter = t.want.counter(t.counter)
}

// health returns the health that consumers get. It is the counter's, except that a paused server is assumed to be healthy
// if no results have decided. The director would otherwise take over with an empty table.
func (t *target) health() spec.Health {
	counted := t.counter.health
	decided := counted == spec.Healthy || counted == spec.Unhealthy
	if t.paused && !decided {
		return spec.AssumedHealthy
	}
	return counted
}

// record takes the result of a round, and reports whether the health has changed.
func (t *target) record(r result) (changed bool) {
	before := t.counter.health
	t.counter.rise = t.passesNeeded(r.at)
	t.last, t.lastOutdated = r, false
	t.runs++
	t.restoreRole(r)
	t.healthKept = r.Inconclusive != nil && t.keepsHealth(r.Inconclusive)
	t.restarting = !t.healthKept && t.awaitsRestart(r)

	switch {
	case t.restarting:
		t.failures++
	case t.healthKept:
		// The server or its unit may well work, so earlier failures and later ones are not in a row.
		t.counter.contradicting = 0
		t.counter = t.counter.unverified()
	case t.excuses(r):
		t.counter = t.counter.unverified()
	default:
		t.count(r)
	}
	t.noteSuspension(before)
	if !t.healthKept {
		t.grace.observe(r, t.timeout(), t.counter.health == spec.Unhealthy)
	}

	return t.counter.health != before
}

// count counts a result as a pass or a failure.
func (t *target) count(r result) {
	if r.conclusive() {
		t.lastConclusive = conclusiveRoundOf(r)
		t.roleDoubt = roleDoubt{}
	}

	before := t.counter.health
	if !t.repeatsFailure(r) {
		t.counter = t.counter.after(healthAfter(r.Err))
	}

	// The role is known to be wrong, so waiting for fall would only send the server more clients.
	if r.Standby || r.Patroni.Demoted || t.roleDoubt.promoted {
		t.counter = t.counter.decided(spec.Unhealthy)
	}

	// The node's clients have already waited for the timeout of its cluster, and all clients of a VIP depend on that one node.
	if t.id.isScript() && r.NoQuorum {
		t.counter = t.counter.decided(spec.Unhealthy)
	}

	if r.Err != nil {
		t.failures++
		t.reason = t.failureReason(r)
		t.refuted = !r.MayMislead && (t.refuted || !r.TimedOut)
	} else if t.counter.health == spec.Healthy {
		t.reason, t.refuted = "", false
	}

	if t.counter.health != before {
		t.changed = r.at
		if before == spec.Healthy {
			t.flaps = t.flaps.add(r.at)
		}
	}
}

// failureReason explains why a round counts as a failure.
func (t *target) failureReason(r result) string {
	if !t.roleDoubt.exists() {
		return r.Err.Error()
	}
	return fmt.Sprintf("%v; its role cannot be verified, and %s", r.Err, t.roleDoubt.reason)
}

// timeout returns that of the rounds that run, or 0.
func (t *target) timeout() time.Duration {
	if t.run == nil {
		return 0
	}
	return t.run.round.timeout
}

// lastPassed reports whether there has been a round, and the last one passed.
func (t *target) lastPassed() bool { return !t.last.at.IsZero() && t.last.Err == nil }

// isStandby reports whether the last result that counts is that of a database in another role.
func (t *target) isStandby() bool {
	if t.healthKept {
		return t.lastConclusive.standby
	}
	return t.last.Standby
}

// excuses reports whether a result is a local error that must not affect the target's health. One does count against a
// fenced server, which must be known to be healthy, and against a tracked script, which judges the director itself.
func (t *target) excuses(r result) bool { return r.Local && !t.fenced && !t.id.isScript() }

// cannotRun reports whether the check should be running, but its last round ended in a local error that was excused.
func (t *target) cannotRun() bool { return t.run != nil && t.excuses(t.last) }

// failing reports whether the last round counted as a failure, but there have not been enough to make the target unhealthy.
func (t *target) failing() bool {
	countedAsFailure := t.last.Err != nil && !t.healthKept && !t.excuses(t.last)
	return countedAsFailure && t.counter.health != spec.Unhealthy
}

// setWeight takes over the weight from a result and reports whether it has changed.
func (t *target) setWeight(r result) (changed bool) {
	// After a failure, the weight stays for existing connections, and for when the server is healthy again.
	if r.Err != nil {
		return false
	}

	before := t.weight
	t.weight = r.Weight
	if before == nil || r.Weight == nil {
		return before != r.Weight
	}
	return *before != *r.Weight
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
