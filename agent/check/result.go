package check

import (
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

// result is the result of a round.
type result struct {
	at   time.Time // zero before the first round
	took time.Duration
	err  error
	// local is set if err is a local error: see probe.IsLocal.
	local bool
	// standby is set if err is a probe.StandbyError, and stopped if it is a probe.StoppedError.
	standby, stopped bool
	// down is set if the service is known not to run: see probe.IsDown.
	down bool
	// inconclusive is err if that is a probe.InconclusiveError, or nil.
	inconclusive *probe.InconclusiveError
	// fullSince is the end of the first round in an unbroken run for which full is true, or zero.
	fullSince time.Time
	// rivals are the databases on the other directors by check script, if the round could not verify a role.
	rivals map[string][]Rival
	// findings is the zero value for a round without a goroutine.
	probe.Findings
	// weight is the server's weight from a check script, or nil.
	weight *int
	// running are the processes that were found, if the check is about processes, or nil.
	running *probe.RunningProcesses
}

// newResult classifies what a Prober has returned. Two types of error are successes with more information.
func newResult(at time.Time, took time.Duration, err error) result {
	r := result{at: at, took: took}
	weight, weighs := errors.AsType[probe.Weight](err)
	running, runs := errors.AsType[probe.RunningProcesses](err)

	switch {
	case weighs:
		r.weight = new(int(weight))
	case runs:
		r.running = &running
	case err != nil:
		r.err = err
		r.local = probe.IsLocal(err)
		r.inconclusive = probe.AsInconclusive(err)
		r.standby = probe.IsStandby(err)
		r.stopped = probe.IsStopped(err)
		r.down = probe.IsDown(err)
	}
	return r
}

// conclusive reports whether the round passed, or failed because of the target.
func (r result) conclusive() bool { return r.inconclusive == nil && !r.local }

// hidesRole reports whether the round could not verify that a database still accepts writes.
func (r result) hidesRole() bool { return r.inconclusive != nil && r.inconclusive.HidesRole }

// rejected reports whether a database has rejected the login of the round.
func (r result) rejected() bool { return r.inconclusive != nil && r.inconclusive.Rejected }

// full reports whether the round found a database without a free connection slot.
func (r result) full() bool { return r.inconclusive != nil && r.inconclusive.FullPort != 0 }

// maxQueryWait is PgBouncer's default query_wait_timeout, after which it disconnects waiting clients itself.
const maxQueryWait = 2 * time.Minute

// provesFull reports whether a round justifies closing sessions. A slow query does not. But sessions whose VIP has left can
// occupy a pool for hours, so the benefit of the doubt ends.
func (r result) provesFull() bool {
	if !r.full() {
		return false
	}
	return !r.inconclusive.OnlySlow || r.at.Sub(r.fullSince) >= maxQueryWait
}
