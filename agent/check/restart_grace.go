package check

import (
	"slices"
	"time"
)

const (
	// restartLag is how long after its end a hook may still stop a service, through a background job or a queued systemd job.
	restartLag = 2 * time.Second
	// longGrace ends a bounce in which each takeover fails just before the service is back, so that moving the VIPs does not help.
	longGrace = 30 * time.Second
	// returnLimit separates a late return from a failed restart. It allows for a second restart, by the hook for the backup state.
	returnLimit = 2 * longGrace
	// stallTime separates the prompt failure of a service that restarts from that of one which keeps its clients waiting.
	stallTime = 500 * time.Millisecond
)

// restartGrace keeps a check script passing while a takeover hook may be restarting its service. The zero value excuses nothing.
//
// An attempt opens with a hook that finds the script passing. Its outcome decides the next grace:
//
//	The service                                    The next grace
//	does not fail after the usual deadline         is the usual one
//	is late: it returns, but after that deadline   is the usual one, or none if the script may check a role
//	is late, as it is on the predecessor           is longGrace
//	is late twice in a row, and does not stall     is longGrace
//	outlasts longGrace, or does not return         is the usual one, and earlier attempts no longer count
//
// One late return may be a crash, and a stall on one director is an overload that a move ends. Late returns do not expire,
// because damping and preempt_delay can postpone the next takeover for any time.
type restartGrace struct {
	// running counts the hooks in progress. lastStart is when one last began, and lastExit when one last ended.
	running             int
	lastStart, lastExit time.Time

	mayCheckRole bool
	attempt      restartAttempt
	late         lateReturn
	// tooSlow is when the service last failed for longer than any grace that it can get, after a late return.
	tooSlow hookTime
}

// hookTime is a time after a takeover, with the hooks that had run.
type hookTime struct {
	at    time.Time
	hooks []string
}

// restartAttempt follows a service through a takeover. It is open if it has hooks.
type restartAttempt struct {
	hooks []string
	// deadline ends the grace. It differs from usualDeadline only after a late return.
	deadline, usualDeadline time.Time
	// long means that the attempt has longGrace, and exhausted that the service has outlasted it.
	long, exhausted bool
	// failedPromptly means that some round has failed without a stall.
	failedPromptly bool
	// retaken means that the VIPs came back while the service was overdue, which suggests that no other director did better.
	retaken bool
	// down means that the last round failed, and overdue that it did so after usualDeadline.
	down, overdue bool
	// rising means that the last round passed, but the script is not healthy yet.
	rising bool
}

// lateReturn is when a service last came back after the usual deadline. It is zero if it has been on time since.
type lateReturn struct {
	hookTime
	// prompt means that it failed without a stall.
	prompt bool
	// twice means that the return before it was late and prompt too. retaken is that of its attempt.
	twice, retaken bool
}

// grant opens an attempt, or adds a hook to the open one.
func (g *restartGrace) grant(r Restart, now time.Time) {
	a := &g.attempt
	if hook := r.Hook.String(); !slices.Contains(a.hooks, hook) {
		a.hooks = append(a.hooks, hook)
	}
	if r.Deadline.After(a.usualDeadline) {
		a.usualDeadline = r.Deadline
	}
	a.exhausted = false

	switch {
	case g.mayCheckRole && now.Sub(g.late.at) < flapGap:
		// A grace that is too short only prolongs the outage.
		a.deadline = time.Time{}
	case a.long:
		a.deadline = now.Add(longGrace)
	default:
		a.deadline = a.usualDeadline
	}
}

// mayLengthen reports whether the open attempt follows a late return, and lacks only the evidence for longGrace.
func (g *restartGrace) mayLengthen() bool {
	return len(g.attempt.hooks) > 0 && !g.attempt.long && !g.mayCheckRole && !g.late.at.IsZero()
}

// lengthen counts from the hook's start, since the hook may have waited for another one.
func (g *restartGrace) lengthen() {
	if g.mayLengthen() {
		g.attempt.long, g.attempt.deadline = true, g.lastStart.Add(longGrace)
	}
}

func (g *restartGrace) wasLateTwice() bool { return g.late.twice }
func (g *restartGrace) wasRetaken() bool   { return g.late.retaken }

