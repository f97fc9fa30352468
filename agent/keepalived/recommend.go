package keepalived

import (
	"path"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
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

// recommend adds the settings that the VIPs lack for the guarantee, and a TODO for each one that needs a decision.
func (c *configuration) recommend() {
	c.recommends = true
	desired := c.desired()

	for _, r := range c.routers {
		for _, need := range serving.Unmet(desired, r.name) {
			c.meet(r, c.withScripts(r, need, desired))
		}
	}

	// The wrong kind of health check would take every server out of service, so none is added.
	for _, b := range c.services {
		servers := map[string]spec.RealServer{}
		for _, s := range b.servers {
			servers[s.key().String()] = s.RealServer
		}
		for _, w := range serving.UncheckedServers(b.VirtualServer, servers) {
			b.todo(b.at, "%s", w)
		}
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

// meet adds one requirement of a virtual router to the configuration.
func (c *configuration) meet(r *router, need serving.Requirement) {
	if need.NeedsAgents {
		need.Value = "var.migrating ? null : " + need.Value
	}

	switch {
	case need.Decision != "":
		r.todo(r.at, "%s: %s", need.Risk, need.Fix())
	case need.Tracker != "":
		tracker := r.TrackScripts[need.Tracker]
		tracker.ProvesService = new(true)
		r.TrackScripts[need.Tracker] = tracker
	case need.Resource == serving.InstanceResource:
		r.recommended.set(need.Attribute, expression(need.Value))
	default:
		if c.settings == nil {
			c.settings = &spec.IPVSSettings{}
		}
		c.recommended.set(need.Attribute, expression(need.Value))
	}
}

// desired returns the objects of all directors, without real servers. An instance has its highest priority, which reveals an
// address owner.
func (c *configuration) desired() spec.Desired {
	d := spec.Desired{
		VRRPInstances:  map[string]spec.VRRPInstance{},
		VirtualServers: map[string]spec.VirtualServer{},
		CheckScripts:   map[string]spec.CheckScript{},
		IPVSSettings:   c.settings,
	}

	for _, r := range c.routers {
		v := r.VRRPInstance
		for _, m := range r.members {
			v.Priority = max(v.Priority, m.Priority)
		}
		d.VRRPInstances[r.name] = v
	}
	for _, b := range c.services {
		v := b.VirtualServer
		v.Recommended = true // the output omits it, which is true for the provider
		d.VirtualServers[b.name] = v
	}
	for _, s := range c.scripts {
		d.CheckScripts[s.name] = s.CheckScript
	}
	return d
}
