package overview

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// inspected is a reachable director.
type inspected struct {
	*spec.Status
	name    string
	cluster spec.Cluster
	// reported has its problems in the agent's verdict.
	reported spec.Warnings
}

// localProblems returns what the directors report about themselves, causes before their effects.
func localProblems(c spec.Cluster) (all Problems) {
	var directors []inspected
	for _, d := range byName(c.Directors) {
		elsewhere := func(w spec.Warning) bool { return w.Director != d.Name }
		reported := slices.DeleteFunc(reportedProblems(c), elsewhere)
		directors = append(directors, inspected{Status: d.Status, name: d.Name, cluster: c, reported: reported})
	}

	for _, find := range []func(inspected) Problems{
		inspected.agent, inspected.scripts, inspected.instances, inspected.services, inspected.fullServices,
		inspected.failingObjects, inspected.impairedObjects, inspected.drift, inspected.warnings,
	} {
		for _, d := range directors {
			all = append(all, find(d)...)
		}
	}
	return all
}

// problem returns one that the status shows only as a state. text names the object, and message does not.
func (d inspected) problem(code spec.WarningCode, object spec.Subject, message, text string) Problem {
	p := newProblem(spec.Warning{Code: code, Object: object, Director: d.name, Message: message}, FromDirector, tierLocal)
	p.Text, p.Step = text, code.Step()
	p.Step.Advice = "" // the text has the reason, to which general advice adds nothing
	return p
}

func (d inspected) agent() (all Problems) {
	if d.Degraded != "" {
		p := d.problem(spec.WarningDegraded, spec.Subject{}, d.Degraded, "degraded: "+d.Degraded)
		p.tier = tierDegraded
		all = append(all, p)
	}
	if d.LacksIPVS() {
		all = append(all, d.problem(spec.WarningIPVSMissing, spec.Subject{}, d.IPVS.Reason, "IPVS is unavailable: "+d.IPVS.Reason))
	}
	return all
}

// scripts includes those that prove no service, because one may watch conntrackd or an upstream resolver.
func (d inspected) scripts() (all Problems) {
	for _, name := range slices.Sorted(maps.Keys(d.CheckScripts)) {
		if script := d.CheckScripts[name]; script.IsTrouble() {
			object := spec.KindCheckScript.Named(name)
			p := d.problem(spec.WarningScriptFailing, object, "the script is failing: "+script.Reason, "check script "+name+" fails: "+script.Reason)
			p.Step.Command = checkCommand(d.cluster, d.name, object)
			all = append(all, p)
		}
	}

	// Only the agent's verdict knows what each script checks, and lists the most definite failure first.
	if i := slices.IndexFunc(all, func(p Problem) bool { return p.Object == firstFailingScript(d.cluster, d.name).Object }); i > 0 {
		all[0], all[i] = all[i], all[0]
	}

	// The verdict quotes one failing script.
	if len(all) == 1 {
		all[0].Implied = slices.ContainsFunc(d.reported, hasReason(serving.TrackerFails, serving.TrackerUnproven))
	}
	return all
}

func hasReason(reasons ...spec.Reason) func(spec.Warning) bool {
	return func(w spec.Warning) bool { return slices.Contains(reasons, spec.Reason(w.Reason)) }
}

