package check

import (
	"errors"
	"time"
)

// result is the result of a round.
type result struct {
	at   time.Time // zero before the first round
	took time.Duration
	err  error
	// local is set if err is a local error: see isLocal.
	local bool
	// standby is set if err is a standbyError, and stopped if it is a stoppedError.
	standby, stopped bool
	// inconclusive is err if that is an inconclusiveError, or nil.
	inconclusive *inconclusiveError
	// rivals are the databases on the other directors by check script, if the round could not verify a role.
	rivals map[string][]Rival
	// distrusted and writeBlock are those of roundNotes.
	distrusted bool
	writeBlock *string
	// expiry is a server certificate that needs a warning, or nil.
	expiry *expiry
	// weight is the server's weight from a check script, or nil.
	weight *int
	// running are the processes that were found, if the check is about processes, or nil.
	running *RunningProcesses
}

func newResult(at time.Time, took time.Duration, err error) result {
	r := result{at: at, took: took}
	weight, weighs := errors.AsType[Weight](err)
	running, runs := errors.AsType[RunningProcesses](err)
	switch {
	case weighs:
		w := int(weight)
		r.weight = &w
	case runs:
		r.running = &running
	case err != nil:
		r.err, r.local, r.inconclusive = err, isLocal(err), asInconclusive(err)
		r.standby, r.stopped = isStandby(err), isStopped(err)
	}
	return r
}

// full reports whether the round found a database without a free connection slot.
func (r result) full() bool { return r.inconclusive != nil && r.inconclusive.fullPort != 0 }
