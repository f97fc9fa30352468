package keepalived

import (
	"path"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// migratingVariable postpones the recommended settings that need an agent on every director.
const migratingVariable = `
variable "migrating" {
  description = "Set to true while a director still runs keepalived, to omit the settings that need an agent on all of them."
  type = bool
  default = false
}
`

// recommend leaves to the defaults what keepMeaning would specify. It adds the settings that the VIPs still lack for the guarantee,
// and a TODO for each one that needs a decision.
func (c *configuration) recommend() {
	c.recommends = true
	c.recommendRouters()
	for _, b := range c.services {
		b.recommend()
	}

	desired := c.desired()
	running, _ := recommended.Derive(desired, recommended.Usual())
	var waiting []*router
	for _, r := range c.routers {
		for _, need := range serving.Unmet(desired, r.name) {
			r.meet(c.withScripts(r, need, desired))
		}

		if running.VRRPInstances[r.name].YieldOn != nil && c.hookStartsService(r, desired) {
			r.todo(r.at, "the VIPs can stay on a director that has lost its service or its router: remove yield_on and any weight = 0, %s",
				onceServiceRunsEverywhere)
			waiting = append(waiting, r)
		}
	}

	c.keepRouters(waiting)
	c.excuseIdleWeights()
}

// recommend omits the values of a service that only repeat keepalived's defaults.
func (b *mergedService) recommend() {
	b.recommendUnless(b.sorryServerConflict())
	if !b.Recommended {
		return
	}

	line := b.at.find("lvs_sched", "lb_algo")
	if conflict := b.onePacketConflict(); conflict != "" {
		b.note(line, "the scheduler is %s, because %s", recommended.Scheduler, conflict)
		b.Scheduler = recommended.Scheduler
	}
	if isOmitted := line == b.at; isOmitted {
		b.Scheduler = recommended.Scheduler
	}

	// A script may check the role of a database, whose clients must not keep their connections to a former primary.
	runsScript := func(r spec.RealServer) bool {
		check := b.Resolve(r).HealthCheck
		return check != nil && check.Script != nil
	}
	if b.OnFailure == spec.Remove && !b.someServer(runsScript) {
		b.OnFailure = ""
	}
}

// withScripts adds the decisions that follow from a virtual router's check scripts and hooks.
func (c *configuration) withScripts(r *router, need serving.Requirement, d spec.Desired) serving.Requirement {
	switch need.Attribute {
	case "service_ports":
		need.Decision += "; because a script can pass while the service is down, also name an lvs_check_script with " +
			"tcp = { port = PORT } in track_scripts"
		if c.hookStartsService(r, d) {
			need.Decision += ", " + onceServiceRunsEverywhere
		}
	case "yield_on", "drain_timeout":
		// A backup without the service never looks fit to take over, and has nothing left to drain.
		if c.hookStartsService(r, d) {
			need.Decision = strings.TrimSuffix(onceServiceRunsEverywhere+"; "+need.Decision, "; ")
		}
	}
	return need
}

const onceServiceRunsEverywhere = "but only once the service runs on all directors: a hook starts it now"

// hookStartsService reports whether a hook in the router's sync group may start a service that the group tracks.
func (c *configuration) hookStartsService(r *router, d spec.Desired) bool {
	var started []string
	var tracked []spec.CheckScript
	group := d.GroupOf(r.name)
	for _, other := range c.routers {
		if !slices.Contains(group, other.name) {
			continue
		}

		started = append(started, other.hooksStart...)
		for name := range other.TrackScripts {
			tracked = append(tracked, d.CheckScripts[name])
		}
	}

	return slices.ContainsFunc(started, func(service string) bool {
		return slices.ContainsFunc(tracked, func(s spec.CheckScript) bool { return mayTest(s, service) })
	})
}

// mayTest reports whether a check script may test a service. Only a process or a unit shows that it tests another one.
func mayTest(s spec.CheckScript, service string) bool {
	name := s.Process + strings.TrimSuffix(s.Unit, ".service")
	isVariable := strings.Contains(service, "$")
	return name == "" || isVariable || strings.Contains(service, path.Base(name)) || strings.Contains(name, service)
}

// meet adds one requirement to a virtual router, or a TODO.
func (r *router) meet(need serving.Requirement) {
	if need.NeedsAgents {
		need.Value = "var.migrating ? null : " + need.Value
	}

	if need.Decision != "" || need.Resource != serving.InstanceResource || need.Tracker != "" {
		r.todo(r.at, "%s: %s", need.Risk, need.Fix())
		return
	}
	r.recommended.set(need.Attribute, expression(need.Value))
}
