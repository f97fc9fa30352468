package overview

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// localFinders cover what spec.Status.Troubles counts, causes before their effects. Each returns its first finding, or zero.
var localFinders = []func(*spec.Status) spec.Warning{missingIPVS, failingScript, instanceFault, failingService, failingObject, firstWarning, drift}

func missingIPVS(s *spec.Status) spec.Warning {
	if !s.LacksIPVS() {
		return spec.Warning{}
	}
	return spec.Warning{Message: "IPVS is unavailable: " + s.IPVS.Reason}
}

func failingScript(s *spec.Status) spec.Warning {
	for _, name := range slices.Sorted(maps.Keys(s.CheckScripts)) {
		if script := s.CheckScripts[name]; script.IsTrouble() {
			return spec.Warning{Message: fmt.Sprintf("check script %s fails: %s", name, script.Reason)}
		}
	}
	return spec.Warning{}
}

func instanceFault(s *spec.Status) spec.Warning {
	for _, name := range slices.Sorted(maps.Keys(s.VRRPInstances)) {
		if v := s.VRRPInstances[name]; v.IsTrouble() {
			return spec.Warning{Message: fmt.Sprintf("VRRP instance %s is in fault: %s", name, v.Reason)}
		}
	}
	return spec.Warning{}
}

func failingService(s *spec.Status) spec.Warning {
	for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		service := s.VirtualServers[name]
		if service.State == spec.ServiceDegraded {
			return spec.Warning{Message: fmt.Sprintf("virtual server %s is degraded: %s", name, service.Reason)}
		}

		for _, address := range slices.Sorted(maps.Keys(service.RealServers)) {
			if server := service.RealServers[address]; server.IsTrouble() {
				return spec.Warning{
					Message: fmt.Sprintf("real server %s of %s is unhealthy: %s", address, name, server.Reason),
					Fix:     "start or repair the service on " + address,
				}
			}
		}

		if service.State != spec.ServiceUp {
			return spec.Warning{Message: "virtual server " + name + " is down: it has too few real servers"}
		}
	}
	return spec.Warning{}
}

// failingObject covers the kinds that describe their own problems, such as BGP peers.
func failingObject(s *spec.Status) spec.Warning {
	for _, kind := range spec.ObjectKinds() {
		conditions := kind.Conditions(*s)
		for _, name := range slices.Sorted(maps.Keys(conditions)) {
			if problem := conditions[name].Problem; problem != "" {
				return spec.Warning{Message: problem}
			}
		}
	}
	return spec.Warning{}
}

func firstWarning(s *spec.Status) spec.Warning {
	all := s.AllWarnings()
	if len(all) == 0 {
		return spec.Warning{}
	}

	w := all[0]
	if w.Object.Kind != "" && !strings.HasPrefix(w.Message, w.Object.String()) {
		return w.Qualified()
	}
	return w
}

func drift(s *spec.Status) spec.Warning {
	all := s.UnrepairedDrift()
	if len(all) == 0 {
		return spec.Warning{}
	}

	first := all[0]
	object := strings.TrimSpace(first.Kind.Named(first.Name).String() + " " + first.Server)
	return spec.Warning{
		Message: fmt.Sprintf("%s: %s is %s instead of %s", object, first.Field, first.Actual, first.Want),
		Fix:     spec.FixByRunning("on "+terraformHost+", run", "terraform plan"),
	}
}
