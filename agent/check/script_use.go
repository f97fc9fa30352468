package check

import (
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides which check scripts have rounds of their own. Only a program learns which real server it checks, so a
// program for real servers has no meaningful result without one. It is idle unless something tracks it. Every other script
// runs, even if nothing uses it: its result is then a report.

// programScript is a check script with a command or content.
type programScript struct {
	plan *plan
	// namesServer is set if its text refers to a real server. That shows its purpose before a health check uses it, as in the
	// apply that creates both.
	namesServer bool
}

// programUses records what uses the programs. Without programs, it records only trials.
type programUses struct {
	programs map[string]programScript
	tracked  map[string]bool
	// byService has the scripts in the health checks of each virtual server and its real servers.
	byService map[string][]string
	// trials counts the calls of RunIdle that have not been released.
	trials map[string]int
}

// programsOf reads files, so the caller does not hold the Checker's lock.
func programsOf(d spec.Desired) map[string]programScript {
	all := map[string]programScript{}
	for name, script := range d.CheckScripts {
		if script.IsProgram() {
			all[name] = programScript{plan: newPlanner(d).script(name), namesServer: namesServer(script)}
		}
	}
	return all
}

func namesServer(script spec.CheckScript) bool {
	text := strings.Join(script.Command, " ") + probe.ProgramText(script.Content, script.Command)
	isInText := func(variable string) bool { return strings.Contains(text, variable) }
	return script.NeedsServer() || slices.ContainsFunc([]string{probe.EnvServerAddress, probe.EnvServerPort, probe.EnvVirtualServer}, isInText)
}

// reset records the programs of a state, and all their uses.
func (u *programUses) reset(d spec.Desired, programs map[string]programScript) {
	u.programs = programs
	u.byService = map[string][]string{}
	u.noteTrackers(d)
	u.noteServices(d, slices.Collect(maps.Keys(d.VirtualServers)))
}

func (u *programUses) noteTrackers(d spec.Desired) {
	if len(u.programs) > 0 {
		u.tracked = d.TrackedScripts()
	}
}

func (u *programUses) noteServices(d spec.Desired, names []string) {
	if len(u.programs) == 0 {
		return
	}

	for _, name := range names {
		delete(u.byService, name)
		if scripts := d.HealthCheckScripts(name); scripts != nil {
			u.byService[name] = scripts
		}
	}
}

// isIdle reports whether a script is a program that is only for real servers.
func (u *programUses) isIdle(name string) bool {
	p, isProgram := u.programs[name]
	if !isProgram || u.tracked[name] {
		return false
	}
	if p.namesServer {
		return true
	}

	for _, scripts := range u.byService {
		if slices.Contains(scripts, name) {
			return true
		}
	}
	return false
}

// setPrograms starts and stops the programs' own rounds according to their uses.
func (c *Checker) setPrograms() {
	for name, p := range c.uses.programs {
		t, idle := c.scripts[name], c.uses.isIdle(name)
		if !idle || c.uses.trials[name] > 0 {
			c.setScript(name, p.plan, idle)
		} else if t != nil {
			c.stopChecks(t)
			delete(c.scripts, name)
		}
	}
}

// setScript gives a script rounds of its own.
func (c *Checker) setScript(name string, p *plan, onTrial bool) {
	t := c.configure(c.scripts[name], targetID{script: name}, p, false)
	c.scripts[name] = t

	endsTrial := t.onTrial && !onTrial
	t.onTrial = onTrial
	if endsTrial && t.counter.health != spec.HealthUnknown {
		c.reportHealth(t, spec.HealthUnknown)
	}
}

// RunIdle keeps some scripts running until release is called, even if they are or become idle. It returns those that are idle
// now, which may have no result yet. An idle script publishes no events, and does not count as failing.
func (c *Checker) RunIdle(scripts []string) (idle []string, release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.countTrials(scripts, 1)
	for _, name := range scripts {
		if c.uses.isIdle(name) {
			idle = append(idle, name)
		}
	}

	return idle, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.countTrials(scripts, -1)
	}
}

func (c *Checker) countTrials(scripts []string, change int) {
	for _, name := range scripts {
		c.uses.trials[name] += change
		if c.uses.trials[name] == 0 {
			delete(c.uses.trials, name)
		}
	}

	c.setPrograms()
	c.wake()
}
