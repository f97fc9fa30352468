package overview

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// localFinders cover what spec.Status.Troubles counts in a director that is not degraded, causes before their effects.
var localFinders = []func(*spec.Status) []Problem{
	missingIPVS, failingScripts, instanceFaults, failingServices, failingObjects, impairedObjects, warnings, drift,
}

func failure(message string) Problem {
	return Problem{Warning: spec.Warning{Message: message}, Grave: true}
}

func missingIPVS(s *spec.Status) []Problem {
	if !s.LacksIPVS() {
		return nil
	}

	p := failure("IPVS is unavailable: " + s.IPVS.Reason)
	p.Step = spec.Inspect("", spec.DoctorCommand)
	return []Problem{p}
}

func failingScripts(s *spec.Status) (all []Problem) {
	for _, name := range slices.Sorted(maps.Keys(s.CheckScripts)) {
		if script := s.CheckScripts[name]; script.IsTrouble() {
			p := failure("check script " + name + " fails: " + script.Reason)
			p.Code, p.Object = spec.WarningScriptFailing, spec.KindCheckScript.Named(name)
			all = append(all, p)
		}
	}
	return all
}

func instanceFaults(s *spec.Status) (all []Problem) {
	listsScripts := len(failingScripts(s)) > 0

	for _, name := range slices.Sorted(maps.Keys(s.VRRPInstances)) {
		v := s.VRRPInstances[name]
		if isExplained := listsScripts && failsByScript(v); v.IsTrouble() && !isExplained {
			p := failure(fmt.Sprintf("VRRP instance %s is in fault: %s", name, v.Reason))
			p.Code, p.Object = spec.WarningInstanceFault, spec.KindVRRPInstance.Named(name)
			all = append(all, p)
		}
	}
	return all
}

// failsByScript reports whether only failing check scripts count against an instance.
func failsByScript(v spec.VRRPInstanceStatus) (found bool) {
	if v.LocalService.Reason != spec.ReasonTrackerFails && v.LocalService.Reason != spec.ReasonTrackerUnproven {
		return false
	}

	for _, t := range v.Trackers {
		switch {
		case !t.IsAdverse():
		case t.Kind == spec.TrackerScript && t.Result == spec.TrackerFailing:
			found = true
		default:
			return false
		}
	}
	return found
}

func failingServices(s *spec.Status) (all []Problem) {
	for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		service := s.VirtualServers[name]
		if service.State == spec.ServiceDegraded {
			all = append(all, failure(fmt.Sprintf("virtual server %s is degraded: %s", name, service.Reason)))
		}

		if p, found := unhealthyServers(name, service); found {
			all = append(all, p)
		} else if service.State == spec.ServiceDown {
			all = append(all, failure("virtual server "+name+" is down: it has too few real servers"))
		}
	}
	return all
}

// unhealthyServers names only one of many.
func unhealthyServers(name string, service spec.VirtualServerStatus) (_ Problem, found bool) {
	var unhealthy []string
	for address, server := range service.RealServers {
		if server.IsTrouble() {
			unhealthy = append(unhealthy, address)
		}
	}
	if len(unhealthy) == 0 {
		return Problem{}, false
	}

	first := slices.Min(unhealthy)
	subject := fmt.Sprintf("real server %s of %s is unhealthy", first, name)
	if len(unhealthy) > 1 {
		subject = fmt.Sprintf("%d of %d real servers of %s are unhealthy, such as %s", len(unhealthy), len(service.RealServers), name, first)
	}

	p := failure(subject + ": " + service.RealServers[first].Reason)
	p.Code, p.Object = spec.WarningServerUnhealthy, spec.KindVirtualServer.Named(name)
	p.Fix = "start or repair the service on " + first
	return p, true
}

func failingObjects(s *spec.Status) []Problem {
	return slices.DeleteFunc(objectProblems(s), func(p Problem) bool { return !p.Grave })
}

func impairedObjects(s *spec.Status) []Problem {
	return slices.DeleteFunc(objectProblems(s), func(p Problem) bool { return p.Grave })
}

// objectProblems covers the kinds that describe their own problems, such as BGP peers.
func objectProblems(s *spec.Status) (all []Problem) {
	for _, kind := range spec.ObjectKinds() {
		conditions := kind.Conditions(*s)
		for _, name := range slices.Sorted(maps.Keys(conditions)) {
			if c := conditions[name]; c.Problem != "" {
				all = append(all, Problem{Warning: spec.Warning{Message: c.Problem}, Grave: !c.Serving})
			}
		}
	}
	return all
}

func warnings(s *spec.Status) (all []Problem) {
	for _, w := range s.AllWarnings() {
		if isAboutNetwork(w) {
			continue // networkFaults has it
		}
		if w.Object.Kind != "" {
			w = w.WithSubject()
		}
		all = append(all, Problem{Warning: w})
	}
	return all
}

func drift(s *spec.Status) (all []Problem) {
	for _, d := range s.UnrepairedDrift() {
		object := strings.TrimSpace(d.Kind.Named(d.Name).String() + " " + d.Server)
		all = append(all, Problem{Warning: spec.Warning{
			Message: fmt.Sprintf("%s: %s is %s instead of %s", object, d.Field, d.Actual, d.Want),
			Fix:     spec.FixByRunning("on "+terraformHost+", run", "terraform plan"),
			Step:    spec.Step{Terraform: true, Command: "terraform plan", Effect: spec.Reads},
		}})
	}
	return all
}
