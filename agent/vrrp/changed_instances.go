package vrrp

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// One change among a thousand instances costs as much as among ten: only instances that it concerns are updated.

// updateChanged is updateInstances for what a change of these instances concerns. before is what they were, without
// those that are new. The caller holds mu.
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
	if e.preparing || slices.ContainsFunc(specs, dropsPackets) || !e.updateConcerned(specs) {
		e.updateInstances()
		return
	}
	if len(before) > 0 {
		e.forgetTrackResults()
		e.closeUnusedPorts()
		e.forgetAddressInterfaces()
	}
}

// updateConcerned updates the instances that depend on these specs. It returns false if it finds an interface that is
// not as it was: all instances there have to know.
func (e *Engine) updateConcerned(specs []spec.VRRPInstance) (done bool) {
	if slices.ContainsFunc(specs, hasLabel) {
		e.labelAddresses()
	}
	names := e.concernedBy(specs)
	on := map[interfaceFamily]bool{}
	for _, name := range names {
		v := e.instances[name].spec
		on[interfaceFamily{v.Interface, v.Family()}] = true
		if !e.inspectInterfacesOf(v) {
			return false
		}
	}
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

// concernedBy returns, in order, the instances that have one of these specs or depend on one: they are in its sync
// group, or have its identity, or depend on such an instance.
func (e *Engine) concernedBy(specs []spec.VRRPInstance) (names []string) {
	groups, identities := map[string]bool{}, map[identity]bool{}
	for _, v := range specs {
		groups[v.SyncGroup] = v.SyncGroup != ""
		identities[identityOf(v)] = true
	}
	for more := true; more; {
		more, names = false, names[:0]
		for name, inst := range e.instances {
			group, id := inst.spec.SyncGroup, identity{inst.interfaceFamily(), inst.spec.VirtualRouterID}
			if !groups[group] && !identities[id] {
				continue
			}
			names = append(names, name)
			if group != "" && !groups[group] || !identities[id] {
				groups[group], identities[id], more = group != "", true, true
			}
		}
	}
	slices.Sort(names)
	return names
}

// inspectInterfacesOf looks at the interfaces of an instance's addresses. It returns false if one is not as it was.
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

// forgetAddressInterfaces stops listening on interfaces that have no addresses of instances any more.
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
