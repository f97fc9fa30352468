package localservice

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides whether a director's own programs serve no client at all. That needs more evidence than the verdict No,
// for which one broken port of two is enough.

// serviceCheck is a check script that proves the service.
type serviceCheck struct {
	script spec.CheckScript
	state  spec.CheckScriptState
}

// ServesBesidesIPVS reports whether the configuration shows that this director routes for the VIPs of an instance, or that one of
// its programs serves them.
func (h Host) ServesBesidesIPVS(instance string) bool {
	serves := func(member string) bool {
		return h.Desired.IsGateway(member) || len(h.Desired.ServicePortsOf(member)) > 0
	}
	return len(h.serviceChecks(instance)) > 0 || slices.ContainsFunc(h.group(instance), serves)
}

// FailsEveryClient reports whether this director's own programs are known to serve no client of an instance's sync group.
// drops reports whether the firewall drops a port of an instance, and dropsAll whether it drops every port.
func (h Host) FailsEveryClient(instance string, drops func(string, spec.ServicePort) bool, dropsAll func(string) bool) bool {
	checks := h.serviceChecks(instance)
	if slices.ContainsFunc(checks, serviceCheck.showsNoProgram) || allFail(checks) {
		return true
	}

	var hasPorts bool
	for _, member := range h.group(instance) {
		for _, port := range h.Desired.ServicePortsOf(member) {
			isRefused := slices.ContainsFunc(checks, func(c serviceCheck) bool { return c.isRefusedOn(port) })
			if !isRefused && !drops(member, port) {
				return false
			}
			hasPorts = true
		}
	}
	if hasPorts {
		return true
	}

	// Any port may be the service's. The VIPs of a gateway need none, because its clients' packets are forwarded.
	mayBeOpen := func(member string) bool { return h.Desired.IsGateway(member) || !dropsAll(member) }
	return !slices.ContainsFunc(h.group(instance), mayBeOpen)
}

// serviceChecks omits a check for a unit that does not exist, which may only have the wrong name.
func (h Host) serviceChecks(instance string) (all []serviceCheck) {
	for _, member := range h.group(instance) {
		for name, track := range h.Desired.VRRPInstances[member].TrackScripts {
			c := serviceCheck{script: h.Desired.CheckScripts[name], state: h.Script(name)}
			if track.Proves(c.script) && !track.Inverse && !c.state.UnitMissing {
				all = append(all, c)
			}
		}
	}
	return all
}

// allFail judges by the checks that show the most. A unit passes while its service hangs, and a probe of another address may
// test a backend.
func allFail(checks []serviceCheck) bool {
	for _, isBetter := range []func(serviceCheck) bool{serviceCheck.usesService, serviceCheck.usesLocalService} {
		if slices.ContainsFunc(checks, isBetter) {
			checks = slices.DeleteFunc(slices.Clone(checks), func(c serviceCheck) bool { return !isBetter(c) })
		}
	}

	mayPass := func(c serviceCheck) bool { return !c.fails() }
	return len(checks) > 0 && !slices.ContainsFunc(checks, mayPass)
}

// usesService is true for a program, which usually sends a request. A ping tests the network.
func (c serviceCheck) usesService() bool {
	isProgram := len(c.script.Command) > 0 || c.script.Content != ""
	isProbe := c.script.HasProbes() && c.script.Ping == nil
	return isProgram || isProbe
}

func (c serviceCheck) usesLocalService() bool {
	return c.usesService() && (!c.script.HasProbes() || c.script.ProbesLoopback())
}

// fails is false for a response such as 404, after which only the check may be wrong.
func (c serviceCheck) fails() bool { return c.state.Known() && !c.state.Passing && !c.state.Responds }

// showsNoProgram reports whether a unit or a process is down, or a database has the wrong role. That affects every port.
func (c serviceCheck) showsNoProgram() bool {
	isDown := c.state.Stopped && !c.usesService()
	return c.fails() && (isDown || c.state.Standby)
}

func (c serviceCheck) isRefusedOn(port spec.ServicePort) bool {
	return c.fails() && c.state.Stopped && slices.Contains(c.script.ClientPorts(), port)
}
