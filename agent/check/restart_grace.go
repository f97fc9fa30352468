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
//
// It has three states, each with its transitions above its type: the attempt's graceState and serviceState, and the lateState
// that outlasts the attempt. These invariants hold:
//
//   - Without an attempt (graceClosed), the attempt is the zero value. Otherwise it has hooks and a usual deadline.
//   - lateNever is the only lateState without a time, and the only one during graceExhausted.
//   - A script that may check a role never enters graceLong.
//
// forget resets all three. That happens when a round fails returnLimit after the last hook began, and when the check changes.
// An in-place upgrade does not hand them over.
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

// graceState is how much time an attempt gives the service.
//
//	From                Event                                                    To
//	closed, exhausted   a hook finds the script passing                          usual
//	usual               the VIPs bounce after a late return (lengthenGraces)     long
//	long                the script is unhealthy and fails after the deadline     exhausted
//	any                 the script is healthy, and the hooks are over            closed
//
// The hooks count as over restartLag after the last one has ended, or longGrace after the last one began.
type graceState int

const (
	graceClosed graceState = iota
	// graceUsual lasts until the hook's deadline. It is empty for a role check that was late within flapGap.
	graceUsual
	// graceLong lasts for longGrace.
	graceLong
	// graceExhausted follows a service that has outlasted longGrace. Its return counts neither as late nor as on time.
	graceExhausted
)

// serviceState is what the last round of an attempt has shown. Each round sets it, whatever it was before:
//
//	The round                                   To
//	passes, and the script is healthy           up
//	passes, but rise is not reached             rising
//	fails before the usual deadline             down
//	fails at or after the usual deadline        overdue
//
// A pass after serviceOverdue is a late return.
type serviceState int

const (
	serviceUp serviceState = iota
	serviceRising
	serviceDown
	serviceOverdue
)

// lateState is how the service has returned after its last takeovers. Only the first late return of a takeover counts.
//
//	From                      Event                                                     To
//	any                       a late return, after nothing but stalls                   afterStall
//	never, afterStall         a late return, after a prompt failure                     promptly
//	promptly, promptlyTwice   a late return, after a prompt failure                     promptlyTwice
//	any                       an attempt with the same hooks closes on time             never
//	any                       the grace is exhausted                                    never
type lateState int

const (
	lateNever lateState = iota
	lateAfterStall
	latePromptly
	latePromptlyTwice
)

// after returns the state after another late return.
func (s lateState) after(o outage) lateState {
	switch {
	case !o.failedPromptly:
		return lateAfterStall
	case s == latePromptly, s == latePromptlyTwice:
		return latePromptlyTwice
	}
	return latePromptly
}

// hookTime is a time after a takeover, with the hooks that had run.
type hookTime struct {
	at    time.Time
	hooks []string
}

// restartAttempt follows a service through a takeover.
type restartAttempt struct {
	grace   graceState
	service serviceState
	hooks   []string
	// deadline ends the grace. It differs from usualDeadline only after a late return.
	deadline, usualDeadline time.Time
	outage                  outage
}

// outage is the evidence from the failures since the last pass.
type outage struct {
	// failedPromptly means that some round has failed without a stall.
	failedPromptly bool
	// retaken means that the VIPs came back while the service was overdue, which suggests that no other director did better.
	retaken bool
}

// lateReturn is when a service last came back after the usual deadline. It is zero if it has been on time since.
type lateReturn struct {
	state lateState
	hookTime
	// retaken is that of the outage before it.
	retaken bool
}

// grant opens an attempt, or adds a hook to the open one.
func (g *restartGrace) grant(r Restart, now time.Time) {
	a := &g.attempt
	if a.grace != graceLong {
		a.grace = graceUsual
	}
	if hook := r.Hook.String(); !slices.Contains(a.hooks, hook) {
		a.hooks = append(a.hooks, hook)
	}
	if r.Deadline.After(a.usualDeadline) {
		a.usualDeadline = r.Deadline
	}

	switch {
	case g.mayCheckRole && now.Sub(g.late.at) < flapGap:
		// A grace that is too short only prolongs the outage.
		a.deadline = time.Time{}
	case a.grace == graceLong:
		a.deadline = now.Add(longGrace)
	default:
		a.deadline = a.usualDeadline
	}
}

