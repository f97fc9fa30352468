package serving

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file limits a report to what its evidence proves about the clients. Elections and applies do not use it, because for
// them a failing check is reason enough.

// weigh turns the outage of an object into a doubt, in its verdict and its problems, if only a probe may be failing.
func (c Cluster) weigh(verdict *spec.ServiceVerdict, problems spec.Warnings) {
	for i, w := range problems {
		if w.Code != spec.WarningNotServed {
			continue
		}
		doubt, step := c.doubtAbout(w, verdict.Path)
		if doubt == "" {
			continue
		}

		answer := unknown(spec.Reason(w.Reason), w.Evidence+doubt).On(w.Director)
		problems[i] = advised(notServed(w.Object, answer)[0], step.Advice)
		problems[i].Step = step
		verdict.Served = forAPI(answer)
	}
}

// doubtAbout continues the evidence of an outage with why clients may not share it, or returns "".
func (c Cluster) doubtAbout(outage spec.Warning, path spec.Answer) (doubt string, _ spec.Step) {
	switch reason := spec.Reason(outage.Reason); {
	case reason == PathFails && path.Filtered:
		// A firewall that blocks every source has the reason NotForwarded.
		command := "ss -tun" // the connections of clients
		if outage.Object.Kind == spec.KindVirtualServer {
			command = "lvs-agent connections"
		}
		return "; the firewall of " + outage.Director + " blocks these probes, but may admit clients",
			spec.Inspect("test from a client, and allow the other directors in that firewall", command)
	case reason == TrackerFails && path.Verdict != spec.VerdictNo && stillResponds(c[outage.Director], outage.Object):
		return "; the service responds, so only the check's request may be failing",
			spec.Step{Advice: "test from a client, and correct the check or the page that it requests"}
	case reason == TrackerFails && path.Verdict == spec.VerdictYes && onlyMissesUnits(c[outage.Director], outage.Object):
		return "; the VIP accepts connections, so only the unit's name may be wrong",
			spec.Inspect("correct the unit in the check script, or install it", "systemctl list-units --type=service")
	}
	return "", spec.Step{}
}

// stillResponds reports whether every failing check of a VIP gets a response that is no server error.
func stillResponds(s *spec.Snapshot, object spec.Subject) bool {
	return allFailures(s, object, func(check spec.CheckScriptState) bool { return check.Responds })
}

// onlyMissesUnits reports whether every failing check of a VIP names a unit that does not exist. Unlike a unit that has
// stopped, that is no evidence about the service.
func onlyMissesUnits(s *spec.Snapshot, object spec.Subject) bool {
	return allFailures(s, object, func(check spec.CheckScriptState) bool { return check.UnitMissing })
}

// allFailures reports whether a check of a VIP fails, and every such check matches.
func allFailures(s *spec.Snapshot, object spec.Subject, matches func(spec.CheckScriptState) bool) bool {
	failing := failingScripts(s, trackedScripts(s, object))
	differs := func(w spec.Warning) bool { return !matches(s.CheckScripts[w.Object.Name].Status) }
	return len(failing) > 0 && !slices.ContainsFunc(failing, differs)
}

// witnessedPorts returns the TCP ports of an object, if its witness reaches all of them.
func (c Cluster) witnessedPorts(object spec.Subject) []int {
	isComplete := func(path spec.Answer) bool { return path.Verdict == spec.VerdictYes && path.Detail == "" }

	for _, s := range c {
		switch {
		case s == nil:
		case object.Kind == spec.KindVRRPInstance && isComplete(s.VRRPInstances[object.Name].Status.Path):
			return tcpPortsOf(s, object.Name)
		case object.Kind == spec.KindVirtualServer && isComplete(s.VirtualServers[object.Name].Status.Path):
			if v := s.VirtualServers[object.Name].Spec; v.Protocol == spec.TCP && v.Port != 0 {
				return []int{v.Port}
			}
		}
	}
	return nil
}

func tcpPortsOf(s *spec.Snapshot, instance string) (ports []int) {
	v := s.VRRPInstances[instance].Spec
	d := spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{instance: v}, CheckScripts: map[string]spec.CheckScript{}}
	for name := range v.TrackScripts {
		d.CheckScripts[name] = s.CheckScripts[name].Spec
	}

	for _, port := range d.ServicePortsOf(instance) {
		if port.Protocol == spec.TCP {
			ports = append(ports, port.Port)
		}
	}
	return ports
}
