package overview

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// vipOutage adds why no other director serves instead, because the verdict names only one.
func (d diagnosis) vipOutage(w spec.Warning, found Incident) Incident {
	name := w.Object.Name
	switch spec.Reason(w.Reason) {
	case serving.TrackerFails, serving.Standby, serving.NoHolder:
	default:
		return found
	}

	var obstacles []string
	var broken string
	hosts := map[string][]string{}
	for _, director := range byName(d.Directors) {
		v, has := director.Status.VRRPInstances[name]
		if !has {
			continue
		}

		obstacle := v.LocalService.Detail
		if v.State == spec.InstanceFault {
			obstacle = cmp.Or(obstacle, v.Reason)
		}
		switch {
		case obstacle == "":
			continue
		case !v.IsStandby():
			broken = cmp.Or(broken, director.Name)
		}

		if hosts[obstacle] == nil {
			obstacles = append(obstacles, obstacle)
		}
		hosts[obstacle] = append(hosts[obstacle], director.Name)
	}
	if len(obstacles) == 0 {
		return found
	}

	found.Cause = Cause{Object: name, Hosts: listOf(hosts[obstacles[0]]), Evidence: obstacles[0]}
	for _, other := range obstacles[1:] {
		found.Cause.Evidence += "; on " + listOf(hosts[other]) + ": " + other
	}

	// The verdict may name a standby database, which has nothing to repair.
	hasCommand := w.Step.Command != "" && w.Step.Command != w.Code.Step().Command
	switch {
	case w.Fix != "" || hasCommand:
	case broken != "":
		found.Next = stepFor(firstFailingScript(d.Cluster, broken), broken)
	case d.hasOnlyStandbys(name):
		found.Next.Advice = assignRole
	}
	return found
}

// assignRole has a condition, because a second primary would accept writes of its own.
const assignRole = "unless another host has the database role or a cluster manager assigns it, give it to the most current database"

// hasOnlyStandbys reports whether every member of an instance is known to wait for its database to get the tracked role.
func (d diagnosis) hasOnlyStandbys(instance string) bool {
	mayHaveRole := func(director spec.ClusterDirector) bool {
		if director.Status == nil {
			return true
		}
		v, isMember := director.Status.VRRPInstances[instance]
		return isMember && !v.IsStandby()
	}
	return !slices.ContainsFunc(d.Directors, mayHaveRole)
}

// firstFailingScript returns the most definite failure among a director's check scripts, or the zero value.
func firstFailingScript(c spec.Cluster, host string) spec.Warning {
	for _, check := range cmp.Or(c.Serving, &spec.Serving{}).FailingChecks {
		if check.Director == host && check.Code == spec.WarningScriptFailing {
			return check
		}
	}
	return spec.Warning{}
}

// advisedFailover returns the step that ends an outage sooner than any repair, or zero. The placement rules advise it only if the
// backup shows no failure and may take over.
func (d diagnosis) advisedFailover(instance string) spec.Step {
	for _, e := range d.Serving.Explanations[instance] {
		if e.Failover.Command != "" {
			return e.Failover
		}
	}
	return spec.Step{}
}

// listeners returns the step for a VIP that refuses connections, or zero.
func (d diagnosis) listeners(w spec.Warning) spec.Step {
	if w.Reason != spec.ReasonPathFails || !d.Serving.VRRPInstances[w.Object.Name].Path.Refused {
		return spec.Step{}
	}
	return spec.Inspect("make the service listen on the VIP", spec.ListenersCommand).On(w.Director)
}

// offerUndo replaces the step during an outage, if a manual failover keeps the VIP off a director that shows no fault.
func (d diagnosis) offerUndo(found Incident, ranked Problems) Incident {
	i := slices.IndexFunc(ranked, func(p Problem) bool { return p.Code == spec.WarningNotServed })
	if i < 0 || ranked[0].Code == spec.WarningDuplicateAddress {
		return found // a move does not take an address from another host
	}
	lost := ranked[i]

	for _, spare := range byName(d.Directors) {
		instance := instanceBehind(spare.Status, lost.Object)
		if !isKeptIdle(spare.Status, instance, lost.Object) {
			continue
		}

		found.Cause.Evidence += "; a manual failover keeps the VIP off " + spare.Name
		found.Next = undoFailover("if clients fail, and "+spare.Name+" is ready to serve again", spare.Name, instance)
		break
	}
	return found
}

// isKeptIdle reports whether a director shows no obstacle to serving an object, other than a manual failover.
func isKeptIdle(s *spec.Status, instance string, object spec.Subject) bool {
	v, service := s.VRRPInstances[instance], s.VirtualServers[object.Name]
	isFit := v.State == spec.InstanceBackup && v.LocalService.Verdict != spec.VerdictNo && v.Network.Reason != spec.ReasonCutOff
	forwards := service.State == spec.ServiceUp && service.NoRoute == "" && service.NotForwarded == ""
	return v.Failover && isFit && (object.Kind != spec.KindVirtualServer || forwards)
}

// instanceBehind returns the VRRP instance that has the VIP of an object, or "".
func instanceBehind(s *spec.Status, object spec.Subject) string {
	switch object.Kind {
	case spec.KindVRRPInstance:
		return object.Name
	case spec.KindVirtualServer:
		vip := s.VirtualServers[object.Name].Identity.Address
		for name, v := range s.VRRPInstances {
			if slices.ContainsFunc(v.VirtualAddresses, func(p netip.Prefix) bool { return p.Addr() == vip }) {
				return name
			}
		}
	}
	return ""
}
