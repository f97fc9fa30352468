package check

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// conclusiveRound is what a round showed that passed, or that failed because of the target. A target has the zero value
// until its present check has had such a round. So the result of an earlier check never excuses a new one, such as one
// with a wrong password.
type conclusiveRound struct {
	at                       time.Time
	failed, standby, stopped bool
	// paused is set if Patroni was in pause mode.
	paused bool
}

func conclusiveRoundOf(r result) conclusiveRound {
	return conclusiveRound{at: r.at, failed: r.Err != nil, standby: r.Standby, stopped: r.Stopped, paused: r.Patroni.Paused()}
}

func (r conclusiveRound) exists() bool { return !r.at.IsZero() }

// keepsHealth reports whether the target's health stands after an inconclusive round. Otherwise the round counts as a
// failure.
func (t *target) keepsHealth(e *probe.InconclusiveError) bool {
	switch {
	case !t.lastConclusive.exists():
		// The agent may have restarted during a peak. A full server stays in or out of the table, unless it must be
		// known to be healthy. A tracker has no earlier state to keep.
		isFull := e.FullPort != 0
		mustBeVerified := t.fenced || e.HidesRole || t.id.isScript()
		return isFull && !mustBeVerified

	case t.counter.health != spec.Healthy:
		// The last result stands only if it explains the health. It does not for a target that is merely suspected, or
		// that is unhealthy although its last conclusive round passed.
		return t.lastConclusive.failed && t.counter.health == spec.Unhealthy

	case e.HidesRole:
		// The role of a writer may change unseen, so it stands only while no other server can have gained it.
		return !t.roleDoubt.exists()
	}

	return true
}

// forgetEvidence discards all that keepsHealth knows from earlier rounds.
func (t *target) forgetEvidence() {
	t.lastConclusive = conclusiveRound{}
	t.roleDoubt = roleDoubt{}
	t.healthKept, t.roleSuspended = false, false
}

// keepsRole reports whether the target is healthy only because a role that cannot be verified still stands.
func (t *target) keepsRole() bool {
	return t.healthKept && t.counter.health == spec.Healthy && t.last.Inconclusive.HidesRole
}

// servesInKeptRole reports whether clients are known to be served, although the role cannot be verified.
func (t *target) servesInKeptRole() bool { return t.keepsRole() && t.last.Inconclusive.Serves }

// reloadTime is how long systemd may be busy with a daemon-reload or a daemon-reexec on a loaded host.
const reloadTime = 30 * time.Second

// unitEvidence is "" unless the health stands because systemd does not respond.
func (t *target) unitEvidence() spec.UnitEvidence {
	if !t.healthKept {
		return ""
	}
	return t.last.Inconclusive.Unit
}

// awaitsReload reports whether planned work may explain the inconclusive rounds.
func (t *target) awaitsReload() bool {
	return t.unitEvidence() != "" && t.last.at.Sub(t.lastConclusive.at) < reloadTime
}

// full reports whether the last round of a running check found no free connection slot.
func (t *target) full() bool { return t.run != nil && t.last.full() }

// Full reports whether a real server's database had no free connection slot in the last round.
func (c *Checker) Full(key spec.ServerKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, known := c.servers.Get(key)
	return known && t.full()
}