// mayLengthen reports whether the open attempt follows a late return, and lacks only the evidence for longGrace.
func (g *restartGrace) mayLengthen() bool {
	return g.attempt.grace == graceUsual && g.wasLate() && !g.mayCheckRole
}

// lengthen counts from the hook's start, since the hook may have waited for another one.
func (g *restartGrace) lengthen() {
	if g.mayLengthen() {
		g.attempt.grace, g.attempt.deadline = graceLong, g.lastStart.Add(longGrace)
	}
}

func (g *restartGrace) wasLate() bool      { return g.late.state != lateNever }
func (g *restartGrace) wasLateTwice() bool { return g.late.state == latePromptlyTwice }
func (g *restartGrace) wasRetaken() bool   { return g.late.retaken }

// deny takes a hook that finds the script failing. It gets no grace.
func (g *restartGrace) deny(r Restart) {
	// The hooks of one takeover share a deadline, up to the time that it takes to compute it.
	isNewTakeover := r.Deadline.Sub(g.attempt.usualDeadline) > restartLag
	if g.attempt.service == serviceOverdue && isNewTakeover {
		g.attempt.outage.retaken = true
	}
}

// isLate reports whether the service was late after its last takeover, or is overdue now.
func (g *restartGrace) isLate() bool { return g.wasLate() || g.attempt.mayReturnLate() }

// mayReturnLate reports whether a pass would now count as a late return.
func (a restartAttempt) mayReturnLate() bool {
	return a.service == serviceOverdue && a.grace != graceExhausted
}

// observe takes the result of a conclusive round, and that round's timeout. unhealthy is the script's health after it.
func (g *restartGrace) observe(r result, timeout time.Duration, unhealthy bool) {
	switch {
	case g.attempt.grace == graceClosed:
	case r.Err == nil:
		g.observePass(r, unhealthy)
	case r.at.Sub(g.lastStart) >= returnLimit:
		g.forget()
	default:
		g.observeFailure(r, timeout, unhealthy)
	}
}

func (g *restartGrace) observeFailure(r result, timeout time.Duration, unhealthy bool) {
	a := &g.attempt
	a.service = serviceDown
	if !r.at.Before(a.usualDeadline) {
		a.service = serviceOverdue
	}

	isPrompt := r.Down || r.took < min(stallTime, timeout/2)
	a.outage.failedPromptly = a.outage.failedPromptly || isPrompt
	if a.service != serviceOverdue || !unhealthy {
		return
	}

	switch {
	case a.grace == graceLong && !r.at.Before(a.deadline):
		a.grace = graceExhausted
		g.late = lateReturn{}
		g.tooSlow = hookTime{r.at, a.hooks}
	case g.mayCheckRole && g.wasLate():
		g.tooSlow = hookTime{r.at, a.hooks}
	}
}

func (g *restartGrace) observePass(r result, unhealthy bool) {
	a := &g.attempt
	if a.mayReturnLate() {
		g.noteLateReturn(r.at)
	}
	a.service, a.outage = serviceUp, outage{}

	// A takeover before rise is reached would restart the service without a grace.
	if unhealthy {
		a.service = serviceRising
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
	wasOnTime := g.late.at.Before(a.usualDeadline) && a.grace != graceExhausted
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

	g.late = lateReturn{state: before.state.after(a.outage), hookTime: hookTime{at, a.hooks}, retaken: a.outage.retaken}
}

// forget ends the grace, and makes the next one the usual one.
func (g *restartGrace) forget() {
	g.attempt, g.late, g.tooSlow = restartAttempt{}, lateReturn{}, hookTime{}
}

func (g *restartGrace) isLong(now time.Time) bool {
	return g.attempt.grace == graceLong && now.Before(g.attempt.deadline)
}

// awaitsReturn reports whether the service went down after a hook, and may still be restarting. Its grace may be over.
func (g *restartGrace) awaitsReturn(now time.Time) bool {
	switch g.attempt.service {
	case serviceDown, serviceOverdue:
		return now.Sub(g.lastStart) < longGrace
	case serviceRising:
		return true
	case serviceUp:
	}
	return false
}

// nextDeadline includes the usual one during a long grace, because only a round at that time shows whether the service is late.
func (a restartAttempt) nextDeadline(after time.Time) time.Time {
	if after.Before(a.usualDeadline) {
		return a.usualDeadline
	}
	return a.deadline
}