// deny takes a hook that finds the script failing. It gets no grace.
func (g *restartGrace) deny(r Restart) {
	// The hooks of one takeover share a deadline, up to the time that it takes to compute it.
	isNewTakeover := r.Deadline.Sub(g.attempt.usualDeadline) > restartLag
	if g.attempt.overdue && isNewTakeover {
		g.attempt.retaken = true
	}
}

// isLate reports whether the service was late after its last takeover, or is overdue now.
func (g *restartGrace) isLate() bool {
	isOverdue := g.attempt.overdue && !g.attempt.exhausted
	return isOverdue || !g.late.at.IsZero()
}

// observe takes the result of a conclusive round, and that round's timeout. unhealthy is the script's health after it.
func (g *restartGrace) observe(r result, timeout time.Duration, unhealthy bool) {
	switch {
	case len(g.attempt.hooks) == 0:
	case r.err == nil:
		g.observePass(r, unhealthy)
	case r.at.Sub(g.lastStart) >= returnLimit:
		g.forget()
	default:
		g.observeFailure(r, timeout, unhealthy)
	}
}

func (g *restartGrace) observeFailure(r result, timeout time.Duration, unhealthy bool) {
	a := &g.attempt
	a.down, a.rising = true, false
	a.overdue = !r.at.Before(a.usualDeadline)

	isPrompt := r.down || r.took < min(stallTime, timeout/2)
	a.failedPromptly = a.failedPromptly || isPrompt
	if !a.overdue || !unhealthy {
		return
	}

	switch {
	case a.long && !r.at.Before(a.deadline):
		a.long, a.exhausted = false, true
		g.late = lateReturn{}
		g.tooSlow = hookTime{r.at, a.hooks}
	case g.mayCheckRole && !g.late.at.IsZero():
		g.tooSlow = hookTime{r.at, a.hooks}
	}
}

func (g *restartGrace) observePass(r result, unhealthy bool) {
	a := &g.attempt
	if a.overdue && !a.exhausted {
		g.noteLateReturn(r.at)
	}
	a.down, a.overdue, a.failedPromptly, a.retaken = false, false, false, false

	// A takeover before rise is reached would restart the service without a grace.
	a.rising = unhealthy
	if a.rising {
		return
	}

	// The attempt ends early, so that a hook which restarts nothing delays as few failovers as possible.
	began := r.at.Add(-r.took)
	hooksAreOver := g.running == 0 && began.Sub(g.lastExit) >= restartLag
	if !hooksAreOver && began.Sub(g.lastStart) < longGrace {
		return
	}

	// The hook of another instance may only log, which shows nothing about the one that restarts the service.
	missesHook := slices.ContainsFunc(g.late.hooks, func(hook string) bool { return !slices.Contains(a.hooks, hook) })
	wasOnTime := g.late.at.Before(a.usualDeadline) && !a.exhausted
	if wasOnTime && !missesHook {
		g.late, g.tooSlow = lateReturn{}, hookTime{}
	}
	g.attempt = restartAttempt{}
}

// noteLateReturn counts each takeover once, although the service may fail and return several times after it.
func (g *restartGrace) noteLateReturn(at time.Time) {
	a, before := g.attempt, g.late
	if isCounted := !before.at.Before(a.usualDeadline); isCounted {
		g.late.at = at
		return
	}

	g.late = lateReturn{hookTime: hookTime{at, a.hooks}, prompt: a.failedPromptly, twice: before.prompt && a.failedPromptly, retaken: a.retaken}
}

// forget ends the grace, and makes the next one the usual one.
func (g *restartGrace) forget() {
	g.attempt, g.late, g.tooSlow = restartAttempt{}, lateReturn{}, hookTime{}
}

func (g *restartGrace) isLong(now time.Time) bool {
	return g.attempt.long && now.Before(g.attempt.deadline)
}

// awaitsReturn reports whether the service went down after a hook, and may still be restarting. Its grace may be over.
func (g *restartGrace) awaitsReturn(now time.Time) bool {
	mayStillStart := g.attempt.down && now.Sub(g.lastStart) < longGrace
	return mayStillStart || g.attempt.rising
}

// nextDeadline includes the usual one during a long grace, because only a round at that time shows whether the service is late.
func (a restartAttempt) nextDeadline(after time.Time) time.Time {
	if after.Before(a.usualDeadline) {
		return a.usualDeadline
	}
	return a.deadline
}
