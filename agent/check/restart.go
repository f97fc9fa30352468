package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Restart is a run of a takeover hook, which may restart the services of some check scripts.
type Restart struct {
	Hook    spec.HookID
	Scripts []string
	// MayCheckRole has those of the scripts whose grace must never exceed the deadline.
	MayCheckRole []string
	// Deadline ends the usual grace.
	Deadline time.Time
	// LateElsewhere reports whether one of the scripts is late on the director that had the VIPs before. known is false if no
	// other director can be read. It may block.
	LateElsewhere func() (late, known bool)
}

// BeginRestart keeps check scripts that pass now from failing for a while. Call the result when the hook has ended.
func (c *Checker) BeginRestart(r Restart) (hookEnded func()) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var graces []*restartGrace
	for _, name := range r.Scripts {
		t := c.scripts[name]
		if t == nil {
			continue
		}

		// A hook explains no failure that precedes it. Otherwise a series of takeovers could extend the grace forever.
		if t.lastPassed() {
			t.grace.mayCheckRole = slices.Contains(r.MayCheckRole, name)
			t.grace.grant(r, time.Now())
		} else {
			t.grace.deny(r)
		}
		t.grace.running++
		t.grace.lastStart = time.Now()
		graces = append(graces, &t.grace)
	}
	c.lengthenGraces(graces, r.LateElsewhere)

	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, g := range graces {
			g.running--
			g.lastExit = time.Now()
		}
	}
}

// lengthenGraces gives longGrace to the scripts that were late, if the VIPs bounce. The evidence of one script counts for all,
// because a unit may show a restart in which a probe only times out. The caller holds c.mu.
func (c *Checker) lengthenGraces(graces []*restartGrace, lateElsewhere func() (late, known bool)) {
	lengthen := func() {
		for _, g := range graces {
			g.lengthen()
		}
	}

	switch {
	case !slices.ContainsFunc(graces, (*restartGrace).mayLengthen):
	case slices.ContainsFunc(graces, (*restartGrace).wasLateTwice):
		lengthen()
	default:
		wasRetaken := slices.ContainsFunc(graces, (*restartGrace).wasRetaken)

		// The hook must not wait for a partner. The usual grace covers that time.
		go func() {
			late, known := lateElsewhere()
			if seemsLate := !known && wasRetaken; late || seemsLate {
				c.mu.Lock()
				defer c.mu.Unlock()
				lengthen()
			}
		}()
	}
}

// Restarting reports whether a check script passes only because of BeginRestart.
func (c *Checker) Restarting(script string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.scripts[script]
	return t != nil && t.restarting
}

// FailsInRestart reports whether a check script has outlasted its grace, although its service may still be restarting.
func (c *Checker) FailsInRestart(script string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.scripts[script]
	return t != nil && t.counter.health == spec.Unhealthy && t.grace.awaitsReturn(time.Now())
}

// InLongGrace reports whether a hook may be restarting a check script's service, and has longer than usual for that.
func (c *Checker) InLongGrace(script string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.scripts[script]
	return t != nil && t.grace.isLong(time.Now())
}

// awaitsRestart reports whether the grace holds back a failure. Those before the decisive one count as usual, so that the
// grace overlaps the time of fall instead of adding to it.
func (t *target) awaitsRestart(r result) bool {
	if r.Err == nil || !r.at.Before(t.grace.attempt.deadline) {
		return false
	}
	return t.counter.health == spec.Healthy && t.counter.after(spec.Unhealthy).health == spec.Unhealthy
}

// decideAtDeadline keeps a long interval from extending the grace of a waiting series.
func (c *Checker) decideAtDeadline(s *series) {
	for _, t := range s.targets {
		if t.restarting {
			// A round may start early by up to batchStart.
			c.advance(s, time.Until(t.grace.attempt.nextDeadline(t.last.at))+batchStart)
		}
	}
}

// slowRestartWarnings names the hooks after which a service keeps failing for longer than any grace that it can get.
func slowRestartWarnings(t *target) spec.Warnings {
	tooSlow := t.grace.tooSlow
	if time.Since(tooSlow.at) >= flapGap {
		return nil
	}

	fix := "find out why the check fails when the director gets the VIPs; if the hook restarts the service, reload it instead"
	if t.grace.mayCheckRole {
		fix += "; if the script checks no role, give all of its trackers a weight, which permits a longer restart"
	}
	return spec.Warnings{{
		Code: spec.WarningRestartTooSlow,
		Message: fmt.Sprintf("check script %s has repeatedly failed right after a takeover, which runs hook %s",
			t.id.script, spec.FirstFew(tooSlow.hooks)),
		Fix: fix,
	}}
}
