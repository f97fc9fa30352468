package check

import (
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Handover is the state that one process passes to the next. Servers are by ServerKey.String(), scripts by name.
type Handover struct {
	Servers map[string]TargetHandover `json:"servers,omitempty"`
	Scripts map[string]TargetHandover `json:"scripts,omitempty"`
}

// TargetHandover is the state of one target.
type TargetHandover struct {
	Health        spec.Health `json:"verdict"`
	Settled       bool        `json:"settled,omitempty"`
	Contradicting int         `json:"against,omitempty"`
	Reason        string      `json:"reason,omitempty"`
	Weight        *int        `json:"weight,omitzero"`
	Runs          uint64      `json:"runs,omitempty"`
	Failures      uint64      `json:"failures,omitempty"`
	Changed       time.Time   `json:"changed"`
	Flaps         []time.Time `json:"flaps,omitempty"`
	// At is when the last round ended, or zero. Took is its duration, and Failure why it failed.
	At      time.Time     `json:"at"`
	Took    spec.Duration `json:"took,omitempty"`
	Failure string        `json:"failure,omitempty"`
	// Local is set if Failure is a local error of the director.
	Local bool `json:"local,omitzero"`
	// Down is set if Failure shows that the service does not run.
	Down bool `json:"down,omitzero"`
	// Standby, Stopped and Paused describe the last conclusive round.
	Standby bool `json:"standby,omitzero"`
	Stopped bool `json:"stopped,omitzero"`
	Paused  bool `json:"paused,omitzero"`
	// Leader is the last one that Patroni has named, and Leads is set if that is this server.
	Leader spec.PatroniLeader `json:"leader,omitzero"`
	Leads  bool               `json:"leads,omitzero"`
	// Inconclusive is nil unless the last round was.
	Inconclusive *InconclusiveHandover `json:"inconclusive,omitzero"`
	// Due is when the next round starts, or zero if that is unknown.
	Due time.Time `json:"due"`
}

// InconclusiveHandover is the state of a target whose last round was inconclusive.
type InconclusiveHandover struct {
	// VerdictAt is when the last conclusive round ended, or zero. VerdictFailed is its result.
	VerdictAt     time.Time `json:"verdict_at"`
	VerdictFailed bool      `json:"verdict_failed,omitzero"`
	// Kept is set if the round did not count as a failure.
	Kept      bool   `json:"kept,omitzero"`
	FullPort  uint16 `json:"full_port,omitzero"`
	HidesRole bool   `json:"hides_role,omitzero"`
	Serves    bool   `json:"serves,omitzero"`
}

// Snapshot returns the current state. It may be called during Run.
func (c *Checker) Snapshot() Handover {
	c.mu.Lock()
	defer c.mu.Unlock()

	h := Handover{Servers: map[string]TargetHandover{}, Scripts: map[string]TargetHandover{}}
	for key, t := range c.servers.All() {
		h.Servers[key.String()] = t.snapshot()
	}
	for name, t := range c.scripts {
		h.Scripts[name] = t.snapshot()
	}
	return h
}

// TakeOver continues from the state of another process. Call it before the first Set. Unchanged checks keep their
// health, counters and times.
func (c *Checker) TakeOver(h Handover) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handover = h
}

// takeHandover returns the state of a target from another process, and removes it.
func (c *Checker) takeHandover(of targetID) (was TargetHandover, ok bool) {
	all, name := c.handover.Servers, of.server.String()
	if of.isScript() {
		all, name = c.handover.Scripts, of.script
	}

	was, ok = all[name]
	delete(all, name)
	return was, ok
}

func (t *target) snapshot() TargetHandover {
	h := TargetHandover{
		Health:        t.counter.health,
		Settled:       t.counter.settled,
		Contradicting: t.counter.contradicting,
		Reason:        t.reason,
		Weight:        t.weight,
		Runs:          t.runs,
		Failures:      t.failures,
		Changed:       t.changed,
		Flaps:         t.flaps,
		At:            t.last.at,
		Took:          spec.Duration(t.last.took),
		Standby:       t.lastConclusive.standby,
		Stopped:       t.lastConclusive.stopped,
		Paused:        t.lastConclusive.paused,
		Leader:        t.last.Leader.PatroniLeader,
		Leads:         t.last.Leader.IsSelf,
	}

	if e := t.last.Inconclusive; e != nil {
		h.Inconclusive = &InconclusiveHandover{
			VerdictAt:     t.lastConclusive.at,
			VerdictFailed: t.lastConclusive.failed,
			Kept:          t.healthKept,
			FullPort:      e.FullPort,
			HidesRole:     e.HidesRole,
			Serves:        e.Serves,
		}
	}
	if t.last.Err != nil {
		h.Failure, h.Local = t.last.Err.Error(), t.last.Local
		h.Down = t.last.Down
	}

	if s := t.series; s != nil {
		h.Due = s.due

		// The result of a round in progress will be lost, so the next process repeats it.
		if s.end != nil {
			h.Due = s.lastDue
		}
	}
	return h
}

// restore sets the state of a new target.
func (t *target) restore(was TargetHandover) {
	t.counter.health = was.Health
	t.counter.settled = was.Settled
	t.counter.contradicting = was.Contradicting
	t.reason = was.Reason
	t.weight = was.Weight
	t.changed = was.Changed
	t.flaps = was.Flaps
	t.runs, t.failures = was.Runs, was.Failures

	t.last = result{at: was.At, took: was.Took.Std(), Result: probe.Result{Weight: was.Weight}}
	t.last.Leader = probe.NamedLeader{PatroniLeader: was.Leader, IsSelf: was.Leads}
	if was.Failure != "" {
		t.last.Err = errors.New(was.Failure)
		t.last.Local = was.Local
		t.last.Down = was.Down
	}

	switch e := was.Inconclusive; {
	case e != nil && t.last.Err != nil:
		t.last.Inconclusive = &probe.InconclusiveError{Reason: t.last.Err, FullPort: e.FullPort, HidesRole: e.HidesRole, Serves: e.Serves}
		t.lastConclusive = conclusiveRound{at: e.VerdictAt, failed: e.VerdictFailed, standby: was.Standby, stopped: was.Stopped}
		t.healthKept = e.Kept

	case was.Settled && !was.Local:
		// The last round is itself the last conclusive one.
		t.last.Standby, t.last.Stopped = was.Standby, was.Stopped
		t.lastConclusive = conclusiveRoundOf(t.last)
	}
	t.lastConclusive.paused = was.Paused
}

// resumeChecks adds a target from another process to its series. Its last result was counted there.
func (c *Checker) resumeChecks(t *target, due time.Time) {
	key := t.run.key()
	s := c.series[key]
	if s == nil {
		s = &series{plan: t.run, last: t.last, due: due}
		c.series[key] = s
		if due.IsZero() {
			c.unscheduled = append(c.unscheduled, s)
		} else {
			c.waiting.add(s)

			// A file or a unit is watched only from its first round in this process, so that round cannot wait.
			if file, unit := s.round.watched(); file != "" || unit != "" {
				c.advance(s, 0)
			}
		}
	}

	s.targets = append(s.targets, t)
	t.series = s
}
