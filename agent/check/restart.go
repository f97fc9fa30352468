package check

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// restartLag is how long after its end a hook may still stop a service, through a background job or a queued systemd job.
const restartLag = 2 * time.Second

// restartGrace is the time in which a check script stays passing, because a hook may be restarting its service. It is over at
// its deadline, or once the script has passed after the last hook. The zero value excuses nothing.
type restartGrace struct {
	deadline time.Time
	// running counts the hooks in progress, and lastExit is when one last ended.
	running  int
	lastExit time.Time
}

// ExpectRestart keeps check scripts that pass now from failing before a deadline. Call the result when the hook has ended.
func (c *Checker) ExpectRestart(scripts []string, deadline time.Time) (hookEnded func()) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var graces []*restartGrace
	for _, name := range scripts {
		t := c.scripts[name]
		if t == nil {
			continue
		}

		// A hook explains no failure that precedes it. Otherwise a series of takeovers could extend the grace forever.
		if t.lastPassed() && deadline.After(t.grace.deadline) {
			t.grace.deadline = deadline
		}
		t.grace.running++
		graces = append(graces, &t.grace)
	}

	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, g := range graces {
			g.running--
			g.lastExit = time.Now()
		}
	}
}

// Restarting reports whether a check script passes only because of ExpectRestart.
func (c *Checker) Restarting(script string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.scripts[script]
	return t != nil && t.restarting
}

// endAfterPass ends the grace early, so that a hook which restarts nothing delays as few failovers as possible.
func (g *restartGrace) endAfterPass(r result) {
	began := r.at.Add(-r.took)
	hooksAreOver := g.running == 0 && began.Sub(g.lastExit) >= restartLag
	if r.err == nil && hooksAreOver {
		g.deadline = time.Time{}
	}
}

// awaitsRestart reports whether the grace holds back a failure. Those before the decisive one count as usual, so that the
// grace overlaps the time of fall instead of adding to it.
func (t *target) awaitsRestart(r result) bool {
	if r.err == nil || !r.at.Before(t.grace.deadline) {
		return false
	}
	return t.counter.health == spec.Healthy && t.counter.after(spec.Unhealthy).health == spec.Unhealthy
}

// decideAtDeadline keeps a long interval from extending the grace of a waiting series.
func (c *Checker) decideAtDeadline(s *series) {
	for _, t := range s.targets {
		if t.restarting {
			// A round may start early by up to batchStart.
			c.advance(s, time.Until(t.grace.deadline)+batchStart)
		}
	}
}
