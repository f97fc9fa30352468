package check

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// facts returns the API's view of the check.
func (t *target) facts(now time.Time) spec.CheckFacts {
	f := spec.CheckFacts{
		Phase:        t.phase(),
		Changed:      t.changed,
		Flaps:        t.flaps.recent(now),
		Failures:     t.failures,
		PassesNeeded: t.passesNeeded(now),

		At:           t.last.at,
		Latency:      spec.Duration(t.last.took),
		Passed:       t.lastPassed(),
		Outdated:     t.lastOutdated,
		LocalError:   t.last.Local,
		Inconclusive: t.last.Inconclusive != nil,
		Full:         t.last.full(),
		Rejected:     t.last.rejected(),
		Leader:       t.last.Leader.PatroniLeader,
		Standby:      t.isStandby(),
		Stopped:      t.last.Stopped,
	}
	if t.last.Err != nil {
		f.Reason = t.last.Err.Error()
	}

	awaitsResult := t.last.at.IsZero() || t.lastOutdated
	f.Unresponsive = awaitsResult && t.series != nil && t.series.isUnresponsive(now)
	return f
}

// phase returns the phase of the check. Its cases have the same precedence as those of explain.
func (t *target) phase() spec.CheckPhase {
	switch {
	case t.missingScript != "":
		return spec.CheckRunning
	case t.paused:
		return spec.CheckPaused
	case t.cannotRun():
		return spec.CheckRunning
	case t.counter.health == spec.HealthUnknown:
		return spec.CheckPending
	}
	return spec.CheckRunning
}

func (t *target) scriptState() spec.CheckScriptState {
	return spec.CheckScriptState{
		Passing:      t.counter.health == spec.Healthy,
		Standby:      t.isStandby(),
		Inconclusive: t.restarting || t.healthKept && !t.servesInKeptRole(),
		Pending:      t.phase() == spec.CheckPending && !t.restarting && !t.healthKept,
		Idle:         t.onTrial,
		Unit:         t.unitEvidence(),
		UnitMissing:  t.last.UnitMissing,
		Responds:     t.last.Err != nil && t.last.Unexpected && !t.last.Down,
		Unauthorized: t.last.Err == nil && t.last.Unauthorized,
		Reason:       t.explain(),
		Stopped:      t.counter.health == spec.Unhealthy && t.last.Down,
		Restarting:   t.grace.awaitsReturn(time.Now()),
		Late:         t.grace.isLate(),
		Replica:      t.replicaFacts().Link,

		FlappingUntil: t.flaps.flappingUntil(time.Now()),
	}
}

// idleState is the state of a script without rounds of its own.
func idleState() spec.CheckScriptState {
	return spec.CheckScriptState{Idle: true, Pending: true, Reason: "it runs only in the health checks of real servers"}
}

// explain returns the reason for the health, for the user, or "".
func (t *target) explain() string {
	switch {
	case t.missingScript != "":
		return fmt.Sprintf("check script %q is missing: its last result is kept", t.missingScript)
	case t.paused:
		return elsewhere
	case t.cannotRun():
		return "the check cannot run on this director: " + t.last.Err.Error()
	case t.restarting:
		return fmt.Sprintf("hook %s may be restarting the service after the takeover: %v", spec.FirstFew(t.grace.attempt.hooks), t.last.Err)
	case t.healthKept:
		return "the check is inconclusive, so its last result stands: " + t.last.Err.Error()
	case t.counter.health == spec.HealthUnknown:
		return notYet
	case t.weight != nil && t.counter.health == spec.Healthy && t.reason == "":
		return fmt.Sprintf("its check script sets the weight to %d", *t.weight)
	}
	return t.reason
}

const (
	notYet    = spec.NotCheckedYet
	elsewhere = spec.NotCheckedHere
)

// replicaFacts returns the last reading, unless the database has failed or the check has changed since.
func (t *target) replicaFacts() probe.ReplicaFacts {
	works := t.counter.health == spec.Healthy || t.isStandby()
	if !works || t.lastOutdated {
		return probe.ReplicaFacts{}
	}
	return t.last.Replica.ReplicaFacts
}

// GetsErrors reports whether a check script fails, and its last round got an error response.
func (c *Checker) GetsErrors(script string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	t, known := c.scripts[script]
	return known && t.counter.health == spec.Unhealthy && t.last.Err != nil && t.last.ErrorResponse
}
