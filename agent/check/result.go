package check

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

// result is the result of a round.
type result struct {
	at   time.Time // zero before the first round
	took time.Duration
	probe.Result
	// fullSince is the end of the first round in an unbroken run for which full is true, or zero.
	fullSince time.Time
	// rivals are the databases on the other directors by check script, if the round could not verify a role.
	rivals map[string][]Rival
}

// newResult is for a round that has found out nothing but its failure, which is nil if it has passed.
func newResult(at time.Time, took time.Duration, err error) result {
	return result{at: at, took: took, Result: probe.ResultOf(err)}
}

// conclusive reports whether the round passed, or failed because of the target.
func (r result) conclusive() bool { return r.Inconclusive == nil && !r.Local }

// hidesRole reports whether the round could not verify that a database still accepts writes.
func (r result) hidesRole() bool { return r.Inconclusive != nil && r.Inconclusive.HidesRole }

// rejected reports whether a database has rejected the login of the round.
func (r result) rejected() bool { return r.Inconclusive != nil && r.Inconclusive.Rejected }

// full reports whether the round found a database without a free connection slot.
func (r result) full() bool { return r.Inconclusive != nil && r.Inconclusive.FullPort != 0 }

// maxQueryWait is PgBouncer's default query_wait_timeout, after which it disconnects waiting clients itself.
const maxQueryWait = 2 * time.Minute

// provesFull reports whether a round justifies closing sessions. A slow query does not. But sessions whose VIP has left can
// occupy a pool for hours, so the benefit of the doubt ends.
func (r result) provesFull() bool {
	if !r.full() {
		return false
	}
	return !r.Inconclusive.OnlySlow || r.at.Sub(r.fullSince) >= maxQueryWait
}
