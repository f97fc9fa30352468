package probe

import "context"

// Result is all that one round has found out.
type Result struct {
	// Err is why the round has failed, in words for the user, or nil if it has passed.
	Err error

	// The following say how a failure counts. failures.go has their definitions.

	// Local means that the director lacked a resource, and Down that the service is known not to run.
	Local, Down bool
	// Standby is a working database in another role. Stopped is one that takes no clients, and NoQuorum is one cause of that.
	Standby, Stopped, NoQuorum bool
	// MayMislead means that the server has responded, and may well serve its clients. TimedOut means that it has not in time.
	MayMislead, TimedOut bool
	// Inconclusive is nil unless the round does not show whether the service works.
	Inconclusive *InconclusiveError

	// Weight is the server's weight from a check script, and Running has the processes of a process check. Both are nil unless such a
	// check has passed.
	Weight  *int
	Running *RunningProcesses

	Findings
}

// ResultOf returns the result of a round that has found out nothing but its failure, which is nil if it has passed.
func ResultOf(err error) Result {
	if err == nil {
		return Result{}
	}

	return Result{
		Err:          err,
		Local:        IsLocal(err),
		Down:         isDown(err),
		Standby:      isStandby(err),
		Stopped:      isStopped(err),
		NoQuorum:     lacksQuorum(err),
		MayMislead:   mayMislead(err),
		TimedOut:     isTimeout(err),
		Inconclusive: asInconclusive(err),
	}
}

// Run runs the probes of a round with these notes.
func (n *Notes) Run(ctx context.Context, probes func(context.Context) error) Result {
	r := ResultOf(probes(withNotes(ctx, n)))
	r.Findings = n.findings()
	if r.Err == nil {
		r.Weight, r.Running = n.weight.Load(), n.running.Load()
	}
	return r
}
