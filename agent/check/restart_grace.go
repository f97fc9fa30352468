package check

import (
	"slices"
	"time"
)

const (
	// restartLag is how long after its end a hook may still stop a service, through a background job or a queued systemd job.
	restartLag = 2 * time.Second
	// longGrace is for a service that has returned late. Without it, each director would lose the VIPs just before its service
	// is back, forever.
	longGrace = 30 * time.Second
	// returnLimit separates a late return from a failed restart. It allows for a second restart, by the hook for the backup state.
	returnLimit = 2 * longGrace
)

// restartGrace keeps a check script passing while a takeover hook may be restarting its service. The zero value excuses nothing.
//
// An attempt opens with a hook that finds the script passing. Its outcome decides the next grace:
//
//	The service                                  The next grace
//	does not fail after the usual deadline       is the usual one
//	fails then, but returns within returnLimit   is longGrace, or none if the script may check a role
//	does not return                              is the usual one
//
// The long grace does not expire, because damping and preempt_delay can postpone the next takeover for any time.
type restartGrace struct {
	// running counts the hooks in progress. lastStart is when one last began, and lastExit when one last ended.
	running             int
	lastStart, lastExit time.Time

	mayCheckRole bool
	attempt      restartAttempt
	late         lateReturn
}

// restartAttempt follows a service through a takeover. It is open if it has hooks.
type restartAttempt struct {
	hooks []string
	// deadline ends the grace. It differs from usualDeadline only after a late return.
	deadline, usualDeadline time.Time
	// down means that the last round failed, and overdue that it did so after usualDeadline.
	down, overdue bool
	// rising means that the last round passed, but the script is not healthy yet.
	rising bool
}

// lateReturn is when a service came back after the usual deadline, and the hooks that had run. It is zero if there was none.
type lateReturn struct {
	at    time.Time
	hooks []string
	// recurred is when the service last outlasted the grace that followed a late return.
	recurred time.Time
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

	switch {
	case g.mayCheckRole && now.Sub(g.late.at) < flapGap:
		// A grace that is too short only prolongs the outage.
		a.deadline = time.Time{}
	case g.mayCheckRole, g.late.at.IsZero():
		a.deadline = a.usualDeadline
	default:
		// This counts from the hook's start, since the hook may have waited for another one.
		a.deadline = now.Add(longGrace)
	}
}

// observe takes the result of a conclusive round. unhealthy is the script's health after it.
func (g *restartGrace) observe(r result, unhealthy bool) {
	switch {
	case len(g.attempt.hooks) == 0:
	case r.err == nil:
		g.observePass(r, unhealthy)
	case r.at.Sub(g.lastStart) >= returnLimit:
		g.forget()
	default:
		g.attempt.down, g.attempt.rising = true, false
		g.attempt.overdue = !r.at.Before(g.attempt.usualDeadline)

		wasLateBefore := !g.late.at.IsZero()
		noGraceHelps := g.mayCheckRole || r.at.Sub(g.lastStart) >= longGrace
		if wasLateBefore && noGraceHelps && g.attempt.overdue && unhealthy {
			g.late.recurred = r.at
		}
	}
}

func (g *restartGrace) observePass(r result, unhealthy bool) {
	a := &g.attempt
	if a.overdue {
		g.late.at, g.late.hooks = r.at, a.hooks
	}
	a.down, a.overdue = false, false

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
	wasOnTime := g.late.at.Before(a.usualDeadline)
	if wasOnTime && !missesHook {
		g.late = lateReturn{}
	}
	g.attempt = restartAttempt{}
}

// forget ends the grace, and makes the next one the usual one.
func (g *restartGrace) forget() { g.attempt, g.late = restartAttempt{}, lateReturn{} }

func (g *restartGrace) isLong(now time.Time) bool {
	return g.attempt.deadline.After(g.attempt.usualDeadline) && now.Before(g.attempt.deadline)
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
