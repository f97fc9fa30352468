package check

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// recordResult passes a result to all targets of a series.
func (c *Checker) recordResult(s *series, r result, changes *healthChanges) {
	c.counts.rounds++
	hasNewLeader := r.Leader.Name != s.last.Leader.Name
	s.last = r
	if r.Local {
		c.reportLocalError(s, r)
	}

	for _, t := range s.targets {
		startsToPass := r.Err == nil && !t.lastPassed()
		c.recordForTarget(t, r, changes)

		isPromoted := startsToPass && t.id.isScript() && s.round.selectsPrimary()
		if isPromoted || hasNewLeader {
			c.elected()
		}
		if startsToPass && s.round.checksDatabase() {
			c.supersede(t, r.at, changes)
		}
	}
}

// recordForTarget passes a result to one target, and reports what it changes.
func (c *Checker) recordForTarget(t *target, r result, changes *healthChanges) {
	// Both change the server's weight in the table, even if its health stays the same.
	weightChanged := t.setWeight(r)
	fullChanged := t.last.full() != r.full()
	if weightChanged || fullChanged {
		changes.add(t.id)
	}

	becomesInconclusive := r.Inconclusive != nil && t.last.Inconclusive == nil
	if becomesInconclusive && t.id.isScript() {
		c.logOf(t).Warn("check is inconclusive", "reason", r.Err)
	}

	before, wasRefuted, wasDown := t.counter.health, t.refuted, t.last.Down
	c.reviewRole(t, r)
	healthChanged := t.record(r)

	// The kind of failure decides whether a server may fail open, and whether a script causes a fault.
	failsDifferently := t.refuted != wasRefuted
	if t.id.isScript() {
		failsDifferently = t.last.Down != wasDown
	}
	if failsDifferently && t.counter.health == spec.Unhealthy {
		changes.add(t.id)
	}

	if healthChanged {
		c.reportHealth(t, before)
		changes.add(t.id)
	} else if r.Err != nil && c.log.Enabled(context.Background(), slog.LevelDebug) {
		c.logOf(t).Debug("check failed", "reason", r.Err)
	}
}

// reportLocalError counts a round that could not run. A shortage hits all checks together, so few of them are logged.
func (c *Checker) reportLocalError(s *series, r result) {
	c.counts.localErrors++
	if r.at.Sub(c.localErrorLogged) >= time.Minute {
		c.localErrorLogged = r.at
		c.logOf(s.targets[0]).Warn("check cannot run on this director", "reason", r.Err)
	}
}

// reportHealth publishes a change of a script's health. The balancer publishes those of servers, because their state
// depends on more than health.
func (c *Checker) reportHealth(t *target, before spec.Health) {
	if !t.id.isScript() || t.onTrial {
		return
	}

	change := &spec.StateChange{To: t.counter.health.String()}
	if before != spec.HealthUnknown {
		change.From = before.String()
	}
	c.publish(spec.Event{
		Type:   spec.EventStateChanged,
		Kind:   spec.KindCheckScript,
		Name:   t.id.script,
		Reason: t.reason,
		State:  change,
	})
}

func (c *Checker) logOf(t *target) *slog.Logger {
	if t.id.isScript() {
		return c.log.With("check_script", t.id.script)
	}
	return c.log.With("virtual_server", t.id.server.VirtualServer, "real_server", t.id.server.Address.String())
}

// healthChanges collects the targets whose health changed.
type healthChanges struct {
	script   bool
	services []string
}

func (n *healthChanges) add(of targetID) {
	switch name := of.server.VirtualServer; {
	case of.isScript():
		n.script = true
	case !slices.Contains(n.services, name):
		n.services = append(n.services, name)
	}
}

// notify calls Config.Changed. The caller does not hold the lock.
func (n *healthChanges) notify(c *Checker) {
	if n.script {
		c.changed()
	}
	if n.services != nil {
		c.changed(n.services...)
	}
}
