package check

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

// series is the sequence of rounds of one check. Targets with equal checks share it, and each counts the results by its
// own rise and fall. The Checker's lock protects it.
//
// A series is in exactly one of the Checker's queues:
//
//	unscheduled, then first   before its first round   due is zero
//	running                   during a round           end is not nil
//	waiting                   between two rounds       due is set, and end is nil
//
// It alternates between the last two until its last target leaves. It is then never scheduled again, but stays in running
// until the canceled round has ended.
type series struct {
	*plan   // the plan of one target; all targets run the same round
	targets []*target

	// watchesRivals is set while a goroutine runs watchRivals.
	watchesRivals bool

	// due is when the next round starts. During a round it is when that should have ended.
	due       time.Time
	heapIndex int // its position in the timetable
	// lastDue is when the current round was due. The next one is scheduled from there.
	lastDue time.Time
	// end cancels the current round with this cause. It is nil between rounds.
	end func(cause error)
	// needsTimeout is set if Run has to cancel the current round at its timeout.
	needsTimeout bool
	// notes are those of the current round, if it has a goroutine.
	notes *probe.Notes
	// offset is how much earlier the rounds still have to move to reach their phase.
	offset time.Duration
	// stuck is set if the current round hangs, and no longer counts toward the limit.
	stuck bool
	last  result
	// replication decides which rounds read the replication state of a database.
	replication replicationBackoff
	// isolation is used only by a check script that follows Patroni.
	isolation isolation
	// cluster is nil until a check script that follows Patroni starts its first round.
	cluster *probe.ClusterReader
	// changed is closed once the tracked file or unit has changed since the last round started. It is nil without one.
	changed <-chan struct{}
	// cancelWatch cancels the wait for a change between two rounds. It is nil without such a wait.
	cancelWatch context.CancelFunc
	// exits watches the processes that the last round has found, also during the next one. It is nil without any.
	exits *exitWatch

	// lateErrors has its own lock.
	lateErrors probe.LateErrors
}

// retries reports whether the retry interval applies to the next round. Targets may differ in fall: it applies until all
// of them are unhealthy.
func (s *series) retries() bool {
	return s.round.retryInterval > 0 && slices.ContainsFunc(s.targets, (*target).failing)
}

// slowestHandshake exceeds the round trip to any server that works.
const slowestHandshake = 500 * time.Millisecond

// isUnresponsive reports whether the current round has yet to get a connection that is overdue.
func (s *series) isUnresponsive(now time.Time) bool {
	if s.end == nil || now.Sub(s.lastDue) < slowestHandshake {
		return false
	}

	// A round without a goroutine does nothing but connect.
	return s.notes == nil || s.notes.IsDialing()
}

// gap returns the time between two rounds.
func (s *series) gap() time.Duration {
	if s.retries() {
		return s.round.retryInterval
	}
	return s.round.interval
}

// join adds a target. It starts with the last result, which is no older than an interval.
func (s *series) join(t *target) (changed bool) {
	s.targets = append(s.targets, t)
	t.series = s
	if s.last.at.IsZero() {
		return false
	}

	t.setWeight(s.last)
	return t.record(s.last)
}

// leave removes a target, and reports whether it was the last one.
func (s *series) leave(t *target) (abandoned bool) {
	for i, other := range s.targets {
		if other == t {
			last := len(s.targets) - 1
			s.targets[i], s.targets[last] = s.targets[last], nil
			s.targets = s.targets[:last]
			break
		}
	}

	t.series = nil
	return len(s.targets) == 0
}

// schedule sets the time of the next round after one that has ended now, and returns how many rounds are skipped because
// their time has passed.
//
// Rounds keep their place in the interval. If the timeout is as long as the interval, a round that times out finishes
// slightly too late for the next one. So the next one may start late by up to an eighth of the interval, and is only
// skipped after that.
func (s *series) schedule(now time.Time, gap time.Duration) (skipped int) {
	s.due = s.lastDue.Add(gap)
	interval := s.round.interval
	if late := now.Sub(s.due) - interval/8; late > 0 {
		skipped = int((late + interval - 1) / interval)
		s.due = s.due.Add(time.Duration(skipped) * interval)
	}
	return skipped
}
