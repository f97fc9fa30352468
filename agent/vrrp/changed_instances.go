package vrrp

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file updates only the instances that a change affects, so a change costs about the same with a thousand instances as
// with ten.

// updateChanged is updateInstances for only the instances that a change affects. before has the previous specs of the
// changed instances, if any. The caller holds mu.
func (e *Engine) updateChanged(changed []string, before []spec.VRRPInstance) {
	if e.loop == nil || e.suspended {
		return
	}

	specs := slices.Clone(before)
	for _, name := range changed {
		if inst, ok := e.instances[name]; ok {
			specs = append(specs, inst.spec)
		}
	}

	// The prepared input and the packet filter are always computed for all instances.
	isFiltered := func(v spec.VRRPInstance) bool { return v.DropsPacketsToVIPs() || len(v.WithoutSSH) > 0 }
	affectsAll := e.preparing || slices.ContainsFunc(specs, isFiltered)
	if affectsAll {
		e.updateInstances()
		return
	}

	done := e.updateAffected(specs)
	if !done {
		e.updateInstances()
		return
	}

	if len(before) > 0 {
		e.forgetTrackResults()
		e.closeUnusedPorts()
		e.forgetUnusedLinks()
		e.forgetAddressInterfaces()
	}
}

// updateAffected updates the instances that depend on these specs. It returns false if an interface has changed, which
// requires a full update.
func (e *Engine) updateAffected(specs []spec.VRRPInstance) (done bool) {
	if slices.ContainsFunc(specs, hasLabel) {
		e.labelAddresses()
	}

	names := e.affectedBy(specs)
	on := map[interfaceFamily]bool{}
	for _, name := range names {
		v := e.instances[name].spec
		on[interfaceFamily{v.Interface, v.Family()}] = true
		if !e.inspectInterfacesOf(v) {
			return false
		}
	}

	// Computing the input may replace a port, which the unaffected instances would still refer to.
	ports := map[interfaceFamily]*port{}
	for at := range on {
		ports[at] = e.ports[at]
	}
	inputs := e.inputsOf(names)
	for at, p := range ports {
		if p != nil && p != e.ports[at] {
			return false
		}
	}

	e.configureRouters(names, inputs)
	return true
}

// affectedBy returns, in order, the instances that have one of these specs or depend on one: they are in its sync
// group, or have its identity, or depend on such an instance.
func (e *Engine) affectedBy(specs []spec.VRRPInstance) (names []string) {
	groups, identities := map[string]bool{}, map[identity]bool{}
	for _, v := range specs {
		groups[v.SyncGroup] = v.SyncGroup != ""
		identities[identityOf(v)] = true
	}

	for more := true; more; {
		more = false
		names = names[:0]
		for name, inst := range e.instances {
			group := inst.spec.SyncGroup
			id := identity{inst.interfaceFamily(), inst.spec.VirtualRouterID}
			if !groups[group] && !identities[id] {
				continue
			}
			names = append(names, name)

			addsGroup := group != "" && !groups[group]
			if addsGroup || !identities[id] {
				groups[group] = group != ""
				identities[id] = true
				more = true
			}
		}
	}

	slices.Sort(names)
	return names
}

// inspectInterfacesOf inspects the interfaces of an instance's addresses. It returns false if one has changed.
func (e *Engine) inspectInterfacesOf(v spec.VRRPInstance) (same bool) {
	virtual := virtualLinkName(v)
	for _, p := range placeVIPs(v) {
		if p.iface == virtual {
			continue
		}

		was, known := e.monitoredInterfaces[p.on()]
		is := e.inspectMonitoredInterface(p.on(), was)
		e.monitoredInterfaces[p.on()] = is
		if known && is != was {
			if is.announcements != was.announcements {
				e.stopListening(p.on(), was.announcements)
			}
			return false
		}
	}
	return true
}

// forgetAddressInterfaces stops listening on interfaces that no longer carry an instance's addresses.
func (e *Engine) forgetAddressInterfaces() {
	unused := maps.Clone(e.monitoredInterfaces)
	for _, inst := range e.instances {
		for _, p := range inst.vips {
			delete(unused, p.on())
		}
		if len(unused) == 0 {
			return
		}
	}

	for on, is := range unused {
		e.stopListening(on, is.announcements)
		delete(e.monitoredInterfaces, on)
	}
}

func hasLabel(v spec.VRRPInstance) bool {
	return slices.ContainsFunc(placeVIPs(v), func(p placedVIP) bool { return p.label != "" })
}