func (d inspected) instances() (all Problems) {
	listsScripts := len(d.scripts()) > 0

	for _, name := range slices.Sorted(maps.Keys(d.VRRPInstances)) {
		v, object := d.VRRPInstances[name], spec.KindVRRPInstance.Named(name)
		if !v.IsTrouble() {
			continue
		}

		quotesFault := func(w spec.Warning) bool {
			return w.Object == object && hasReason(serving.Ineligible, serving.NoHolder)(w)
		}
		p := d.problem(spec.WarningInstanceFault, object, "the instance is in the fault state: "+v.Reason,
			fmt.Sprintf("VRRP instance %s is in fault: %s", name, v.Reason))
		isByScript := listsScripts && failsByScript(v)
		p.Implied = isByScript || slices.ContainsFunc(d.reported, quotesFault)
		all = append(all, p)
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

func (d inspected) services() (all Problems) {
	for _, name := range slices.Sorted(maps.Keys(d.VirtualServers)) {
		service, object := d.VirtualServers[name], spec.KindVirtualServer.Named(name)
		unhealthy := d.unhealthyServers(name)

		switch service.State {
		case spec.ServiceUp:
		case spec.ServiceDegraded:
			all = append(all, d.problem(spec.WarningServiceDegraded, object, "the service is degraded: "+service.Reason,
				fmt.Sprintf("virtual server %s is degraded: %s", name, service.Reason)))
		default:
			why := "it has too few real servers"
			if service.State != spec.ServiceDown {
				why = "the agent has not applied it yet"
			}
			p := d.problem(spec.WarningServiceDown, object, why, "virtual server "+name+" is down: "+why)
			p.Implied = len(unhealthy) > 0
			all = append(all, p)
		}
		all = append(all, unhealthy...)
	}
	return all
}

// unhealthyServers lets the first one of a service stand for all.
func (d inspected) unhealthyServers(name string) (all Problems) {
	servers := d.VirtualServers[name].RealServers

	var unhealthy []string
	for address, server := range servers {
		if server.IsTrouble() {
			unhealthy = append(unhealthy, address)
		}
	}
	slices.Sort(unhealthy)

	for i, address := range unhealthy {
		subject := fmt.Sprintf("real server %s of %s is unhealthy", address, name)
		if len(unhealthy) > 1 {
			subject = fmt.Sprintf("%d of %d real servers of %s are unhealthy, such as %s", len(unhealthy), len(servers), name, address)
		}

		reason := servers[address].Reason
		p := d.problem(spec.WarningServerUnhealthy, spec.KindRealServer.Named(name+"/"+address),
			"the server fails its health check: "+reason, subject+": "+reason)
		p.Step.Advice, p.Implied = "start or repair the service on "+address, i > 0
		p.Step.Command = checkCommand(d.cluster, d.name, spec.KindVirtualServer.Named(name))

		// The service works on the server's own address then, so a request to that would mislead.
		if at, err := netip.ParseAddrPort(address); err == nil && servers[address].Fault != "" {
			p.Step = servers[address].Fault.Step(at.Addr(), d.VirtualServers[name].Identity.Address)
		}
		all = append(all, p)
	}
	return all
}

func (d inspected) failingObjects() Problems {
	return d.objects().where(func(p Problem) bool { return p.Severity == spec.Failure })
}

func (d inspected) impairedObjects() Problems {
	return d.objects().where(func(p Problem) bool { return p.Severity != spec.Failure })
}

// objects covers the kinds that describe their own problems, such as BGP peers.
func (d inspected) objects() (all Problems) {
	for _, kind := range spec.ObjectKinds() {
		conditions := kind.Conditions(*d.Status)
		for _, name := range slices.Sorted(maps.Keys(conditions)) {
			c := conditions[name]
			if c.Problem == "" {
				continue
			}

			p := d.problem(kind.Problem, kind.Kind.Named(name), c.Problem, c.Problem)
			if c.Serving {
				p.Severity = spec.Risk
			}
			all = append(all, p)
		}
	}
	return all
}

func (d inspected) warnings() (all Problems) {
	for _, w := range d.AllWarnings() {
		w.Director = d.name
		p := newProblem(w, FromDirector, tierLocal)
		p.isWarning = true

		switch {
		case w.Code == spec.WarningDuplicateAddress, w.Code == spec.WarningNeighborLost:
			p.tier = tierNetwork
		case w.Object.Kind != "":
			p.Text = w.WithSubject().Message
		}
		if w.Code == spec.WarningClientsUnanswered {
			p.tier = tierForwarding
		}
		if w.Reason == spec.ReasonNotRecent {
			p.tier = tierPast
		}

		// The verdict repeats a warning that concerns the whole cluster, such as a running keepalived.
		p.Implied = slices.ContainsFunc(d.reported, func(other spec.Warning) bool {
			isItsOutage := w.Code == spec.WarningClientsUnanswered && other.Object == w.Object && hasReason(serving.Unanswered)(other)
			return other.Code == w.Code || isItsOutage
		})
		all = append(all, p)
	}
	return all
}

func (d inspected) drift() (all Problems) {
	for _, drift := range d.UnrepairedDrift() {
		object := drift.Kind.Named(drift.Name)
		message := fmt.Sprintf("%s is %s instead of %s", drift.Field, drift.Actual, drift.Want)

		p := d.problem(spec.WarningDrift, object, message, strings.TrimSpace(object.String()+" "+drift.Server)+": "+message)
		p.Step = p.Code.Step()
		if explainsOutage := slices.ContainsFunc(d.reported, func(w spec.Warning) bool { return mayCause(drift, w) }); explainsOutage {
			p.tier = tierForwarding
		}
		all = append(all, p)
	}
	return all
}

// mayCause reports whether drift can explain why a director does not serve a virtual server.
func mayCause(drift spec.Drift, w spec.Warning) bool {
	isOfService := drift.Kind == spec.KindVirtualServer || drift.Kind == spec.KindRealServer
	concerns := drift.Kind == spec.KindIPVSSettings || isOfService && drift.Name == w.Object.Name
	return concerns && isForwardingFailure(w)
}

// isForwardingFailure reports whether the clients of a virtual server fail although its real servers work.
func isForwardingFailure(w spec.Warning) bool {
	failsInKernel := hasReason(serving.PathFails, serving.PathLossy, serving.NotForwarded, serving.NotProgrammed, serving.Unanswered)
	return w.Object.Kind == spec.KindVirtualServer && failsInKernel(w)
}
