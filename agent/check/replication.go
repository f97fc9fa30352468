package check

import (
	"cmp"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxReplicationPause is the most rounds that skip the query of a server's replication state after it has failed.
const maxReplicationPause = 1023

// replicationBackoff spaces out a query that fails, because the server may log each attempt.
type replicationBackoff struct {
	// skips is the number of rounds until the next attempt, and pause the number that follows the next failure.
	skips, pause int
	// failure is the last error, once there were two in a row. A single one may only be a server that is stopping.
	failure string
}

// ReplicationFailure returns why a check script keeps failing to read the replication state of its database, or "".
func (c *Checker) ReplicationFailure(script string) string {
	c.mu.Lock()
	defer c.mu.Unlock()

	if t, ok := c.scripts[script]; ok && t.series != nil {
		return t.series.replication.failure
	}
	return ""
}

// hasOneDatabase is required for facts about replication. With two databases in one script, they could be those of either.
func (r round) hasOneDatabase() bool {
	databases := []*spec.DatabaseCheck{r.script.PostgreSQL, r.script.MySQL, r.script.Redis}
	return len(slices.DeleteFunc(databases, func(d *spec.DatabaseCheck) bool { return d == nil })) == 1
}

// nextReplicationQuery returns the query for a round that starts, or nil. The caller holds the lock.
func (s *series) nextReplicationQuery() *probe.ReplicationQuery {
	if !s.round.hasOneDatabase() || !s.round.script.SelectsPrimary() {
		return nil
	}

	if s.replication.skips > 0 {
		s.replication.skips--
		return &probe.ReplicationQuery{Skipped: true}
	}
	return &probe.ReplicationQuery{}
}

// finishReplicationQuery passes the state to Config.Replication. The caller does not hold the lock.
func (c *Checker) finishReplicationQuery(s *series, query *probe.ReplicationQuery, r result) {
	var scripts []string

	c.mu.Lock()
	switch pause := s.replication.pause; {
	case query.Err != nil:
		s.replication = replicationBackoff{skips: pause, pause: min(2*pause+1, maxReplicationPause)}
		if pause > 0 {
			s.replication.failure = query.Failure(s.round.script.Probes)
		}
		if pause == 1 && len(s.targets) > 0 {
			c.logOf(s.targets[0]).Warn("cannot read the replication state, so a superseded primary is not recognized",
				"reason", s.replication.failure)
		}

	case query.State != spec.Replication{}:
		s.replication = replicationBackoff{}
	}
	for _, t := range s.targets {
		scripts = append(scripts, t.id.script)
	}
	lacksLock := s.round.followsPatroni() && !r.Patroni.HasLock()
	c.mu.Unlock()

	// The role alone is enough to show that a database is no longer a primary.
	state := cmp.Or(query.State, spec.Replication{Replica: r.Standby})
	if state == (spec.Replication{}) {
		return
	}

	state.LacksLock = lacksLock
	for _, name := range scripts {
		c.replication(name, state)
	}
}
